using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>What is to be done about a server.</summary>
/// <param name="CheckIn">Zero or less for now; null while a check is open.</param>
internal sealed record Verdict(BackendState State, string? Reason, Ejection Ejection, TimeSpan? CheckIn, bool Pings);

/// <summary>Why a server's connections are closed.</summary>
internal enum Ejection
{
    None,
    HostIsGone,
    Outlier,
    Drained,
}

/// <summary>
/// Judges each server by a snapshot of all. A timeout cannot tell a failed server from a busy one, or from an election of etcd. So a server
/// is ejected only beside another that does better, and only those that answer quickly are asked ahead of their turn. It has no state.
/// </summary>
/// <param name="patience">How long a server may be silent or without etcd, while another is neither.</param>
/// <param name="expectsPauses">An ejection has just proved wrong, and a paused machine looks like one without power.</param>
internal sealed class HealthPolicy(IReadOnlyList<Observation> servers, HealthMonitorOptions options, TimeSpan patience, bool expectsPauses)
{
    /// <summary>
    /// So many quick answers make a reference. Servers learn of etcd's new leader sooner after each other than that. And since a server
    /// asks etcd only every 250 ms, fewer could rest on one lucky read from a leader with a slow disk.
    /// </summary>
    public const int QuickAnswers = 6;

