using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>
/// With the annotation <c>kubernetes.io/enforce-mountable-secrets</c>, an account's pods may only name the Secrets that it lists. As
/// upstream, that does not cover projected volumes.
/// </summary>
internal sealed class MountableSecrets(JsonObject account)
{
    private readonly HashSet<string> _listed = [.. account.Objects("secrets").Select(secret => secret.Text("name"))];

    /// <summary>Null if the account does not ask for it.</summary>
    public static MountableSecrets? Of(JsonObject? account) =>
        account.Text("metadata", "annotations", "kubernetes.io/enforce-mountable-secrets")
            is "1"
                or "t"
                or "T"
                or "true"
                or "True"
                or "TRUE"
            ? new(account!)
            : null;

    /// <summary>Null if the pod may be created.</summary>
    public string? RefusalOfPod(JsonObject spec) =>
        spec.Objects("volumes")
            .SelectMany(volume => Refusals("volume with", volume.Text("secret", "secretName")))
            .Concat(InContainers(spec, "initContainers", "init container"))
            .Concat(InContainers(spec, "containers", "container"))
            .Concat(InPullSecrets(spec))
            .FirstOrDefault();

    public string? RefusalOfEphemeralContainers(JsonObject spec) =>
        InContainers(spec, "ephemeralContainers", "ephemeral container").FirstOrDefault();

    private IEnumerable<string> InContainers(JsonObject spec, string field, string kind) =>
        from container in spec.Objects(field)
        from use in container
            .Objects("env")
            .Select(env => (How: $"envVar {env.Text("name")}", Secret: env.Text("valueFrom", "secretKeyRef", "name")))
            .Concat(container.Objects("envFrom").Select(source => (How: "envFrom", Secret: source.Text("secretRef", "name"))))
        from refusal in Refusals($"{kind} {container.Text("name")} with {use.How} referencing", use.Secret)
        select refusal;

    private IEnumerable<string> InPullSecrets(JsonObject spec) =>
        spec.Objects("imagePullSecrets")
            .Select(secret => secret.Text("name"))
            .Index()
            .ExceptBy(account.Objects("imagePullSecrets").Select(secret => secret.Text("name")), named => named.Item)
            .Select(named => NotAllowed($"imagePullSecrets[{named.Index}].name", named.Item, "imagePullSecret"));

    private string[] Refusals(string use, string secret) =>
        secret.Length == 0 || _listed.Contains(secret) ? [] : [NotAllowed($"{use} secret.secretName", secret, "secret")];

    private string NotAllowed(string field, string name, string kind) =>
        $"{field}=\"{name}\" is not allowed because service account {account.Name} does not reference that {kind}";
}
