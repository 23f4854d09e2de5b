using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Status;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>An even member adds no tolerance, and an unhealthy one takes it away.</summary>
internal sealed class QuorumCheck : ICheck
{
    public string Name => "etcd-quorum";

    public string Passed => "etcd has an odd number of members, and all are healthy";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        var members = cluster.Status.Value.Etcd;
        // Members that were not asked themselves are only known by their pods.
        var count = members.Any(m => m.Endpoint.Length > 0) ? members.Count : cluster.InstancesOf(Instance.Etcd).Count;
        var size = new QuorumSize(count, members.Count(m => m.Healthy)) { Unknown = members.Count(m => m.Unknown) };
        if (size.Problem is { } problem)
            yield return new(
                size.Holds ? Severity.Warning : Severity.Critical,
                problem,
                string.Join("; ", members.Where(m => !m.Healthy).Select(m => $"{m.Name}: {m.Error}")),
                cluster.Remedies.EtcdHealth
            );
        foreach (var link in EtcdLinks.Problems(members))
            yield return new(
                Severity.Warning,
                link,
                "neither counts the other in etcd_network_active_peers",
                cluster.Remedies.IsLocal ? $"ballast node heal{cluster.Remedies.Flags}" : "ss -tn dport = :2380  # on both hosts"
            );
        if (count % 2 == 0)
            yield return new(
                Severity.Warning,
                $"{count} etcd members tolerate no more failures than {count - 1}",
                $"{size.AreNeeded} for a quorum",
                cluster.Remedies.AddControlPlane(count + 1)
            );
    }
}
