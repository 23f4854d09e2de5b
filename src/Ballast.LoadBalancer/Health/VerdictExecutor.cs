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
    /// <summary>
    /// When a server is lost, all its clients reconnect to the others, which are slow for a while. Ejecting one of those would drive the
    /// clients from server to server. So for this long, a server may be unresponsive for four times as long as usual.
    /// </summary>
    private static readonly TimeSpan WhileClientsMove = TimeSpan.FromSeconds(10);

    // A pause of the garbage collector is shorter.
    private readonly AdaptiveTimeout _patience = new(TimeSpan.FromSeconds(1.5), time);
    private readonly Dictionary<Backend, (long At, bool MayBeWrong)> _ejections = [];
    private readonly HashSet<Backend> _inService = []; // ready once, and neither ejected nor dead since
    private (Backend Server, long At)? _lastDeath; // until that server is ready again
    private long? _lastOutlierAt;

    public TimeSpan Patience => AreClientsMoving ? 4 * _patience.Current : _patience.Current;

    public bool ExpectsPauses => _patience.Times > 1;

    public bool AreClientsMoving => IsRecent(_lastDeath?.At) || IsRecent(_lastOutlierAt);

    /// <returns>Whether the server has another state, or was ejected.</returns>
    public bool Execute(Verdict verdict, ServerObserver observer, Observation seen)
    {
        var backend = observer.Backend;
        var hasChanged = SetState(backend, verdict);
        NoteDeath(backend, verdict, seen);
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
            _inService.Remove(backend);
            pool.Forget(backend);
        }
        return hasChanged || ejects;
    }

    /// <summary>Only a server in service has clients to lose. One that crashes again, or whose host boots, has none.</summary>
    private void NoteDeath(Backend backend, Verdict verdict, Observation seen)
    {
        if (verdict.State == BackendState.Ready)
        {
            _inService.Add(backend);
            if (_lastDeath?.Server == backend)
                _lastDeath = null;
            return;
        }
        var isDead = seen.IsRestarting || verdict.Ejection == Ejection.HostIsGone;
        if (isDead && _inService.Contains(backend))
            _lastDeath = (backend, time.GetTimestamp());
        if (isDead || verdict.Ejection != Ejection.None)
            _inService.Remove(backend);
    }

    private bool IsRecent(long? timestamp) => timestamp is { } at && time.GetElapsedTime(at) < WhileClientsMove;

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
        var backend = observer.Backend;
        var reason = verdict.Reason ?? "no longer listed";
        if (backend.Connections is > 0 and var connections)
        {
            log.LogInformation("Closing {Connections} connections of {Backend}: {Reason}", connections, backend, reason);
            metrics.Evicted(backend);
        }
        else
            log.LogInformation("Ejecting {Backend}: {Reason}", backend, reason);
        // A server that only finishes starting or restarts does not prove the verdict wrong.
        _ejections[backend] = (time.GetTimestamp(), backend is { Listed: true, WasReady: true } && !seen.Last.IsShuttingDown);
        if (verdict.Ejection == Ejection.Outlier)
            _lastOutlierAt = time.GetTimestamp();
        if (verdict.Ejection != Ejection.Drained)
            observer.NoteFailure(reason);
        backend.Evict();
        if (backend.IsEjected && verdict.Ejection != Ejection.HostIsGone && seen.Ping is not null)
            observer.ReportEjection();
    }
}
