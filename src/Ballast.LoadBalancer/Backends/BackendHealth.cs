namespace Ballast.LoadBalancer.Backends;

/// <summary>The result of a server's last health check.</summary>
public enum BackendState
{
    /// <summary>Not checked yet.</summary>
    Unknown,

    /// <summary>Its <c>/readyz</c> is green.</summary>
    Ready,

    /// <summary>It answers, but not ready: it gets no new connections while another server is ready; the existing ones stay open.</summary>
    NotReady,

    /// <summary>It does not answer.</summary>
    Down,
}

/// <summary>What is known of a server; replaced as a whole.</summary>
/// <param name="State">The last answer.</param>
/// <param name="Reason">Why it is not ready, for people.</param>
/// <param name="Since">When it became ready, or stopped being ready.</param>
public sealed record BackendHealth(BackendState State, string? Reason, DateTimeOffset Since)
{
    /// <summary><see cref="Since"/> on the monotonic clock, so that a step of the wall clock cuts no drain short.</summary>
    internal long SinceTimestamp { get; init; }
}
