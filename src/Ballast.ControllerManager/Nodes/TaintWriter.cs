using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// Writes a node's taints. The list is written whole, so each write names the resourceVersion it was made from: someone else may
/// have a taint to add.
/// </summary>
internal sealed class TaintWriter(ResourceClient<V1Node> nodes)
{
    private const int Attempts = 3;

    /// <summary>Sets the node's taints to the result of <paramref name="wanted"/>, recomputing it on each conflict.</summary>
    /// <returns>The updated node, or the original if no write was needed.</returns>
    public async Task<V1Node> WriteAsync(V1Node node, Func<V1Node, IList<V1Taint>> wanted, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            var taints = wanted(node);
            if (Json.Same(node.Spec?.Taints ?? [], taints))
                return node;
            try
            {
                return await nodes.MergePatchAsync(
                    null,
                    node.Metadata.Name,
                    new V1Node
                    {
                        Metadata = new() { Uid = node.Metadata.Uid, ResourceVersion = node.Metadata.ResourceVersion },
                        Spec = new() { Taints = taints },
                    },
                    cancel
                );
            }
            catch (HttpOperationException conflict) when (conflict.IsConflict && attempt < Attempts)
            {
                node = await nodes.GetAsync(null, node.Metadata.Name, cancel);
            }
        }
    }
}
