using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>What is to be done about a server.</summary>
/// <param name="State">Decides whether it gets new connections.</param>
/// <param name="Reason">Why it is not ready.</param>
/// <param name="Ejection">Whether the connections that it has are closed.</param>
/// <param name="CheckIn">When to send the next check. Zero or less for now; null while a check is open.</param>
/// <param name="Pings">Whether to ask it for <c>/livez</c> now.</param>
internal sealed record Verdict(BackendState State, string? Reason, Ejection Ejection, TimeSpan? CheckIn, bool Pings);

/// <summary>Why a server's connections are closed.</summary>
internal enum Ejection
{
    None,

    /// <summary>Its kernel acknowledges no packet, while those of other servers do.</summary>
    HostIsGone,

    /// <summary>It does not answer, or has no etcd, while another server answers quickly.</summary>
    Outlier,

    /// <summary>It has been not ready, or off the cluster's list, for the drain timeout.</summary>
    Drained,
}

/// <summary>Judges each server by a snapshot of all. It has no state and no clock.</summary>
/// <remarks>
/// A timeout cannot tell a failed server from a busy one, or from an election of etcd, which stalls all servers. So a server is ejected
/// only if another does better at the same moment. If server A freezes:
/// <code>
/// 0.0 s  A check is sent to A, and gets no answer.
/// 0.6 s  A becomes a suspect. To compare, B and C are checked every 100 ms.
/// 0.8 s  A's check is overdue (with an interval of 1 s). A is Down, and gets no new connections.
/// 1.2 s  B has answered six checks quickly in a row. So the network, etcd and this host are fine.
/// 1.5 s  A is ejected: its connections are closed, and its clients reconnect to B and C.
/// </code>
/// Every node runs a balancer, so these extra checks must not add to an overload. A suspect is never compared with an overloaded server.
/// </remarks>
/// <param name="servers">All servers, at one moment.</param>
/// <param name="options">The intervals.</param>
/// <param name="outlierTimeout">How long a server may be unresponsive or without etcd, while another is neither.</param>
/// <param name="expectsPauses">
/// An ejection has just proved wrong. Machines here may be paused, and a paused machine looks like one without power.
/// </param>
internal sealed class HealthPolicy(
    IReadOnlyList<Observation> servers,
    HealthMonitorOptions options,
    TimeSpan outlierTimeout,
    bool expectsPauses
)
{
    /// <summary>
    /// A server must answer this many checks quickly in a row before another is ejected beside it. That takes half a second. After an
    /// election of etcd, all servers find the new leader within that time. Fewer answers could also all rest on one lucky read, because a
    /// server asks etcd only every 250 ms.
    /// </summary>
    public const int QuickAnswers = 6;

    /// <summary>Between two requests of a comparison.</summary>
    public static readonly TimeSpan ComparisonInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest time between two packets of a host that answers TCP keepalive probes.</summary>
    public static readonly TimeSpan MaxKeepAliveGap = IHealthProbe.KeepAliveInterval * 1.15;

    /// <summary>Linux retransmits after 200 ms at the earliest, and then after 400 ms.</summary>
    private static readonly TimeSpan TwoRetransmissions = TimeSpan.FromMilliseconds(600);

    /// <summary>A comparison begins this long before the ejection would be due.</summary>
    private static readonly TimeSpan ComparisonLead = TimeSpan.FromMilliseconds(900);

    /// <summary>
    /// If only one other host answers, it may be our own, and we are the one that is cut off. But two lost hosts of three look the same,
    /// so after this long one is enough.
    /// </summary>
    private static readonly TimeSpan TimeoutWithOneWitness = TimeSpan.FromSeconds(2);

    /// <summary>A server that shuts down gives open streams its --request-timeout. This is for one that hangs meanwhile.</summary>
    private static readonly TimeSpan LongestShutdown = TimeSpan.FromSeconds(90);

    /// <summary>What a check may take while all servers are overloaded.</summary>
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
        if (failure is not null)
        {
            state = BackendState.Down;
            reason = failure;
        }
        return new Verdict(state, reason, ejection, NextCheckIn(server), NeedsPing(server));
    }

    private (BackendState State, string? Reason) StateOf(Observation server)
    {
        var last = server.Last;
        if (last.State == BackendState.Down)
            return (last.State, last.Reason);

        var timeout = AreAllOverloaded(server) ? OverloadTimeout : options.Timeout;
        var isOverdue = server.Check.IsOpen && server.Check.Age >= timeout;

        // A late "ok" is accepted if no other server is prompt: there is then no better place for new connections.
        var acceptsLateAnswer = last.HasPassed && !IsAnotherPrompt(server);
        var wasTooLate = last.Took >= timeout && !acceptsLateAnswer;
        if (isOverdue || wasTooLate)
            return (BackendState.Down, $"no answer to /readyz within {timeout.TotalMilliseconds:0} ms");
        return (last.State, last.Reason);
    }

    private (Ejection Ejection, string? Failure) EjectionOf(Observation server)
    {
        if (!server.MayHaveClients)
            return (Ejection.None, null);
        if (IsHostGone(server))
            return (Ejection.HostIsGone, "its host does not answer");

        if (IsSuspect(server) && Others(server).Any(HasJustAnsweredQuickly))
        {
            if (server.UnresponsiveFor >= outlierTimeout)
                return (Ejection.Outlier, "it is silent, and another server answers");

            // Its quick answers to /livez show that it is not merely busy. The pings run one step behind the other server's checks.
            var answersPings = server.Ping?.QuickInARow >= QuickAnswers - 1;
            if (answersPings && server.StalledFor >= outlierTimeout - ComparisonInterval)
                return (Ejection.Outlier, $"{IHealthProbe.WithoutEtcd}, and another server does");
        }

        var drainTimeout = server.Last.IsShuttingDown ? LongestShutdown : options.DrainTimeout;
        if (server.DrainingFor >= drainTimeout && IsAnotherPrompt(server))
            return (Ejection.Drained, null);
        return (Ejection.None, null);
    }

    /// <summary>Whether its kernel has stopped acknowledging packets, and other hosts show that the fault is not ours.</summary>
    private bool IsHostGone(Observation server)
    {
        if (expectsPauses)
            return false;
        if (UnacknowledgedFor(server) is not { } outage)
            return false;

        var others = Others(server).Where(other => !other.IsEjected).ToList();
        var witnesses = others.Count(other => WasReachableDuring(other, outage));
        var required = others.Count > 1 && outage < TimeoutWithOneWitness ? 2 : 1;
        return witnesses >= required;
    }

    /// <summary>It has lost no packet in all that time, has acknowledged one, and is not behind a slow network either.</summary>
    private static bool WasReachableDuring(Observation other, TimeSpan outage)
    {
        if (other.Tcp is not { } tcp || tcp.IsWaiting)
            return false;
        return other.LosslessFor > outage && tcp.SinceAcknowledgement < outage && 3 * tcp.RoundTrip < outage;
    }

    /// <summary>How long the host has owed an acknowledgement, at least. Null until two packets in a row are lost.</summary>
    private static TimeSpan? UnacknowledgedFor(Observation server)
    {
        if (server.Tcp is not { } tcp)
            return null;

        TimeSpan outage;
        if (tcp.SinceAcknowledgement >= 2 * MaxKeepAliveGap)
            outage = tcp.SinceAcknowledgement - MaxKeepAliveGap; // Nothing was owed before the first keepalive probe.
        else if (tcp.Retransmissions >= 2)
            outage = TwoRetransmissions;
        else
            return null;

        // On a slow network, the acknowledgement may still be on its way.
        return outage > 3 * tcp.RoundTrip ? outage : null;
    }

    private TimeSpan? NextCheckIn(Observation server)
    {
        if (server.Check.IsOpen)
            return null;
        if (DefersChecks && server.IsRestarting)
            return HealthMonitorOptions.SlowAnswer;

        var isUrgent = IsInComparison(server) || (server.IsCheckRequested && !server.IsOverloaded);
        if (isUrgent)
            return ComparisonInterval - server.Check.Age;

        var untilRegularCheck = options.Interval - server.Check.Age;
        var heartbeatLasts = HeartbeatLastsFor(server);
        return heartbeatLasts > untilRegularCheck ? heartbeatLasts : untilRegularCheck;
    }

    /// <summary>How much longer the last heartbeat takes the place of a check. Null if it does not.</summary>
    private TimeSpan? HeartbeatLastsFor(Observation server)
    {
        // A heartbeat does not show that the server hears us. So it can only prolong a check that has passed.
        if (server.Heartbeat is not { } heartbeat || !server.Last.HasPassed)
            return null;
        if (AreClientsMoving || AreAllOverloaded(server))
            return 3 * options.Interval - heartbeat.Age;
        if (heartbeat.IsGood)
            return options.Interval - heartbeat.Age;
        return null;
    }

    private bool IsInComparison(Observation server)
    {
        // A suspect that answers pings is checked as often as the others. Its last failure could else be from before etcd recovered.
        if (IsSuspect(server))
            return server.Ping?.QuickInARow > 0;
        return server.IsListed && MayBeReference(server) && servers.Any(IsSuspect);
    }

    private bool NeedsPing(Observation server)
    {
        if (server.Ping is not { } ping || ping.IsOpen)
            return false;
        var interval = ping.QuickInARow > 0 ? ComparisonInterval : ComparisonLead;
        return ping.Age >= interval && IsSuspect(server) && Others(server).Any(MayBeReference);
    }

    /// <summary>Whether the server is in trouble, and is to be compared with the others.</summary>
    /// <remarks>
    /// Only new trouble makes a suspect by itself. After a long outage of all servers, one of them is back first, and would otherwise have
    /// the others ejected a second before they are back too. Older trouble counts only beside a server that has been prompt for a while.
    /// </remarks>
    private bool IsSuspect(Observation server)
    {
        if (!server.MayHaveClients)
            return false;

        var hasNewTrouble = IsNewTrouble(server.UnresponsiveFor) || IsNewTrouble(server.StalledFor);
        if (hasNewTrouble && !server.IsOverloaded)
            return true;
        return (hasNewTrouble || server.UnresponsiveFor >= outlierTimeout) && IsAnotherPrompt(server);
    }

    private bool IsNewTrouble(TimeSpan duration) =>
        duration >= outlierTimeout - ComparisonLead && duration < outlierTimeout + 4 * options.Interval;

    /// <summary>Whether a suspect may be compared with this server.</summary>
    private static bool MayBeReference(Observation server) => server.Last.HasPassed && !server.IsOverloaded;

    private static bool HasJustAnsweredQuickly(Observation server) => !server.Check.IsOpen && server.Check.QuickInARow >= QuickAnswers;

    private bool IsAnotherPrompt(Observation server) => Others(server).Any(other => other.IsPrompt);

    private bool AreAllOverloaded(Observation server) => server.IsOverloaded && !Others(server).Any(MayBeReference);

    private IEnumerable<Observation> Others(Observation server) =>
        servers.Where(other => !ReferenceEquals(other, server) && other.IsListed);
}
