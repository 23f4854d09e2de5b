using System.Text.Json.Serialization;
using Ballast.Admin.Bird;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.LoadBalancers;

namespace Ballast.Admin.Status;

/// <param name="Name"><c>etcd</c>, <c>kube-apiserver</c> …</param>
/// <param name="Members">How many there are.</param>
/// <param name="Healthy">How many of them are healthy.</param>
/// <param name="MayFail">How many of those may fail before it stops.</param>
/// <param name="Meaning">A human-readable explanation.</param>
public sealed record PartBudget(string Name, int Members, int Healthy, int MayFail, string Meaning);

/// <param name="Host">The host that would be lost.</param>
/// <param name="Survives">The endpoint keeps serving reads and writes.</param>
/// <param name="Effect">What would happen, in words.</param>
public sealed record HostLoss(string Host, bool Survives, string Effect);

/// <summary>
/// How many failures each component can tolerate, and the impact of losing each host. Computed only from what <c>status</c> observed.
/// </summary>
/// <param name="Parts">Each part of the control plane.</param>
/// <param name="Losses">Each host.</param>
public sealed record FailureBudget(IReadOnlyList<PartBudget> Parts, IReadOnlyList<HostLoss> Losses)
{
    /// <summary>Until a standby has replaced a leader that died or hangs.</summary>
    public const int FailoverSeconds = 5;

    private static readonly string[] Elected = ["kube-controller-manager", "kube-scheduler"];

    /// <summary>The components that use leader election. Backups are optional.</summary>
    private static IEnumerable<string> ElectedIn(ClusterStatus status) => Elected.Concat(status.Leaders.Select(l => l.Lease)).Distinct();

    /// <summary>Nothing is known.</summary>
    public static FailureBudget None { get; } = new([], []);

    /// <summary>
    /// The budget as one number: how many control-plane or etcd hosts may fail now, whichever they are. At 0 the next failure can be an
    /// outage. At -1 the control plane is down, or not known to be up.
    /// </summary>
    public int MayFail { get; init; } = -1;

    /// <summary>The hosts whose loss alone would be an outage, load balancers included. Empty during an outage.</summary>
    public IReadOnlyList<string> SinglePoints { get; init; } = [];

    /// <summary>What the number means, in a sentence or two.</summary>
    public string Summary { get; init; } = "Nothing is known about the control plane.";

    /// <summary>Only the side of etcd that lists the other can tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasTwoHistories { get; init; }

    public static FailureBudget Of(ClusterStatus status)
    {
        var budget = new FailureBudget(
            [
                Etcd(status),
                ApiServers(status),
                .. ElectedIn(status).Select(name => Candidates(status, name)),
                .. LoadBalancers(status),
                .. Bgp(status),
            ],
            [.. status.Hosts.Select(host => Loss(status, host))]
        );
        if (status.HostProblems.Any(problem => problem.IsSplitOfEtcd))
            return budget with { Summary = $"{EtcdHistory.SplitSummary}, so writes may be lost.", HasTwoHistories = true };
        if (Outage(status) is { } outage)
            return budget with { Summary = outage };
        var mayFail = budget
            .Parts.Where(p => p.Name is "etcd" or "kube-apiserver" or "BGP" || Elected.Contains(p.Name))
            .Min(p => p.MayFail);
        string[] single = [.. status.Hosts.Where(h => !Loss(status, h).Survives || IsLastCandidate(status, h)).Select(h => h.Name)];
        var hosts = mayFail switch
        {
            0 => "No control-plane host",
            1 => "Any one control-plane host",
            _ => $"Any {mayFail} control-plane hosts",
        };
        return budget with
        {
            MayFail = mayFail,
            SinglePoints = single,
            Summary = $"{hosts} may fail." + (single.Length == 0 ? "" : $" Losing {string.Join(" or ", single)} would be an outage."),
        };
    }

    private static string? Outage(ClusterStatus status) =>
        !SizeOf(status).MayHold ? "etcd has no quorum, so writes are refused."
        : !SizeOf(status).Holds ? "Too few etcd members answer to confirm a quorum."
        : HasAlarm(status) ? "etcd has raised an alarm, so writes are refused."
        : Serving(status).Count == 0 ? "No API server is ready."
        : !Works(status) ? "No load balancer serves the endpoint."
        : Elected.FirstOrDefault(name => !status.Hosts.Any(h => h.Runs(name))) is { } missing ? $"No {missing} is running."
        : null;

