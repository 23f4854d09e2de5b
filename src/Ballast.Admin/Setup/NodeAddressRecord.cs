using Ballast.Client;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>Writes <see cref="NodeAddresses"/>, and lets the controller manager approve serving certificates by it.</summary>
public sealed class NodeAddressRecord(ApiClient api)
{
    private readonly ResourceClient<V1ConfigMap> _maps = api.Resources<V1ConfigMap>();

    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(CancellationToken cancel) =>
        (await _maps.FindAsync(NodeAddresses.Namespace, NodeAddresses.Name, cancel))?.Data?.ToDictionary() ?? [];

    /// <param name="entries">By node; null removes an entry. Others stay.</param>
    public async Task ChangeAsync(IReadOnlyDictionary<string, string?> entries, CancellationToken cancel)
    {
        var access = new ClusterAccess(api);
        await access.BindAsync(ClusterBinding.ServingApprover, cancel);
        await access.EnsureAsync(
            new V1ConfigMap
            {
                Metadata = new() { Name = NodeAddresses.Name, NamespaceProperty = NodeAddresses.Namespace },
            },
            cancel
        );
        var patch = new V1ConfigMap { Data = entries.ToDictionary() };
        await Retry.IdempotentAsync(() => _maps.MergePatchAsync(NodeAddresses.Namespace, NodeAddresses.Name, patch, cancel), cancel);
    }
}
