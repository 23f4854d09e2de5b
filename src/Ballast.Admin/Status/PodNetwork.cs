using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>What is wrong with the pods' traffic. Each node's kube-proxy tries that, and reports it in two conditions.</summary>
public static class PodNetwork
{
    /// <summary>Faults that a kube-proxy cannot repair, and nodes that cannot reach the pods of others.</summary>
    public static IEnumerable<Problem> Problems(IEnumerable<V1Node> nodes) =>
        [
            .. from failure in Holding(nodes, "PodNetworkFailing", "it gives no reason")
            let summary = $"the pod network of node {failure.Node} is failing"
            select About(failure.Node, summary, failure.Problem, $"{summary}: {failure.Problem}"),
            .. from cut in Holding(nodes, "PodNetworkPartitioned", "cannot reach the pods of other nodes")
            select About(
                cut.Node,
                $"the pods of node {cut.Node} are cut off from others",
                $"it {cut.Problem}",
                $"node {cut.Node} {cut.Problem}"
            ),
        ];

    /// <summary>Only for <c>doctor</c>: a firewall may drop nothing but large pings, which must not stop an upgrade.</summary>
    public static IEnumerable<Problem> NarrowLinks(IEnumerable<V1Node> nodes) =>
        from loss in Holding(nodes, "LargePacketsLost", "pings of full size are lost")
        let summary = $"the network of node {loss.Node} loses packets of its MTU"
        let remedy = loss.Reason == "FragmentsDropped"
            ? "let IP fragments through, or set networks.mtu to what passes"
            : "lower the MTU of its interface"
        select About(loss.Node, summary, $"{loss.Problem}: {remedy}", $"{summary}: {loss.Problem}");

    private static Problem About(string node, string summary, string evidence, string sentence) =>
        NodeProblems.About(node, summary, evidence).AsProblem() with
        {
            Check = HealthChecks.PodNetwork,
            Sentence = sentence,
        };

    /// <summary>What a node that is not Ready last said is out of date.</summary>
    private static IEnumerable<(string Node, string? Reason, string Problem)> Holding(
        IEnumerable<V1Node> nodes,
        string type,
        string otherwise
    ) =>
        from node in nodes
        where node.IsReady
        from condition in node.Status.Conditions
        where condition.Type == type && condition.Status == "True"
        orderby node.Metadata.Name
        select (node.Metadata.Name, condition.Reason, NodeProblems.Line(condition.Message ?? otherwise));
}