    /// <summary>One member's alarm stops the writes of all, although the quorum holds and the API servers stay ready.</summary>
    private static bool HasAlarm(ClusterStatus status) => status.Etcd.Any(m => m.Alarms.Count > 0);

    private static bool IsLastCandidate(ClusterStatus status, HostStatus host) =>
        Elected.Any(name => host.Runs(name) && status.Hosts.Count(h => h.Runs(name)) == 1);

    private static PartBudget Etcd(ClusterStatus status)
    {
        var size = SizeOf(status);
        // Whichever members fail, the one with the fewest links must still reach a majority.
        var healthy = status.Etcd.Where(m => m.Healthy).ToList();
        var cut = healthy.Select(m => healthy.Count - Reach(m, healthy)).DefaultIfEmpty().Max();
        return new(
            "etcd",
            size.Voters,
            size.Healthy,
            Math.Max(0, size.MayFail - cut),
            size.Holds ? $"{size.AreNeeded} for a quorum{(cut > 0 ? ", but not all reach each other" : "")}"
                : size.MayHold ? $"{size.AreNeeded} for a quorum, {size.Unknown} could not be asked in time"
                : $"no quorum: {size.AreNeeded}, writes are refused"
        );
    }

    /// <summary>How many of these members could vote for one of them, itself included.</summary>
    private static int Reach(EtcdMemberStatus member, List<EtcdMemberStatus> among) =>
        among.Count(m => !member.CutOffFrom.Contains(m.Name));

    private static PartBudget ApiServers(ClusterStatus status)
    {
        var members = status.Hosts.Count(h => h.Role == "control-plane");
        var ready = Serving(status).Count;
        return new(
            "kube-apiserver",
            members,
            ready,
            Math.Max(0, ready - 1),
            $"{ready} of {members} {(status.Backends.Count == 0 ? "run" : "behind the load balancer")}, one is enough"
        );
    }

    private static PartBudget Candidates(ClusterStatus status, string name)
    {
        var members = status.Hosts.Count(h => h.Role == "control-plane");
        var running = status.Hosts.Count(h => h.Runs(name));
        var meaning = status.Leaders.FirstOrDefault(l => l.Lease == name)?.Holder switch
        {
            null => "its lease could not be read",
            "" => "no leader",
            _ => $"{Leader(status, name) ?? "a process on another host"} leads",
        };
        return new(name, members, running, Math.Max(0, running - 1), meaning);
    }

    /// <summary>None if the endpoint is externally managed.</summary>
    private static IEnumerable<PartBudget> LoadBalancers(ClusterStatus status)
    {
        var healthy = Fronts(status).Count(h => LeadsClients(status, h));
        if (Fronts(status).Any())
            yield return new(
                "load balancer",
                Fronts(status).Count(),
                healthy,
                Math.Max(0, healthy - 1),
                "for clients; each host also has its own"
            );
    }

    private static IEnumerable<PartBudget> Bgp(ClusterStatus status)
    {
        var members = status.Hosts.Count(h => h.Role == "control-plane");
        var healthy = Announcers(status).Count();
        if (status.VirtualAddress is { Bgp: true })
            yield return new("BGP", members, healthy, Math.Max(0, healthy - 1), "one with its peerings up is enough for clients");
    }

    /// <summary>The control planes known to announce the endpoint. BIRD's pod is Ready while all its peerings are up.</summary>
    private static IEnumerable<HostStatus> Announcers(ClusterStatus status) =>
        from host in status.Hosts
        where host is { Role: "control-plane", State: "running" } && host.Runs(HostBird.Component)
        where !status.HostProblems.Any(problem => problem.HasLostPeering && problem.Host == host.Name)
        select host;

    private static IEnumerable<HostStatus> Fronts(ClusterStatus status) => status.Hosts.Where(h => h.Role == "load-balancer");

    /// <summary>One of several must be able to take the address that they share.</summary>
    private static bool LeadsClients(ClusterStatus status, HostStatus front) =>
        front.State == "running"
        && (Fronts(status).Count() == 1 || (front.Runs("load-balancer") && front.Runs(HostBalancer.VirtualAddressHolder)));

