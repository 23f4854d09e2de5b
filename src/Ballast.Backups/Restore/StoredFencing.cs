using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client.Fencing;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>
/// Removes what fencing knew from data that goes back in time. A node may have withdrawn a promise since, or returned from its fence, and
/// its pods would be started a second time. A kubelet that reaches the restored API makes a new promise.
/// </summary>
internal sealed class StoredFencing(EncryptedNodes encryptedNodes, ISteps steps)
{
    public async Task RemoveAsync(IKeyValues keys, string registry, CancellationToken cancel)
    {
        List<EtcdKeyValue> encrypted = [];
        await foreach (var stored in keys.ScanAsync(registry + "minions/", cancel))
        {
            if (StoredValue.Parse(stored.Value) is not { } node)
                encrypted.Add(stored);
            else if (Remove(node))
                await keys.PutAsync(stored.Key, JsonCodec.Default.SerializeToUtf8Bytes(node), cancel);
        }
        if (encrypted.Count == 0)
            return;
        try
        {
            foreach (var edited in await encryptedNodes.EditAsync(encrypted, registry, Remove, cancel))
                await keys.PutAsync(edited.Key, edited.Value, cancel);
        }
        catch (ClusterException unreadable)
        {
            // The cluster must come back all the same. No new fence is set without the node's Lease, which only its kubelet creates again.
            foreach (var stored in encrypted)
                await keys.DeleteAsync($"{registry}leases/kube-node-lease/{stored.Key.Split('/')[^1]}", cancel);
            steps.Warn(
                $"the encrypted Nodes cannot be edited ({unreadable.Message}), so a node that is fenced in this data stays fenced: "
                    + $"if it runs again, remove its taint {FencingMarks.Fenced} or {FencingMarks.OutOfService} as soon as the API answers"
            );
        }
    }

    private static bool Remove(JsonObject node) => RemovePromise(node) | RemoveFence(node);

    private static bool RemovePromise(JsonObject node) =>
        (node["metadata"]?["annotations"] as JsonObject)?.Remove(FencingPromise.Annotation) == true;

    private static bool RemoveFence(JsonObject node) =>
        (node["spec"]?["taints"] as JsonArray)?.RemoveAll(taint =>
            FencingMarks.IsFence(new() { Key = (string?)taint?["key"], Value = (string?)taint?["value"] })
        ) > 0;
}
