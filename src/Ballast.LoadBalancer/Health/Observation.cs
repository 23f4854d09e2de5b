using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>The outcome of a check, or of a client's connection that failed.</summary>
internal sealed record CheckResult(BackendState State, string? Reason = null, TimeSpan Took = default)
{
    /// <summary>The server says that it is shutting down, or has closed its port.</summary>
    public bool IsShuttingDown { get; init; }

    public bool HasPassed => State == BackendState.Ready;
}

/// <summary>One kind of request to a server, of which at most one is open.</summary>
/// <param name="Age">Since the last was sent.</param>
/// <param name="QuickInARow">How many were answered well in a row, and in quick succession up to now.</param>
internal readonly record struct RequestState(TimeSpan Age, bool IsOpen = false, int QuickInARow = 0);

/// <summary>All that is known of a server at one moment. It has only ages, so <see cref="HealthPolicy"/> needs no clock.</summary>
/// <remarks>
/// An answer is <em>quick</em> within 250 ms, and <em>in time</em> within <see cref="HealthMonitorOptions.InTime"/>. A server is
/// <em>prompt</em> when its checks have passed in time for five intervals.
/// </remarks>
internal sealed record Observation(CheckResult Last)
{
    /// <summary>The requests for <c>/readyz</c>.</summary>
    public RequestState Check { get; init; }

    /// <summary>
    /// The requests for <c>/livez</c>, which needs no etcd. Null if the server is unresponsive, and a ping would need a new connection.
    /// </summary>
    public RequestState? Ping { get; init; }

    /// <summary>The last heartbeat, while they come. It is good if the server says so, and the check before passed in time.</summary>
    public (TimeSpan Age, bool IsGood)? Heartbeat { get; init; }

    /// <summary>The kernel's view of the checks' connection; null while there is none.</summary>
    public TcpInfo? Tcp { get; init; }

    /// <summary>Since that connection was made, or last lost a packet.</summary>
    public TimeSpan LosslessFor { get; init; }

    /// <summary>A client waits for an answer from the server, or its heartbeats have ended.</summary>
    public bool IsCheckRequested { get; init; }

    /// <summary>For how long it has owed an answer, and sent no byte on any connection.</summary>
    public TimeSpan UnresponsiveFor { get; init; }

    /// <summary>For how long its checks have hung, or failed for lack of etcd.</summary>
    public TimeSpan StalledFor { get; init; }

    /// <summary>It has passed its checks with time to spare, for several intervals and up to now.</summary>
    public bool IsPrompt { get; init; }

    /// <summary>See <see cref="Lateness"/>.</summary>
    public bool IsOverloaded { get; init; }

    /// <summary>It was ready once, and has closed its port.</summary>
    public bool IsRestarting { get; init; }

    public bool IsListed { get; init; } = true;

    public bool IsEjected { get; init; }

    /// <summary>Whether an ejection would move anybody. Pods reach the servers directly, so their connections are not known.</summary>
    public bool MayHaveClients { get; init; } = true;

    /// <summary>For how long it has not been ready, or has been off the cluster's list; null if neither.</summary>
    public TimeSpan? DrainingFor { get; init; }
}
