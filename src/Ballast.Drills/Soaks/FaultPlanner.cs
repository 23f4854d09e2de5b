using Ballast.Admin.LoadBalancers;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Soaks;

/// <summary>
/// Draws the faults of a round. All of them together are within the failure budget, so what is never touched is a working cluster,
/// however they overlap and however long a recovery takes.
/// </summary>
/// <param name="Members">The hosts of etcd.</param>
/// <param name="Balancers">The hosts of the load balancers in front.</param>
/// <param name="Reached">The hosts on which faults can be injected.</param>
internal sealed record FaultPlanner(
    IReadOnlyList<string> ControlPlanes,
    IReadOnlyList<string> Members,
    IReadOnlyList<string> Workers,
    IReadOnlyList<string> Balancers,
    IReadOnlyList<string> Reached
)
{
    private const string Etcd = "etcd";
    private const string Kubelet = "kubelet";
    private const int FewestFaults = 4;
    private const int MostFaults = 8;
    private const double LongestGap = 6;
    private const double ShortestFault = 3;
    private const double LongestFault = 20;

    /// <summary>Whether whole hosts can be broken, and not only their components.</summary>
    public bool BreaksHosts { get; init; }

    public bool BreaksDisks { get; init; }

    /// <summary>No fault ends their processes, which therefore live long enough to show a leak.</summary>
    public IEnumerable<string> Survivors =>
        new[] { ControlPlanes, Members, Workers, Balancers }.Where(role => role.Intersect(Reached).Count() > 1).Select(role => role[0]);

    /// <summary>What the cluster needs, on which hosts it is, and how many of those it can do without.</summary>
    private IEnumerable<(string Component, IReadOnlyList<string> Hosts, int MayFail)> Parts =>
        [
            (Etcd, Members, (Members.Count - 1) / 2),
            (Target.ApiServer, ControlPlanes, ControlPlanes.Count - 1),
            (Target.Scheduler, ControlPlanes, ControlPlanes.Count - 1),
            (Target.ControllerManager, ControlPlanes, ControlPlanes.Count - 1),
            (HostBalancer.Component, Balancers, Balancers.Count - 1),
            (Kubelet, Workers, Workers.Count / 2),
        ];

    public static FaultPlanner Of(Target target) =>
        new(target.ControlPlanes, target.Members, target.Workers, target.Cluster.Balancers, target.Cluster.Hosts)
        {
            BreaksHosts = target.Cluster.Faults is not null,
            BreaksDisks = target.Cluster.Laboratory is not null,
        };

    /// <returns>In the order of their start. None if the cluster has no spare.</returns>
    public IReadOnlyList<PlannedFault> Draw(Random random)
    {
        List<PlannedFault> drawn = [];
        var count = random.Next(FewestFaults, MostFaults + 1);
        var from = 0.0;
        for (var i = 0; i < count; i++, from += random.NextDouble() * LongestGap)
        {
            var start = from;
            var until = from + ShortestFault + random.NextDouble() * (LongestFault - ShortestFault);
            var kinds = Candidates()
                .Select(fault => fault with { From = start, Until = until })
                .Where(fault => !drawn.Exists(fault.Collides) && IsWithinBudget([.. drawn, fault]))
                .GroupBy(fault => fault.Kind)
                .ToList();
            // By kind first, or the many components would crowd out the faults of whole hosts.
            if (kinds.Count > 0 && kinds[random.Next(kinds.Count)].ToList() is var faults)
                drawn.Add(faults[random.Next(faults.Count)]);
        }

        return drawn;
    }

    /// <summary>The hosts that a partition separates this one from.</summary>
    public IReadOnlyList<string> PeersOf(string host) => [.. ControlPlanes.Union(Members).Union(Workers).Except([host])];

    private bool IsWithinBudget(IReadOnlyList<PlannedFault> faults) =>
        Parts.All(part =>
            part.Hosts.Count(host => faults.Any(f => f.Host == host && (f.Component ?? part.Component) == part.Component))
            <= Math.Max(0, part.MayFail)
        );

    private IEnumerable<PlannedFault> Candidates() =>
        OfComponents().Concat(OfHosts()).Where(f => Reached.Contains(f.Host) && !(f.EndsProcesses && Survivors.Contains(f.Host)));

    private IEnumerable<PlannedFault> OfComponents() =>
        from part in Parts
        from host in part.Hosts
        from kind in new[] { FaultKind.Kill, FaultKind.Stop, FaultKind.Freeze }
        select new PlannedFault(kind, host, part.Component);

    private IEnumerable<PlannedFault> OfHosts() =>
        BreaksHosts
            ?
            [
                .. from host in ControlPlanes.Union(Members).Union(Workers)
                from kind in new[] { FaultKind.PowerOff, FaultKind.Freeze, FaultKind.CutOff, FaultKind.SlowNetwork }
                select new PlannedFault(kind, host),
                .. Balancers.Select(host => new PlannedFault(FaultKind.PowerOff, host)),
                .. Members.Where(_ => BreaksDisks).Select(host => new PlannedFault(FaultKind.SlowDisk, host)),
            ]
            : [];
}
