using Ballast.Admin.Status;
using Ballast.Monitoring.Observations;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Nodes stay Ready while a firewall keeps their pods apart.</summary>
internal sealed class PodNetworkCheck : ICheck
{
    public string Name => "pod-network";

    public string Passed => "no node reports a fault of its network, or pods that it cannot reach";

    public IEnumerable<Finding> Run(ClusterFacts cluster) =>
        [
            .. from failure in PodNetwork.Failures(cluster.Nodes.Value)
            select About(failure.Node, $"the pod network of node {failure.Node} is failing", failure.Problem),
            .. from partition in PodNetwork.Partitions(cluster.Nodes.Value)
            select About(partition.Node, $"the pods of node {partition.Node} are cut off from others", $"it {partition.Problem}"),
        ];

    private static Finding About(string node, string summary, string evidence) =>
        new(Severity.Warning, summary, evidence, $"kubectl describe node {UntrustedText.Argument(node)}");
}
