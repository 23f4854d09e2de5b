using Ballast.Admin.EtcdQuorum;
using Ballast.Monitoring.Observations;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>The control plane survives the loss of any zone.</summary>
internal sealed class ZonesCheck : ICheck
{
    public string Name => "zones";

    public string Passed => "the control plane survives the loss of any zone";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        var status = cluster.Status.Value;
        var members = status.Hosts.Where(h => status.Etcd.Any(m => m.Name == h.Name)).ToList();
        var servers = status.Hosts.Where(h => h.Role == "control-plane").ToList();
        if (servers.Concat(members).FirstOrDefault(h => h.Zone.Length == 0) is { } unlabeled)
            throw new NotSeenException($"{unlabeled.Name} has no label topology.kubernetes.io/zone");
        var zones = servers.Concat(members).Select(h => h.Zone).Distinct().ToList();
        // No placement helps with fewer than three zones or members.
        var available = zones.Union((cluster.Nodes.OrNull ?? []).Select(n => n.Zone)).Count(z => z.Length > 0);
        var severity = available >= 3 && members.Count >= 3 && servers.Count > 1 ? Severity.Warning : Severity.Advice;
        foreach (var zone in zones)
        {
            var lostMembers = members.Count(h => h.Zone == zone);
            var lostServers = servers.Count(h => h.Zone == zone);
            if (lostServers == servers.Count || !new QuorumSize(members.Count, members.Count - lostMembers).Holds)
                yield return new(
                    severity,
                    $"losing {zone} would take the control plane down",
                    $"it has {lostMembers} of {members.Count} etcd members and {lostServers} of {servers.Count} API servers",
                    "kubectl get nodes -L topology.kubernetes.io/zone"
                );
        }
    }
}