    private static HostLoss Loss(ClusterStatus status, HostStatus host)
    {
        if (host.State is "stopped" or HostStatus.CutOff or HostStatus.Unreachable)
            return new(host.Name, Works(status), "it is already lost");
        return host.Role switch
        {
            "load-balancer" when Fronts(status).Any(h => h != host && LeadsClients(status, h)) => new(
                host.Name,
                Works(status),
                "if it holds the endpoint, the other one takes over within 2 s"
            ),
            "load-balancer" => new(host.Name, Survives: false, "clients cannot connect until it is back; the cluster keeps working"),
            "worker" when !SizeOf(status).MayHold || HasAlarm(status) => new(
                host.Name,
                Survives: false,
                "its pods are not replaced while etcd refuses writes"
            ),
            "worker" => new(
                host.Name,
                Works(status),
                status.Hosts.Any(h => h.Role == "worker" && h.Name != host.Name && h.State == "running")
                    ? "its stateless pods are replaced; the others wait"
                    : "its pods have to wait: there is no other worker"
            ),
            _ => ControlPlaneLoss(status, host),
        };
    }

    private static HostLoss ControlPlaneLoss(ClusterStatus status, HostStatus host)
    {
        List<string> effects = [];
        var survives = Works(status);
        if (status.Etcd.FirstOrDefault(m => m.Name == host.Name) is { } member)
        {
            var size = SizeOf(status);
            var left = size with { Healthy = size.Healthy - (member.Healthy ? 1 : 0), Unknown = size.Unknown - (member.Unknown ? 1 : 0) };
            var others = status.Etcd.Where(m => m.Healthy && m.Name != host.Name).ToList();
            var canElect = others.Exists(m => Reach(m, others) >= left.Needed);
            survives &= canElect;
            effects.Add(
                $"etcd {left.Healthy} of {left.Voters}, "
                    + (
                        canElect ? "quorum holds"
                        : left.Holds ? "but they cannot reach each other: writes are refused"
                        : left.MayHold ? "whether the quorum holds is unknown"
                        : $"quorum is lost ({left.AreNeeded}): writes are refused"
                    )
            );
        }
        if (host.Role == "control-plane")
        {
            var serving = Serving(status);
            var left = serving.Count - (serving.Contains(host.Name) ? 1 : 0);
            survives &= left > 0;
            effects.Add(
                left == 0 ? "no API server is left" : $"API servers {left} of {status.Hosts.Count(h => h.Role == "control-plane")}"
            );
            if (left > 0 && status.VirtualAddress is { Bgp: true } && Announcers(status).ToList() is [var only] && only == host)
            {
                survives = false;
                effects.Add("no other host is known to announce the endpoint");
            }
            effects.AddRange(
                ElectedIn(status)
                    .Where(name => Leader(status, name) == host.Name)
                    .Select(name =>
                        status.Hosts.Any(h => h.Name != host.Name && h.Runs(name))
                            ? $"the leader of {name} moves within {status.FailoverSeconds} s"
                            : $"no {name} is left"
                    )
            );
        }
        return new(host.Name, survives, string.Join("; ", effects));
    }

    /// <summary>Whether the API currently serves reads and writes.</summary>
    private static bool Works(ClusterStatus status) =>
        SizeOf(status).Holds
        && !HasAlarm(status)
        && Serving(status).Count > 0
        && status.VirtualAddress?.Answers != false
        && (!Fronts(status).Any() || Fronts(status).Any(h => LeadsClients(status, h)));

    internal static QuorumSize SizeOf(ClusterStatus status) =>
        new(status.Etcd.Count, status.Etcd.Count(m => m.Healthy))
        {
            Unknown = status.Etcd.Count(m => m.Unknown),
            IsLeaderless = !status.Etcd.Any(m => m.Healthy) && status.Etcd.Any(m => m.Error == EtcdMemberStatus.SeesNoLeader),
        };

    /// <summary>The hosts whose API server the load balancer sends clients to; if it cannot be asked, those where one runs.</summary>
    private static HashSet<string> Serving(ClusterStatus status) =>
        [
            .. status
                .Hosts.Where(h =>
                    h is { Role: "control-plane", State: "running" }
                    && (
                        status.Backends.Count > 0
                            ? status.Backends.Any(b => b.State == "Ready" && b.Address == h.Backend)
                            : h.Runs("kube-apiserver")
                    )
                )
                .Select(h => h.Name),
        ];

    /// <summary>The host of a lease's holder, whose identity is HOST_UNIQUE.</summary>
    public static string? Leader(ClusterStatus status, string lease) =>
        status.Leaders.FirstOrDefault(l => l.Lease == lease) is { Holder: { Length: > 0 } holder }
            ? status.Hosts.FirstOrDefault(h => holder == h.Name || holder.StartsWith(h.Name + "_", StringComparison.Ordinal))?.Name
            : null;
}
