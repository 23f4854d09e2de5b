using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Waiting;
using Ballast.LoadBalancer.Backends;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Health;

/// <summary>Asks one server when it is told to, listens to its heartbeats, and notes what happens. Safe for concurrent use.</summary>
/// <param name="changed">Called when there is news that may change a verdict.</param>
internal sealed class ServerObserver(
    Backend backend,
    IHealthProbe probe,
    HealthMonitorOptions options,
    Action changed,
    TimeProvider time,
    ILogger log
) : IDisposable
{
    /// <summary>An API server's own limit. A request that is given up sooner costs a busy server another.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A server that sends no heartbeats may only have been starting, and an older one may be replaced.</summary>
    private static readonly Backoff ListenAgain = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new(); // Guards all below.
    private readonly Request _check = new(time);
    private readonly Request _ping = new(time);
    private readonly Request _listening = new(time);
    private readonly Lateness _lateness = new();

    // While etcd is slow, checks pass and fail by chance. Five in a row do not.
    private readonly PromptStreak _steady = new(5, 2 * options.Interval, time);
    private CheckResult _last = new(BackendState.Unknown);
    private (long At, bool IsPrompt)? _heartbeat;
    private long? _unansweredSince;
    private long? _stalledSince;
    private long _heardAt = long.MinValue;
    private long _countedAt;
    private long _lostPacketAt;
    private int _listensInVain;
    private int _results;
    private bool _isCheckRequested;

    public Backend Backend => backend;

    public bool IsPrompt => backend.Health.State == BackendState.Ready && _steady.IsPrompt;

    public Observation Observe()
    {
        lock (_gate)
        {
            var heard = Math.Max(_heardAt, backend.LastHeard ?? long.MinValue);
            var tcp = probe.TcpInfoOf(backend.Address);
            if (tcp is not { Retransmissions: 0 } open || open.SinceAcknowledgement > HealthPolicy.LongestQuiet)
                _lostPacketAt = time.GetTimestamp();
            return new(_last)
            {
                Check = _check.Question,
                Ping = probe.SharesConnection || !(_unansweredSince > heard) ? _ping.Question : null,
                Heartbeat = _heartbeat is var (at, isPrompt) ? (time.GetElapsedTime(at), isPrompt && _steady.InARow > 0) : null,
                Tcp = tcp,
                LosslessFor = time.GetElapsedTime(_lostPacketAt),
                IsCheckRequested = _isCheckRequested,
                SilentFor = _unansweredSince is { } asked ? time.GetElapsedTime(Math.Max(asked, heard)) : default,
                StalledFor = _stalledSince is { } stalled ? time.GetElapsedTime(stalled) : default,
                IsPrompt = IsPrompt,
                IsOverloaded = _lateness.IsChronic,
                IsRestarting = backend.WasReady && _last is { State: BackendState.Down, IsShuttingDown: true },
                IsListed = backend.Listed,
                IsEjected = backend.IsEjected,
                MayHaveClients =
                    backend.Connections > 0
                    || (!backend.IsEjected && (backend.Listed || (backend.HasFailedInService && !_last.IsShuttingDown))),
                DrainingFor = backend.DrainingFor,
            };
        }
    }

    /// <summary>How many checks have ended, and heartbeats have come, since the last call.</summary>
    public int TakeResults() => Interlocked.Exchange(ref _results, 0);

    /// <summary>Nothing comes of it for a server that is known to be in trouble.</summary>
    public void RequestCheck() => Note(() => _isCheckRequested |= _last.HasPassed && !_check.IsOpen);

    /// <summary>It counts until the next check has ended.</summary>
    public void NoteFailure(string reason) => Note(() => _last = _last with { State = BackendState.Down, Reason = reason });

    public void Check()
    {
        lock (_gate)
        {
            var sent = _check.Open();
            _unansweredSince = _unansweredSince ?? sent;
            _stalledSince = _stalledSince ?? sent;
            _isCheckRequested = false;
        }
        _ = CheckAsync();
    }

    public void Ping()
    {
        lock (_gate)
            _ping.Open();
        _ = PingAsync();
    }

    /// <summary>For the sake of its clients that come through no balancer. The other balancers tell it too.</summary>
    public void ReportEjection() => _ = FailureOfAsync(stop => probe.ReportEjectionAsync(backend.Address, stop), options.Timeout);

    public void Dispose() => _stop.Cancel();

    private async Task CheckAsync()
    {
        string? reason = null;
        var failure = await FailureOfAsync(async stop => reason = await probe.ProbeAsync(backend.Address, stop), RequestTimeout);
        var isRefused = failure?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        var result = failure switch
        {
            null => new CheckResult(reason is null ? BackendState.Ready : BackendState.NotReady, reason),
            OperationCanceledException => new(BackendState.Down, "no answer to /readyz within a minute"),
            _ => new(BackendState.Down, (failure.InnerException ?? failure).Message),
        };
        var isAnswered = isRefused || failure is null or HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
        Note(() => Conclude(result with { IsShuttingDown = isRefused || reason == IHealthProbe.ShuttingDown }, isAnswered));
    }

    private void Conclude(CheckResult result, bool isAnswered)
    {
        _last = result with { Took = _check.Close(result.HasPassed) };
        _unansweredSince = isAnswered ? null : _unansweredSince;
        _stalledSince = !isAnswered || result.Reason == IHealthProbe.WithoutEtcd ? _stalledSince : null;
        var isInTime = _last.Took <= options.InTime;
        Count(isLate: !isInTime, isGood: result.HasPassed && isInTime);
        if (!result.HasPassed)
            _listensInVain = 0;
        else if (!_listening.IsOpen && _listening.Question.Age >= ListenAgain.After(_listensInVain))
            _ = ListenAsync();
    }

    /// <summary>The quick answers of a comparison count as one.</summary>
    private void Count(bool isLate, bool isGood)
    {
        Interlocked.Increment(ref _results);
        _lateness.Count(isLate);
        if (isGood && _steady.InARow > 0 && time.GetElapsedTime(_countedAt) < options.Interval / 2)
            return;
        _countedAt = time.GetTimestamp();
        _steady.Answered(isGood);
    }

    private async Task PingAsync()
    {
        var isAnswered = await FailureOfAsync(stop => probe.PingAsync(backend.Address, stop), RequestTimeout) is null;
        Note(() =>
        {
            _ping.Close(isAnswered);
            _heardAt = isAnswered ? time.GetTimestamp() : _heardAt;
        });
    }

    private async Task ListenAsync()
    {
        _listening.Open();
        // A tenth of the interval is left for a heartbeat's way.
        await FailureOfAsync(
            stop => probe.ListenAsync(backend.Address, options.Interval * 0.9, NoteHeartbeat, stop),
            Timeout.InfiniteTimeSpan
        );
        Note(() =>
        {
            _listening.Close(isGood: false);
            _isCheckRequested |= _heartbeat is not null;
            _listensInVain = _heartbeat is null ? _listensInVain + 1 : 0;
            _heartbeat = null;
        });
    }

    private void NoteHeartbeat(byte heartbeat)
    {
        lock (_gate)
        {
            var isLate = heartbeat != HeartbeatApi.Prompt || (_heartbeat is var (last, _) && time.GetElapsedTime(last) > options.Interval);
            Count(isLate, isGood: heartbeat == HeartbeatApi.Prompt && _steady.InARow > 0);
            _heartbeat = (_heardAt = time.GetTimestamp(), heartbeat == HeartbeatApi.Prompt);
            _stalledSince = _stalledSince is null ? null : _heardAt;
        }
    }

    private void Note(Action change)
    {
        lock (_gate)
            change();
        changed();
    }

    /// <summary>Of any kind: a request that threw would stay open for ever.</summary>
    private async Task<Exception?> FailureOfAsync(Func<CancellationToken, Task> request, TimeSpan timeout)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // Out of the caller's lock.
        using var deadline = new CancellationTokenSource(timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, deadline.Token);
        try
        {
            await request(both.Token);
            return null;
        }
        catch (Exception failure)
        {
            log.LogDebug("A request to {Backend} has failed: {Reason}", backend, failure.Message);
            return failure;
        }
    }

    private sealed class Request(TimeProvider time)
    {
        private readonly PromptStreak _quick = new(HealthPolicy.QuickAnswers, HealthPolicy.Pace + HealthMonitorOptions.SlowAnswer, time);
        private long? _sentAt;

        public bool IsOpen { get; private set; }

        public Question Question => new(_sentAt is { } sent ? time.GetElapsedTime(sent) : TimeSpan.MaxValue, IsOpen, _quick.InARow);

        public long Open()
        {
            IsOpen = true;
            return (_sentAt = time.GetTimestamp()).Value;
        }

        /// <returns>How long it took.</returns>
        public TimeSpan Close(bool isGood)
        {
            IsOpen = false;
            _quick.Answered(isGood && Question.Age <= HealthMonitorOptions.SlowAnswer);
            return Question.Age;
        }
    }
}