    /// <summary>Between two questions of a comparison.</summary>
    public static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);

    /// <summary>Between two packets of a host that answers keepalive probes.</summary>
    public static readonly TimeSpan LongestQuiet = IHealthProbe.KeepAliveInterval * 1.15;

    private static readonly TimeSpan TwoRetransmissions = TimeSpan.FromMilliseconds(600);

    /// <summary>A comparison begins so long before its verdict is due.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(900);

    /// <summary>One host that answers may be this one, or lucky. But that is also what two lost hosts of three look like.</summary>
    private static readonly TimeSpan WithOneWitness = TimeSpan.FromSeconds(2);

    /// <summary>A server that shuts down gives open streams its --request-timeout. This is for one that hangs meanwhile.</summary>
    private static readonly TimeSpan LongestShutdown = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan OverloadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>See <see cref="ReconnectingClients"/>.</summary>
    public bool DefersChecks { get; init; }

    /// <summary>A server was just lost. The others are busy with its clients, and checks from every node would slow that down.</summary>
    public bool AreClientsMoving { get; init; }

    public static bool AreAllRestarting(IReadOnlyList<Observation> servers) =>
        servers.Any(server => server.IsRestarting) && servers.All(server => server.IsRestarting || !server.IsListed);

    public Verdict Judge(Observation server)
    {
        var (state, reason) = StateOf(server);
        var (ejection, failure) = EjectionOf(server);
        return new(failure is null ? state : BackendState.Down, failure ?? reason, ejection, CheckIn(server), NeedsPing(server));
    }

    /// <summary>A late answer counts if no server is prompt: there is then no better place for new connections.</summary>
    private (BackendState, string?) StateOf(Observation server)
    {
        var timeout = AreAllOverloaded(server) ? OverloadTimeout : options.Timeout;
        var isOverdue = server.Check.IsOpen && server.Check.Age >= timeout;
        var wasLate = server.Last.Took >= timeout && (!server.Last.HasPassed || Others(server).Any(other => other.IsPrompt));
        return (isOverdue || wasLate) && server.Last.State != BackendState.Down
            ? (BackendState.Down, $"no answer to /readyz within {timeout.TotalMilliseconds:0} ms")
            : (server.Last.State, server.Last.Reason);
    }

    private (Ejection, string? Failure) EjectionOf(Observation server)
    {
        if (!server.MayHaveClients)
            return default;
        if (IsHostGone(server))
            return (Ejection.HostIsGone, "its host does not answer");
        if (IsSuspect(server) && Others(server).Any(other => other.Check is { IsOpen: false, Quick: >= QuickAnswers }))
        {
            if (server.SilentFor >= patience)
                return (Ejection.Outlier, "it is silent, and another server answers");
            if (server.StalledFor >= patience - Pace && server.Ping?.Quick >= QuickAnswers - 1)
                return (Ejection.Outlier, $"{IHealthProbe.WithoutEtcd}, and another server does");
        }
        var drainTimeout = server.Last.IsShuttingDown ? LongestShutdown : options.DrainTimeout;
        return server.DrainingFor >= drainTimeout && Others(server).Any(other => other.IsPrompt) ? (Ejection.Drained, null) : default;
    }

    /// <summary>
    /// Other kernels must have answered all that time, and much faster. Else this host may be cut off, or the whole network slow.
    /// </summary>
    private bool IsHostGone(Observation server)
    {
        if (expectsPauses || UnacknowledgedFor(server) is not { } silence)
            return false;
        var others = Others(server).Where(other => !other.IsEjected).ToList();
        var witnesses = others.Count(other =>
            other.Tcp is { IsWaiting: false } tcp
            && other.LosslessFor > silence
            && tcp.SinceAcknowledgement < silence
            && 3 * tcp.RoundTrip < silence
        );
        return witnesses >= (others.Count > 1 && silence < WithOneWitness ? 2 : 1);
    }

    /// <summary>At least. Null until two packets in a row are lost.</summary>
    private static TimeSpan? UnacknowledgedFor(Observation server)
    {
        if (server.Tcp is not { } tcp)
            return null;
        TimeSpan? silence =
            tcp.SinceAcknowledgement >= 2 * LongestQuiet ? tcp.SinceAcknowledgement - LongestQuiet
            : tcp.Retransmissions >= 2 ? TwoRetransmissions
            : null;
        return silence > 3 * tcp.RoundTrip ? silence : null;
    }

    private TimeSpan? CheckIn(Observation server)
    {
        if (server.Check.IsOpen)
            return null;
        if (DefersChecks && server.IsRestarting)
            return HealthMonitorOptions.SlowAnswer;
        if (IsCompared(server) || (server.IsCheckRequested && !server.IsOverloaded))
            return Pace - server.Check.Age;
        var turn = options.Interval - server.Check.Age;
        return SparedFor(server) is { } spared && spared > turn ? spared : turn;
    }

    /// <summary>Heartbeats travel one way, so they only prolong what a check has found.</summary>
    private TimeSpan? SparedFor(Observation server)
    {
        if (server.Heartbeat is not var (age, isPrompt) || !server.Last.HasPassed)
            return null;
        if (AreClientsMoving || AreAllOverloaded(server))
            return 3 * options.Interval - age;
        return isPrompt ? options.Interval - age : null;
    }

    /// <summary>A suspect's own answer must be as new as that of its reference.</summary>
    private bool IsCompared(Observation server) =>
        IsSuspect(server) ? server.Ping?.Quick > 0 : server.IsListed && MayBeReference(server) && servers.Any(IsSuspect);

    private bool NeedsPing(Observation server) =>
        server.Ping is { IsOpen: false } ping
        && ping.Age >= (ping.Quick > 0 ? Pace : Lead)
        && IsSuspect(server)
        && Others(server).Any(MayBeReference);

    /// <summary>Servers that have long been slow, without a quorum, or out of reach are not all back in the same second.</summary>
    private bool IsSuspect(Observation server)
    {
        var isRecent = IsRecent(server.SilentFor) || IsRecent(server.StalledFor);
        var isLeftBehind = (isRecent || server.SilentFor >= patience) && Others(server).Any(other => other.IsPrompt);
        return server.MayHaveClients && (isLeftBehind || (isRecent && !server.IsOverloaded));

        bool IsRecent(TimeSpan trouble) => trouble >= patience - Lead && trouble < patience + 4 * options.Interval;
    }

    private static bool MayBeReference(Observation server) => server is { Last.HasPassed: true, IsOverloaded: false };

    private bool AreAllOverloaded(Observation server) => server.IsOverloaded && !Others(server).Any(MayBeReference);

    private IEnumerable<Observation> Others(Observation server) =>
        servers.Where(other => !ReferenceEquals(other, server) && other.IsListed);
}
