using Ballast.Admin.Status;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Nodes stay Ready while a firewall keeps their pods apart.</summary>
internal sealed class PodNetworkCheck : ICheck
{
    public string Name => HealthChecks.PodNetwork;

    public string Passed => "no node reports a fault of its network, or pods that it cannot reach";

    public IEnumerable<Finding> Run(ClusterFacts cluster) =>
        PodNetwork.Problems(cluster.Nodes.Value).Concat(PodNetwork.NarrowLinks(cluster.Nodes.Value)).Select(Finding.Of);
}
