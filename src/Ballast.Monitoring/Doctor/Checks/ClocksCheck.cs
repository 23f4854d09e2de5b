using Ballast.Admin.Status;
using k8s.Models;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Certificates and tokens are rejected where clocks disagree.</summary>
internal sealed class ClocksCheck : ICheck
{
    private static readonly TimeSpan ServerTolerance = TimeSpan.FromSeconds(5);

    /// <summary>A heartbeat may be under way for 10 s.</summary>
    private static readonly TimeSpan NodeTolerance = TimeSpan.FromSeconds(15);

    public string Name => HealthChecks.Clocks;

    public string Passed => "the clocks of API servers and nodes agree";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        foreach (var server in cluster.Answering.Where(s => s.Identity.Value.ClockOffset.Duration() > ServerTolerance))
            yield return Off(server.Url.Host, server.Identity.Value.ClockOffset, "this machine's", "the Date header of its responses");
        foreach (var lease in cluster.NodeLeases.Value.Where(l => l.Spec?.RenewTime is not null))
        {
            // One write carries both clocks: the kubelet sets renewTime, and the API server stamps managedFields.
            if (lease.Spec.RenewTime - lease.Metadata.ManagedFields?.Max(f => f.Time) is not { } offset)
                yield return new(Severity.Unknown, "node leases without managedFields do not show their nodes' clocks");
            else if (offset.Duration() > NodeTolerance)
                yield return Off(lease.Name(), offset, "the API server's", $"its last heartbeat is dated {lease.Spec.RenewTime:u}");
        }
    }

    private static Finding Off(string host, TimeSpan offset, string reference, string evidence) =>
        new(
            Severity.Warning,
            $"the clock of {host} is {offset.Duration().TotalSeconds:0} s {(offset > TimeSpan.Zero ? "ahead of" : "behind")} {reference}",
            evidence,
            "timedatectl status  # on both machines"
        );
}
