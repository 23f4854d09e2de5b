using System.Collections.Concurrent;
using System.Threading.Channels;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Status;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Health;

/// <summary>
/// One loop for the health of all servers: each <see cref="ServerObserver"/> gives an <see cref="Observation"/>,
/// <see cref="HealthPolicy"/> makes verdicts of them, and <see cref="VerdictExecutor"/> carries those out.
/// </summary>
internal sealed class HealthMonitor(
    BackendPool pool,
    IHealthProbe probe,
    HealthMonitorOptions options,
    LoadBalancerMetrics metrics,
    TimeProvider time,
    ILogger<HealthMonitor> log
)
{
    // A timer that fired a moment early would cost another pass.
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<Backend, ServerObserver> _observers = new();
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(1);
    private readonly VerdictExecutor _executor = new(pool, options, metrics, time, log);

    /// <summary>A server has another state, or was ejected.</summary>
    public event Action? Changed;

    public ReconnectingClients Clients { get; } = new(time);

    public async Task RunAsync(CancellationToken cancel)
    {
        using var timer = time.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        await using var stopping = cancel.Register(Wake);
        pool.Added += Wake;
        while (!cancel.IsCancellationRequested)
        {
            var untilNextPass = JudgeAll();
            timer.Change(untilNextPass + TimerResolution, Timeout.InfiniteTimeSpan);
            await _news.Reader.ReadAsync(CancellationToken.None);
        }
        pool.Added -= Wake;
        ObserveOnly([]);
    }

    /// <inheritdoc cref="Observation.IsPrompt"/>
    public bool IsPrompt(Backend backend) => _observers.GetValueOrDefault(backend)?.IsPrompt == true;

    /// <summary>A connection to it failed: it is out, whatever the last check said.</summary>
    public void ReportFailure(Backend backend, string reason)
    {
        Clients.NoteRefusal();
        RequestCheck(backend);
        _observers.GetValueOrDefault(backend)?.NoteFailure(reason);
    }

    /// <summary>Asks for a check ahead of its turn.</summary>
    public void RequestCheck(Backend backend) => _observers.GetValueOrDefault(backend)?.RequestCheck();

    /// <summary>A client has sent it bytes. If nothing comes back on any connection, it is checked ahead of its turn.</summary>
    public void ExpectAnswer(Backend backend)
    {
        if (backend.Asked(time.GetTimestamp()))
            _ = CheckIfUnansweredAsync(backend);
    }

    /// <returns>How long the next pass can wait, unless there is news.</returns>
    private TimeSpan JudgeAll()
    {
        var observers = ObserveOnly(pool.Backends);
        var snapshot = observers.ConvertAll(observer => observer.Observe());
        var defersChecks = Clients.ShouldDeferChecks(HealthPolicy.AreAllRestarting(snapshot));

        var wait = options.Interval;
        var hasChanged = false;
        foreach (var (observer, seen) in observers.Zip(snapshot))
        {
            // A policy for each server, because the ejection of one changes the timeouts for the next.
            var policy = new HealthPolicy(snapshot, options, _executor.OutlierTimeout, _executor.ExpectsPauses)
            {
                DefersChecks = defersChecks,
                AreClientsMoving = _executor.AreClientsMoving,
            };
            var verdict = policy.Judge(seen);
            hasChanged |= _executor.Execute(verdict, observer, seen);

            var needed = UntilNextVerdict(verdict, seen);
            if (needed < wait)
                wait = needed;
        }
        if (hasChanged)
            Changed?.Invoke();
        return wait;
    }

    private TimeSpan UntilNextVerdict(Verdict verdict, Observation seen)
    {
        var awaitsAnswer = verdict.CheckIn is null || verdict.CheckIn <= TimeSpan.Zero;
        var untilCheck = awaitsAnswer ? options.Interval : verdict.CheckIn!.Value;

        // While an answer or a heartbeat is outstanding, time alone can change the verdict.
        var isInTrouble = seen.StalledFor > TimeSpan.Zero || seen.UnresponsiveFor > TimeSpan.Zero || seen.IsOverloaded;
        if (seen.MayHaveClients && (awaitsAnswer || isInTrouble) && HealthPolicy.ComparisonInterval < untilCheck)
            return HealthPolicy.ComparisonInterval;
        return untilCheck;
    }

    /// <summary>Gives each of these servers an observer, and ends all other observers.</summary>
    private List<ServerObserver> ObserveOnly(IReadOnlyList<Backend> backends)
    {
        foreach (var known in _observers)
        {
            if (!backends.Contains(known.Key) && _observers.TryRemove(known))
                known.Value.Dispose();
        }
        return [.. backends.Select(backend => _observers.GetOrAdd(backend, NewObserver))];
    }

    private ServerObserver NewObserver(Backend backend) => new(backend, probe, options, Wake, time, log);

    private void Wake() => _news.Writer.TryWrite(true);

    private async Task CheckIfUnansweredAsync(Backend backend)
    {
        while (backend.UnansweredSince is { } asked)
        {
            var left = HealthMonitorOptions.SlowAnswer - time.GetElapsedTime(asked);
            if (left <= TimeSpan.Zero)
            {
                RequestCheck(backend);
                break;
            }
            await Task.Delay(left + TimerResolution, time);
        }
        backend.StopAwaiting();
    }
}
