using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>How far one host of a <see cref="MaintenanceRecord"/> is.</summary>
/// <param name="Reboots">It is to be rebooted. After its updates are installed, nothing else might tell.</param>
/// <param name="IsBegun">It may be cordoned.</param>
/// <param name="Boot">The boot that it was told to end; null before that.</param>
public sealed record HostProgress(bool Reboots, bool IsBegun = false, string? Boot = null);

/// <summary>
/// The ConfigMap <c>kube-system/ballast-maintenance</c>: a run of <c>reboot</c> or <c>patch</c> that has not finished. Each host that is
/// left has a key of its own, so that several can be changed at once.
/// </summary>
/// <param name="Command"><c>reboot</c> or <c>patch</c>.</param>
/// <param name="Since">By the API server's clock.</param>
/// <param name="Left">By the hosts' names.</param>
public sealed record MaintenanceRecord(string Command, DateTime Since, IReadOnlyDictionary<string, HostProgress> Left)
{
    private const string Namespace = "kube-system";
    private const string Name = "ballast-maintenance";
    private const string CommandKey = "command";
    private const string AskedKey = "hosts";
    private const string HostPrefix = "host.";

    /// <summary>All hosts that the run is for, also those that are done.</summary>
    public IReadOnlyList<string> Asked { get; init; } = [.. Left.Keys];

    /// <returns>Null if there is none, or no host is left.</returns>
    /// <exception cref="ClusterException">It is damaged.</exception>
    private static MaintenanceRecord? In(V1ConfigMap? map)
    {
        var hosts = (map?.Data ?? new Dictionary<string, string>()).Where(entry =>
            entry.Key.StartsWith(HostPrefix, StringComparison.Ordinal)
        );
        try
        {
            var left = hosts.ToDictionary(
                entry => entry.Key[HostPrefix.Length..],
                entry => JsonCodec.Web.Deserialize<HostProgress>(entry.Value) ?? throw new JsonException()
            );
            return left.Count == 0
                ? null
                : new(map!.Data[CommandKey], map.Metadata.CreationTimestamp ?? default, left) { Asked = map.Data[AskedKey].Split(',') };
        }
        catch (Exception damaged) when (damaged is JsonException or KeyNotFoundException)
        {
            throw new ClusterException($"the record of a reboot or patch is damaged: kubectl delete configmap {Name} -n {Namespace}");
        }
    }

    public static async Task<MaintenanceRecord?> FindAsync(ApiClient api, CancellationToken cancel) =>
        In(await api.Resources<V1ConfigMap>().FindAsync(Namespace, Name, cancel));

    public static async Task<MaintenanceRecord> BeginAsync(
        ApiClient api,
        string command,
        IReadOnlyDictionary<string, HostProgress> hosts,
        IEnumerable<string> asked,
        CancellationToken cancel
    )
    {
        await DeleteAsync(api, cancel); // One without hosts may be left.
        var data = hosts.ToDictionary(host => HostPrefix + host.Key, host => TextOf(host.Value));
        (data[CommandKey], data[AskedKey]) = (command, string.Join(',', asked));
        var map = new V1ConfigMap
        {
            Metadata = new() { NamespaceProperty = Namespace, Name = Name },
            Data = data,
        };
        return In(await api.Resources<V1ConfigMap>().CreateAsync(map, cancel))!;
    }

    /// <param name="progress">Null if the host is done.</param>
    public static Task NoteAsync(ApiClient api, string host, HostProgress? progress, CancellationToken cancel)
    {
        var data = new JsonObject { [HostPrefix + host] = progress is null ? null : TextOf(progress) };
        return Retry.IdempotentAsync(
            () => api.Resources<V1ConfigMap>().MergePatchAsync(Namespace, Name, new JsonObject { ["data"] = data.DeepClone() }, cancel),
            cancel
        );
    }

    public static Task DeleteAsync(ApiClient api, CancellationToken cancel) =>
        api.Resources<V1ConfigMap>().DeleteIfExistsAsync(Namespace, Name, cancel);

    private static string TextOf(HostProgress progress) => JsonCodec.Web.Serialize(progress);
}
