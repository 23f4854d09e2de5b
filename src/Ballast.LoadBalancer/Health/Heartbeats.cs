using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Waiting;
using Ballast.LoadBalancer.Backends;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Health;

/// <summary>
/// One server's own word that it is still ready, which spares it checks. A heartbeat prolongs what the last check has found, and
/// makes a server ready only while all are overloaded. See docs/decisions/0073-large-fleets.md.
/// </summary>
/// <param name="streak">The server's checks that passed in time. Heartbeats are added to it.</param>
/// <param name="ended">Called when the heartbeats end, as they do when the server stops being ready.</param>
internal sealed class Heartbeats(
    Backend backend,
    IHealthProbe probe,
    PromptStreak streak,
    TimeSpan interval,
    Action ended,
    TimeProvider time,
    ILogger log
)
{
    // An older server may be replaced unnoticed, if it is behind another balancer.
    private static readonly TimeSpan AskAgain = TimeSpan.FromMinutes(10);

    private volatile Heard? _last;
    private long? _refusedAt;

    /// <summary>Completes after the token of <see cref="Listen"/> has fired, if not before.</summary>
    public Task Listening { get; private set; } = Task.CompletedTask;

    /// <summary>What is left of one interval after the last heartbeat.</summary>
    public TimeSpan UntilOverdue =>
        _last is { } last && interval - time.GetElapsedTime(last.At) is { Ticks: > 0 } rest ? rest : TimeSpan.Zero;

    /// <summary>How long the next check can wait; zero if it is due.</summary>
    public TimeSpan Validity => IsPrompt && _last is { IsPrompt: true } ? UntilOverdue : TimeSpan.Zero;

    /// <summary>Late, perhaps.</summary>
    public bool StillCome => _last is { } last && time.GetElapsedTime(last.At) < 3 * interval;

    private bool IsPrompt => backend.Health.State == BackendState.Ready && streak.InARow > 0;

    /// <summary>Asks for heartbeats after a check, if none come yet. Not safe for concurrent use.</summary>
    /// <param name="wasSlow">A server that has not answered in time may only be busy.</param>
    public void Listen(bool wasSlow, CancellationToken cancel)
    {
        if (backend.IsShuttingDown)
            _refusedAt = null;
        var mayBeReady = backend.Health.State == BackendState.Ready || (backend.Health.State == BackendState.Down && wasSlow);
        if (mayBeReady && Listening.IsCompleted && (_refusedAt is not { } refused || time.GetElapsedTime(refused) >= AskAgain))
            Listening = ListenAsync(cancel);
    }

    private async Task ListenAsync(CancellationToken cancel)
    {
        try
        {
            // A tenth of the interval is left for a heartbeat's way.
            if (!await probe.ListenAsync(backend.Address, interval * 0.9, Take, cancel))
                _refusedAt = time.GetTimestamp();
        }
        catch (Exception e)
        {
            log.LogDebug("The heartbeats of {Backend} have ended: {Reason}", backend, e.Message);
        }
        // Without any heartbeat, the checks have never paused. Asking for one now could make a tight loop.
        if (Interlocked.Exchange(ref _last, null) is not null && !cancel.IsCancellationRequested)
            ended();
    }

    private void Take(byte heartbeat)
    {
        var isPrompt = heartbeat == HeartbeatApi.Prompt && IsPrompt;
        backend.Lateness.Count(isLate: heartbeat != HeartbeatApi.Prompt || (_last is not null && UntilOverdue == TimeSpan.Zero));
        if (isPrompt)
            streak.Answered();
        _last = new(backend.LastHeartbeat = time.GetTimestamp(), isPrompt);
    }

    private sealed record Heard(long At, bool IsPrompt);
}
