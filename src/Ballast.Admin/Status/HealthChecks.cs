using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>The one judgement of what is broken now. It does no I/O.</summary>
public static class HealthChecks
{
    public const string ControlPlanes = "control-planes";
    public const string Quorum = "etcd-quorum";
    public const string EtcdSize = "etcd-size";
    public const string EtcdLatency = "etcd-latency";
    public const string Endpoint = "endpoint";
    public const string LeaderElection = "leader-election";
    public const string Certificates = "certificates";
    public const string Clocks = "clocks";
    public const string Encryption = "encryption";
    public const string Webhooks = "webhooks";
    public const string Nodes = "nodes";
    public const string PodNetwork = "pod-network";

    public static IReadOnlyList<Problem> Run(ClusterStatus status) =>
        [
            .. status.Observed,
            .. Damage(status),
            // A slow etcd first: it is why components are not ready.
            .. status.HostProblems.OrderBy(problem => problem.Check != EtcdLatency).Select(problem => problem.AsProblem()),
            .. EncryptionKeyStatus.Problems(status.EncryptionKeys),
            .. SharedKeys.Problems(status.Keys),
            .. Etcd(status),
            .. LoadBalancers(status),
        ];

    /// <summary>A holder that has stopped renewing still has its name in the Lease. A failover takes a little over one duration.</summary>
    public static Problem? OfLease(V1Lease lease, DateTimeOffset now) =>
        lease.Spec?.RenewTime < now.UtcDateTime.AddSeconds(-2.0 * Math.Max(15, lease.Spec?.LeaseDurationSeconds ?? 0))
            ? new(
                LeaderElection,
                $"{lease.Name()} has no leader",
                $"its lease was last renewed at {lease.Spec!.RenewTime:u}",
                $"kubectl describe lease {lease.Name()} -n kube-system"
            )
            {
                IsCritical = true,
            }
            : null;

    private static IEnumerable<Problem> Damage(ClusterStatus status) =>
        status.Damage is { } damage ? [new(ControlPlanes, damage.Summary, damage.Evidence, damage.Command) { IsCritical = true }] : [];

    private static IEnumerable<Problem> Etcd(ClusterStatus status)
    {
        var size = FailureBudget.SizeOf(status);
        if (size.Problem is { } quorum)
            yield return new(Quorum, quorum, size.AreNeeded) { IsCritical = !size.Holds, Sentence = quorum };
        foreach (var member in status.Etcd.Where(m => !m.Healthy))
            yield return new(Quorum, $"etcd@{member.Name} is not healthy", member.Error)
            {
                Sentence = $"etcd@{member.Name}: {member.Error}",
            };
        foreach (var link in EtcdLinks.Problems(status.Etcd))
            yield return new(
                Quorum,
                link,
                "neither counts the other in etcd_network_active_peers",
                "ss -tn dport = :2380  # on both hosts"
            );
        foreach (var alarm in status.Etcd.SelectMany(m => m.Alarms).Distinct())
            yield return new(EtcdSize, "etcd refuses writes until its alarm is disarmed", alarm) { IsCritical = true };
    }

    private static IEnumerable<Problem> LoadBalancers(ClusterStatus status) =>
        [
            .. VirtualAddressProblems.OfEndpoint(status.VirtualAddress) is { } address ? [address] : Array.Empty<Problem>(),
            .. from part in status.Budget.Parts
            where part.Name == "load balancer" && part.Healthy < part.Members
            select new Problem(Endpoint, "a load balancer is down", $"{part.Healthy} of {part.Members} are healthy"),
            .. from backend in status.Backends
            where backend.State != "Ready"
            select new Problem(Endpoint, $"the load balancer avoids {backend.Address}", $"its state is {backend.State}"),
        ];
}
