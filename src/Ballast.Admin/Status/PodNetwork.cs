using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>Which nodes cannot reach the pods of others. Each node's kube-proxy tries that, and reports it in a condition.</summary>
public static class PodNetwork
{
    private const string Partitioned = "PodNetworkPartitioned";

    /// <summary>What a node that is not Ready last said is out of date.</summary>
    public static IEnumerable<(string Node, string Problem)> Partitions(IEnumerable<V1Node> nodes) =>
        from node in nodes
        where node.IsReady
        from condition in node.Status.Conditions
        where condition is { Type: Partitioned, Status: "True" }
        orderby node.Metadata.Name
        select (node.Metadata.Name, condition.Message ?? "cannot reach the pods of other nodes");

    /// <summary>One sentence each.</summary>
    public static IEnumerable<string> Problems(IEnumerable<V1Node> nodes) =>
        Partitions(nodes).Select(partition => $"node {partition.Node} {partition.Problem}");
}
