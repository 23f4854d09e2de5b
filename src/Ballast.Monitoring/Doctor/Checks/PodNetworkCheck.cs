using Ballast.Admin.Status;
using Ballast.Monitoring.Observations;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Nodes stay Ready while a firewall keeps their pods apart.</summary>
internal sealed class PodNetworkCheck : ICheck
{
    public string Name => "pod-network";

    public string Passed => "no node reports pods that it cannot reach";

    public IEnumerable<Finding> Run(ClusterFacts cluster) =>
        from partition in PodNetwork.Partitions(cluster.Nodes.Value)
        select new Finding(
            Severity.Warning,
            $"the pods of node {partition.Node} are cut off from others",
            $"it {partition.Problem}",
            $"kubectl describe node {UntrustedText.Argument(partition.Node)}"
        );
}
