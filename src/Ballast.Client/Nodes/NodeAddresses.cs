using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>
/// The ConfigMap in which administrators say which names and addresses are each node's. A Node's own status proves nothing, because its
/// kubelet writes it. A key is a node's name, and its value a list with commas.
/// </summary>
public static class NodeAddresses
{
    public const string Namespace = "kube-system";
    public const string Name = "ballast-node-addresses";

    /// <summary>With its own name; empty for a node that has no entry.</summary>
    public static IReadOnlyList<string> Of(string node, V1ConfigMap? map) =>
        map?.Data?.TryGetValue(node, out var names) == true
            ? [node, .. names.Split([',', ' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries)]
            : [];
}
