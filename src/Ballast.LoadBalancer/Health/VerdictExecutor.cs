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
    private readonly AdaptiveTimeout _outlierTimeout = new(TimeSpan.FromSeconds(1.5), time);
    private readonly Dictionary<Backend, (long At, bool MayBeWrong)> _ejections = [];

    /// <summary>The servers that have been ready, and have neither died nor been ejected since.</summary>
    private readonly HashSet<Backend> _inService = [];

    /// <summary>Kept until that server is ready again.</summary>
    private (Backend Server, long At)? _lastDeath;

    private long? _lastOutlierAt;

    public TimeSpan OutlierTimeout => AreClientsMoving ? 4 * _outlierTimeout.Current : _outlierTimeout.Current;

    public bool ExpectsPauses => _outlierTimeout.Times > 1;

    public bool AreClientsMoving => IsRecent(_lastDeath?.At) || IsRecent(_lastOutlierAt);

    /// <returns>Whether the server has another state, or was ejected.</returns>
    public bool Execute(Verdict verdict, ServerObserver observer, Observation seen)
    {
        var backend = observer.Backend;
        var hasChanged = SetState(backend, verdict);
        NoteDeath(backend, verdict, seen);
        metrics.Checked(backend, observer.TakeResults());

        // The connections take a moment to close, and meanwhile the verdict stays the same. That is no second ejection.
        var ejects = verdict.Ejection != Ejection.None && !WasEjectedWithin(options.Interval, backend);
        if (ejects)
            Eject(observer, verdict, seen);
        if (verdict.CheckIn <= TimeSpan.Zero)
            observer.Check();
        if (verdict.Pings)
            observer.Ping();

        // An ejected server stays in the pool for a while, because kube-proxy reads there whose connections it has to move.
        var isNewlyEjected = backend.IsEjected && WasEjectedWithin(options.DrainTimeout, backend);
        if (!backend.Listed && !seen.MayHaveClients && !isNewlyEjected)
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
            _outlierTimeout.CameBack(last.At);
        return true;
    }

    private void Eject(ServerObserver observer, Verdict verdict, Observation seen)
    {
        var backend = observer.Backend;
        var reason = verdict.Reason ?? "no longer listed";
        var connections = backend.Connections;
        if (connections > 0)
        {
            log.LogInformation("Closing {Connections} connections of {Backend}: {Reason}", connections, backend, reason);
            metrics.Evicted(backend);
        }
        else
        {
            log.LogInformation("Ejecting {Backend}: {Reason}", backend, reason);
        }

        // If it is ready again at once, it was only slow, and the ejection was wrong. Not so if it was starting or restarting.
        var mayBeWrong = backend.Listed && backend.WasReady && !seen.Last.IsShuttingDown;
        _ejections[backend] = (time.GetTimestamp(), mayBeWrong);
        if (verdict.Ejection == Ejection.Outlier)
            _lastOutlierAt = time.GetTimestamp();
        if (verdict.Ejection != Ejection.Drained)
            observer.NoteFailure(reason);
        backend.Evict();
        if (backend.IsEjected && verdict.Ejection != Ejection.HostIsGone && seen.Ping is not null)
            observer.ReportEjection();
    }
}
