using Ballast.Admin.Setup;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>Carries a cluster's <see cref="Quarantine"/> into the data that it is restored from, before any component sees that.</summary>
/// <param name="objects">As they are stored, which may be encrypted.</param>
/// <param name="nodes">The names of the cluster's Nodes.</param>
internal sealed class StoredQuarantine(string registry, IReadOnlyList<EtcdKeyValue> objects, IReadOnlySet<string> nodes)
{
    /// <returns>Null if the cluster is not in quarantine.</returns>
    public static async Task<StoredQuarantine?> FindAsync(IKeyValues keys, string registry, CancellationToken cancel)
    {
        List<EtcdKeyValue> objects = [];
        foreach (var key in Quarantine.Keys)
        {
            if (await keys.GetAsync(registry + key, cancel, serializable: true) is not { } found)
                return null;
            objects.Add(found);
        }
        var nodes = await keys.RangeAsync(KeyRange.Prefix(registry + "minions/"), new(Serializable: true), cancel);
        return new(registry, objects, nodes.KeyValues.Select(node => node.Key.Split('/')[^1]).ToHashSet());
    }

    public async Task WriteToAsync(IKeyValues keys, CancellationToken cancel)
    {
        foreach (var stored in objects)
            await keys.PutAsync(stored.Key, stored.Value, cancel);
        // A kubelet would start the pods of its namesake at once, and no admission sees that.
        await foreach (var pod in keys.ScanAsync(registry + "pods/", cancel))
        {
            if (nodes.Contains((string?)StoredValue.Parse(pod.Value)?["spec"]?["nodeName"] ?? ""))
                await keys.DeleteIfModRevisionAsync(pod.Key, pod.ModRevision, cancel);
        }
    }
}
