using System.Text.Json.Nodes;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>
/// <c>kubectl debug</c> adds <c>SYS_PTRACE</c>, which the baseline forbids. Where that level is only the cluster's default, a person who
/// could lift it with a label may add this one capability (decision 40).
/// </summary>
internal sealed class DebugExemption(AdmissionObjects objects, IAuthorizer authorizer)
{
    private const string Capability = "SYS_PTRACE";

    public async ValueTask<bool> AppliesAsync(AdmissionAttributes write, JsonObject pod, Standard enforced, CancellationToken cancel) =>
        enforced.Level == SecurityLevel.Baseline
        // Controllers and service accounts create the pods of others.
        && !write.Request.User.Name.StartsWith("system:", StringComparison.Ordinal)
        && OnlyTraces(new(pod, enforced) { Tolerated = [Capability] })
        && !await IsLabelledAsync(write.Request.Namespace, cancel)
        && await MayLabelAsync(write.Request, cancel);

    private static bool OnlyTraces(CheckedPod pod) =>
        pod.Containers.Any(c => c.Strings("securityContext", "capabilities", "add").Contains(Capability)) && pod.Violations().Count == 0;

    private async ValueTask<bool> IsLabelledAsync(string ns, CancellationToken cancel) =>
        (await objects.NamespaceAsync(ns, cancel)).Attributes.Labels.ContainsKey(PodSecurityPolicy.Prefix + "enforce");

    private async ValueTask<bool> MayLabelAsync(ResourceRequest request, CancellationToken cancel)
    {
        var labelling = new AuthorizationAttributes(request.User, "patch")
        {
            IsResourceRequest = true,
            Version = "v1",
            Resource = "namespaces",
            Namespace = request.Namespace,
            Name = request.Namespace,
        };
        return (await authorizer.AuthorizeAsync(labelling, cancel)).Decision == AuthorizationDecision.Allow;
    }
}
