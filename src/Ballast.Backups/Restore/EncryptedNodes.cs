using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Backups.Proofs;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Backups.Restore;

/// <summary>
/// Has a scratch API server edit Nodes that are encrypted at rest. Its etcd holds only those, so that it calls none of the cluster's
/// webhooks, and writes nothing of its own into the data to restore.
/// </summary>
/// <param name="encryptionConfig">The API servers' file with the keys; null if this host has none.</param>
internal sealed class EncryptedNodes(string? encryptionConfig, string workFolder, TimeProvider time)
{
    public string Program { get; init; } = Environment.ProcessPath!;

    /// <param name="edit">Returns whether it has changed the Node.</param>
    /// <returns>All of them, as they are to be stored.</returns>
    /// <exception cref="ClusterException">The keys are missing or do not fit, or their KMS plugin does not answer.</exception>
    public async Task<IReadOnlyList<EtcdKeyValue>> EditAsync(
        IReadOnlyList<EtcdKeyValue> stored,
        string registry,
        Func<JsonObject, bool> edit,
        CancellationToken cancel
    )
    {
        if (encryptionConfig is null)
            throw new ClusterException("their keys are not on this host");
        await using var etcd = await ScratchEtcd.EmptyAsync(workFolder, time, cancel);
        foreach (var node in stored)
            await etcd.Client.KeyValues.PutAsync(node.Key, node.Value, cancel);
        var prefix = registry.TrimEnd('/');
        await using var server = await ScratchApiServer.StartAsync(Program, etcd, prefix, encryptionConfig, workFolder, time, cancel);
        var nodes = server.Client.Resources<V1Node>();
        return await ApiFailures.TranslateAsync(async () =>
        {
            foreach (var node in await nodes.ListDocumentsAsync(null, cancel))
            {
                if (edit(node))
                    await nodes.UpdateDocumentAsync(node, "ballast", dryRun: false, cancel);
            }
            return await etcd.Client.KeyValues.ScanAsync(registry + "minions/", cancel).ToListAsync(cancel);
        });
    }
}
