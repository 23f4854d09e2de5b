using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>What is wrong with the pods' traffic. Each node's kube-proxy tries that, and reports it in two conditions.</summary>
public static class PodNetwork
{
    /// <summary>The nodes that cannot reach the pods of others.</summary>
    public static IEnumerable<(string Node, string Problem)> Partitions(IEnumerable<V1Node> nodes) =>
        Holding(nodes, "PodNetworkPartitioned", "cannot reach the pods of other nodes");

    /// <summary>The nodes with a fault of their own that kube-proxy cannot repair.</summary>
    public static IEnumerable<(string Node, string Problem)> Failures(IEnumerable<V1Node> nodes) =>
        Holding(nodes, "PodNetworkFailing", "it gives no reason");

    /// <summary>One sentence each.</summary>
    public static IEnumerable<string> Problems(IEnumerable<V1Node> nodes) =>
        [
            .. Failures(nodes).Select(failure => $"the pod network of node {failure.Node} is failing: {failure.Problem}"),
            .. Partitions(nodes).Select(partition => $"node {partition.Node} {partition.Problem}"),
        ];

    /// <summary>What a node that is not Ready last said is out of date.</summary>
    private static IEnumerable<(string Node, string Problem)> Holding(IEnumerable<V1Node> nodes, string type, string otherwise) =>
        from node in nodes
        where node.IsReady
        from condition in node.Status.Conditions
        where condition.Type == type && condition.Status == "True"
        orderby node.Metadata.Name
        select (node.Metadata.Name, NodeProblems.Line(condition.Message ?? otherwise));
}
