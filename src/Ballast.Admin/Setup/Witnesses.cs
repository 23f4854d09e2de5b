using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <param name="Name">That of the host and its etcd member.</param>
/// <param name="Address">The host's.</param>
/// <param name="Zone">Empty if it has none.</param>
public sealed record Witness(string Name, string Address, string Zone)
{
    internal IDictionary<string, string>? Annotations { get; init; }
}

/// <summary>A witness has no Node. The ConfigMap <c>kube-system/witness-NAME</c> says that an etcd member is one.</summary>
public static class Witnesses
{
    private const string Namespace = "kube-system";
    private const string Label = "ballast.dev/witness";

    private static readonly ListScope Scope = new(Namespace, Label);

    public static async Task<IReadOnlyList<Witness>> ListAsync(ApiClient api, CancellationToken cancel) =>
        In((await api.Resources<V1ConfigMap>().ListAsync(Scope, cancel)).Items);

    /// <summary>From the server's cache, which needs no quorum.</summary>
    public static async Task<IReadOnlyList<Witness>> ListCachedAsync(ApiClient api, CancellationToken cancel) =>
        In(await api.Resources<V1ConfigMap>().ListCachedAsync(Scope, cancel));

    /// <summary>For a witness that has left, or is gone for good.</summary>
    /// <returns>False if there was none of that name.</returns>
    public static Task<bool> ForgetAsync(ApiClient api, string name, CancellationToken cancel) =>
        api.Resources<V1ConfigMap>().DeleteIfExistsAsync(Namespace, MapOf(name), cancel);

    /// <summary>What does the same as <see cref="ForgetAsync"/>, for a hint.</summary>
    public static string ForgetCommand(string name) => $"kubectl delete configmap -n {Namespace} {MapOf(name)}";

    internal static Task RecordAsync(ApiClient api, Host host, CancellationToken cancel)
    {
        const string Zone = ClusterFileHost.ZoneLabel + "=";
        var labels = KubeletDaemon
            .Kept(host.Paths, "ballast")
            .Command.Where(flag => flag.StartsWith("--node-labels=", StringComparison.Ordinal));
        var zone = labels
            .SelectMany(flag => flag.Split('=', 2)[1].Split(','))
            .LastOrDefault(l => l.StartsWith(Zone, StringComparison.Ordinal));
        var witness = new Witness(host.Name, $"{host.Address}", zone?[Zone.Length..] ?? "");
        var map = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = new JsonObject
            {
                ["name"] = MapOf(witness.Name),
                ["labels"] = new JsonObject { [Label] = "" },
            },
            ["data"] = new JsonObject
            {
                ["name"] = witness.Name,
                ["address"] = witness.Address,
                ["zone"] = witness.Zone,
            },
        };
        return Retry.IdempotentAsync(
            () => api.Resources<V1ConfigMap>().ApplyAsync(Namespace, MapOf(witness.Name), map, "ballast-witness", dryRun: false, cancel),
            cancel
        );
    }

    internal static Task PatchAsync(ApiClient api, string name, string patch, CancellationToken cancel) =>
        Retry.IdempotentAsync(() => api.Resources<V1ConfigMap>().MergePatchAsync(Namespace, MapOf(name), patch, cancel), cancel);

    private static string MapOf(string name) => $"witness-{name}";

    private static List<Witness> In(IEnumerable<V1ConfigMap> maps) =>
        [
            .. from map in maps
            let data = new Dictionary<string, string>(map.Data ?? new Dictionary<string, string>())
            where data.ContainsKey("name")
            select new Witness(data["name"], data.GetValueOrDefault("address", ""), data.GetValueOrDefault("zone", ""))
            {
                Annotations = map.Metadata.Annotations,
            },
        ];
}
