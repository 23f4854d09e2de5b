using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.Client.Fencing;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>
/// Removes what fencing knew from data that goes back in time. A node may have withdrawn a promise since, or returned from its fence, and
/// its pods would be started a second time. A kubelet that reaches the restored API makes a new promise.
/// </summary>
internal static class StoredFencing
{
    public static async Task RemoveAsync(IKeyValues keys, string registry, CancellationToken cancel)
    {
        await foreach (var stored in keys.ScanAsync(registry + "minions/", cancel))
        {
            // An encrypted Node cannot be changed. But no node is fenced without its Lease, which only its kubelet creates again.
            if (StoredValue.Parse(stored.Value) is not { } node)
                await keys.DeleteAsync($"{registry}leases/kube-node-lease/{stored.Key.Split('/')[^1]}", cancel);
            else if (RemovePromise(node) | RemoveFence(node))
                await keys.PutAsync(stored.Key, JsonSerializer.SerializeToUtf8Bytes(node), cancel);
        }
    }

    private static bool RemovePromise(JsonObject node) =>
        (node["metadata"]?["annotations"] as JsonObject)?.Remove(FencingPromise.Annotation) == true;

    private static bool RemoveFence(JsonObject node) =>
        (node["spec"]?["taints"] as JsonArray)?.RemoveAll(taint =>
            FencingMarks.IsFence(new() { Key = (string?)taint?["key"], Value = (string?)taint?["value"] })
        ) > 0;
}
