using Ballast.ComponentBase.Waiting;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Status;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Health;

/// <summary>Carries verdicts out, and remembers how the last ejections went. Only the monitor's loop uses it.</summary>
internal sealed class VerdictExecutor(
    BackendPool pool,
    HealthMonitorOptions options,
    LoadBalancerMetrics metrics,
    TimeProvider time,
    ILogger log
)
{
    // If servers stall in turn, as under overload, their clients must not be driven from one to the next.
    private static readonly TimeSpan AfterOutlier = TimeSpan.FromSeconds(10);

    // A pause of the garbage collector is shorter.
    private readonly AdaptiveTimeout _patience = new(TimeSpan.FromSeconds(1.5), time);
    private readonly Dictionary<Backend, (long At, bool MayBeWrong)> _ejections = [];
    private long? _outlierAt;

    public TimeSpan Patience => _patience.Current * (_outlierAt is { } at && time.GetElapsedTime(at) < AfterOutlier ? 4 : 1);

    public bool ExpectsPauses => _patience.Times > 1;

    /// <returns>Whether the server has another state, or was ejected.</returns>
    public bool Execute(Verdict verdict, ServerObserver observer, Observation seen)
    {
        var backend = observer.Backend;
        var hasChanged = SetState(backend, verdict);
        metrics.Checked(backend, observer.TakeResults());
        // Its connections take a moment to close.
        var ejects = verdict.Ejection != Ejection.None && !WasEjectedWithin(options.Interval, backend);
        if (ejects)
            Eject(observer, verdict, seen);
        if (verdict.CheckIn <= TimeSpan.Zero)
            observer.Check();
        if (verdict.Pings)
            observer.Ping();
        // One that has failed stays long enough for kube-proxy to act on its ejection.
        if (!backend.Listed && !seen.MayHaveClients && !(backend.IsEjected && WasEjectedWithin(options.DrainTimeout, backend)))
        {
            _ejections.Remove(backend);
            pool.Forget(backend);
        }
        return hasChanged || ejects;
    }

    private bool WasEjectedWithin(TimeSpan span, Backend backend) =>
        _ejections.TryGetValue(backend, out var last) && time.GetElapsedTime(last.At) < span;

    private bool SetState(Backend backend, Verdict verdict)
    {
        if (!backend.Become(verdict.State, verdict.Reason))
            return false;
        foreach (var down in pool.Backends.Where(server => server.Health.State == BackendState.Down))
            down.RedirectWaitingClients();
        if (verdict.State != BackendState.Ready)
        {
            log.LogWarning("Server {Backend} is {State}: {Reason}", backend, verdict.State, verdict.Reason);
            return true;
        }
        log.LogInformation("Server {Backend} is ready", backend);
        if (_ejections.Remove(backend, out var last) && last.MayBeWrong)
            _patience.CameBack(last.At);
        return true;
    }

    private void Eject(ServerObserver observer, Verdict verdict, Observation seen)
    {
        var (backend, reason) = (observer.Backend, verdict.Reason ?? "no longer listed");
        if (backend.Connections is > 0 and var connections)
        {
            log.LogInformation("Closing {Connections} connections of {Backend}: {Reason}", connections, backend, reason);
            metrics.Evicted(backend);
        }
        else
            log.LogInformation("Ejecting {Backend}: {Reason}", backend, reason);
        // A server that only finishes starting or restarts does not prove the verdict wrong.
        _ejections[backend] = (time.GetTimestamp(), backend is { Listed: true, WasReady: true } && !seen.Last.IsShuttingDown);
        _outlierAt = verdict.Ejection == Ejection.Outlier ? time.GetTimestamp() : _outlierAt;
        if (verdict.Ejection != Ejection.Drained)
            observer.NoteFailure(reason);
        backend.Evict();
        if (backend.IsEjected && verdict.Ejection != Ejection.HostIsGone && seen.Ping is not null)
            observer.ReportEjection();
    }
}
