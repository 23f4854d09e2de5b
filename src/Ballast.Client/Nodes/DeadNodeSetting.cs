using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>The field <c>evictDeadNodes</c>: whether the stateless pods of a node that nobody reaches are replaced at once.</summary>
public static class DeadNodeSetting
{
    public const string Field = "evictDeadNodes";

    /// <summary>Its key in <c>kubeadm-config</c>, beside the ClusterConfiguration, which older builds can then still read.</summary>
    public const string Key = "EvictDeadNodes";

    /// <summary>Null if the cluster has not been told, or the text is neither true nor false.</summary>
    public static bool? In(V1ConfigMap? configuration) =>
        configuration?.Data?.TryGetValue(Key, out var text) == true && bool.TryParse(text, out var isOn) ? isOn : null;
}
