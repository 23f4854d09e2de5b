using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>The outcome of a check, or of a client's connection that failed.</summary>
internal sealed record CheckResult(BackendState State, string? Reason = null, TimeSpan Took = default)
{
    /// <summary>It says so, or has closed its port.</summary>
    public bool IsShuttingDown { get; init; }

    public bool HasPassed => State == BackendState.Ready;
}

/// <summary>One kind of request to a server, of which at most one is open.</summary>
/// <param name="Age">Since the last was sent.</param>
/// <param name="Quick">How many were answered well in a row, and in quick succession up to now.</param>
internal readonly record struct Question(TimeSpan Age, bool IsOpen = false, int Quick = 0);

/// <summary>All that is known of a server at one moment. It has only ages, so <see cref="HealthPolicy"/> needs no clock.</summary>
internal sealed record Observation(CheckResult Last)
{
    /// <summary>Of <c>/readyz</c>.</summary>
    public Question Check { get; init; }

    /// <summary>Of <c>/livez</c>, which needs no etcd. Null while it would cost a connection of its own for nothing.</summary>
    public Question? Ping { get; init; }

    /// <summary>The last heartbeat, while they come.</summary>
    public (TimeSpan Age, bool IsPrompt)? Heartbeat { get; init; }

    /// <summary>Of the checks' connection; null while there is none.</summary>
    public TcpInfo? Tcp { get; init; }

    /// <summary>Since that connection was made, or last lost a packet.</summary>
    public TimeSpan LosslessFor { get; init; }

    /// <summary>A client waits for it, or its heartbeats have ended.</summary>
    public bool IsCheckRequested { get; init; }

    /// <summary>For how long it has owed an answer, and sent no byte on any connection.</summary>
    public TimeSpan SilentFor { get; init; }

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
