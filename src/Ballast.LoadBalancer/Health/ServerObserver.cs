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
    private long _steadyCountedAt;

    private CheckResult _last = new(BackendState.Unknown);
    private (long At, bool IsPrompt)? _heartbeat;

    /// <summary>When the first check was sent that has had no answer of any kind.</summary>
    private long? _unansweredSince;

    /// <summary>When the first check was sent that has had no answer, or only "no etcd". A heartbeat moves it forward.</summary>
    private long? _stalledSince;

    /// <summary>When the last heartbeat or answer to a ping came.</summary>
    private long _heardAt = long.MinValue;

    private long _lostPacketAt;
    private int _streamsWithoutHeartbeat;
    private int _results;
    private bool _isCheckRequested;

    public Backend Backend => backend;

    public bool IsPrompt => backend.Health.State == BackendState.Ready && _steady.IsPrompt;

    public Observation Observe()
    {
        lock (_gate)
        {
            var tcp = probe.TcpInfoOf(backend.Address);
            var isLossless = tcp is { Retransmissions: 0 } open && open.SinceAcknowledgement <= HealthPolicy.MaxKeepAliveGap;
            if (!isLossless)
                _lostPacketAt = time.GetTimestamp();

            // Bytes on a client's connection count as a sign of life too.
            var heardAt = Math.Max(_heardAt, backend.LastHeard ?? long.MinValue);
            var isUnheardSinceCheck = _unansweredSince > heardAt;
            var mayPing = probe.SharesConnection || !isUnheardSinceCheck;

            return new Observation(_last)
            {
                Check = _check.State,
                Ping = mayPing ? _ping.State : null,
                Heartbeat = ObserveHeartbeat(),
                Tcp = tcp,
                LosslessFor = time.GetElapsedTime(_lostPacketAt),
                IsCheckRequested = _isCheckRequested,
                UnresponsiveFor = _unansweredSince is { } asked ? time.GetElapsedTime(Math.Max(asked, heardAt)) : TimeSpan.Zero,
                StalledFor = _stalledSince is { } stalled ? time.GetElapsedTime(stalled) : TimeSpan.Zero,
                IsPrompt = IsPrompt,
                IsOverloaded = _lateness.IsChronic,
                IsRestarting = backend.WasReady && _last.State == BackendState.Down && _last.IsShuttingDown,
                IsListed = backend.Listed,
                IsEjected = backend.IsEjected,
                MayHaveClients = MayHaveClients(),
                DrainingFor = backend.DrainingFor,
            };
        }
    }

    private (TimeSpan Age, bool IsGood)? ObserveHeartbeat()
    {
        if (_heartbeat is not { } last)
            return null;
        return (time.GetElapsedTime(last.At), last.IsPrompt && _steady.InARow > 0);
    }

    private bool MayHaveClients()
    {
        if (backend.Connections > 0)
            return true;
        if (backend.IsEjected)
            return false;

        // Pods connect to the listed servers directly. If one fails, they stay connected to it even after it is off the list.
        return backend.Listed || (backend.HasFailedInService && !_last.IsShuttingDown);
    }

    /// <summary>How many checks have ended, and heartbeats have come, since the last call.</summary>
    public int TakeResults() => Interlocked.Exchange(ref _results, 0);

    /// <summary>Asks for an early check. It is ignored if one is open, or the last has failed anyway.</summary>
    public void RequestCheck() =>
        Update(() =>
        {
            if (_last.HasPassed && !_check.IsOpen)
                _isCheckRequested = true;
        });

    /// <summary>The server is Down until the next check has ended.</summary>
    public void NoteFailure(string reason) => Update(() => _last = _last with { State = BackendState.Down, Reason = reason });

    public void Check()
    {
        lock (_gate)
        {
            var sentAt = _check.Open();
            _unansweredSince ??= sentAt;
            _stalledSince ??= sentAt;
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

    /// <summary>Tells the server, so that it can send away the clients that come through no balancer.</summary>
    public void ReportEjection() => _ = FailureOfAsync(stop => probe.ReportEjectionAsync(backend.Address, stop), options.Timeout);

    public void Dispose() => _stop.Cancel();

    private async Task CheckAsync()
    {
        string? reason = null;
        var failure = await FailureOfAsync(async stop => reason = await probe.ProbeAsync(backend.Address, stop), RequestTimeout);
        var isRefused = failure?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        var isTlsRefused = failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
        var result = failure switch
        {
            null => new CheckResult(reason is null ? BackendState.Ready : BackendState.NotReady, reason),
            OperationCanceledException => new CheckResult(BackendState.Down, "no answer to /readyz within a minute"),
            _ => new CheckResult(BackendState.Down, (failure.InnerException ?? failure).Message),
        };
        result = result with { IsShuttingDown = isRefused || reason == IHealthProbe.ShuttingDown };

        // A refusal is an answer too: the server is down, but it is not unresponsive.
        var isAnswered = failure is null || isRefused || isTlsRefused;
        Update(() => FinishCheck(result, isAnswered));
    }

    private void FinishCheck(CheckResult result, bool isAnswered)
    {
        var took = _check.Close(result.HasPassed);
        _last = result with { Took = took };
        if (isAnswered)
        {
            _unansweredSince = null;
            if (result.Reason != IHealthProbe.WithoutEtcd)
                _stalledSince = null;
        }

        var isInTime = took <= options.InTime;
        CountResult(isLate: !isInTime, isGood: result.HasPassed && isInTime);

        if (!result.HasPassed)
            _streamsWithoutHeartbeat = 0;
        else if (!_listening.IsOpen && _listening.State.Age >= ListenAgain.After(_streamsWithoutHeartbeat))
            _ = ListenAsync();
    }

    private void CountResult(bool isLate, bool isGood)
    {
        Interlocked.Increment(ref _results);
        _lateness.Count(isLate);

        // "Prompt" means five intervals. The six quick checks of a comparison must not make a server prompt in half a second.
        var followsGoodResult = _steady.InARow > 0 && time.GetElapsedTime(_steadyCountedAt) < options.Interval / 2;
        if (isGood && followsGoodResult)
            return;
        _steadyCountedAt = time.GetTimestamp();
        _steady.Answered(isGood);
    }

    private async Task PingAsync()
    {
        var failure = await FailureOfAsync(stop => probe.PingAsync(backend.Address, stop), RequestTimeout);
        Update(() =>
        {
            _ping.Close(isGood: failure is null);
            if (failure is null)
                _heardAt = time.GetTimestamp();
        });
    }

    private async Task ListenAsync()
    {
        _listening.Open();
        var period = options.Interval * 0.9; // A tenth of the interval is left for the network.
        await FailureOfAsync(stop => probe.ListenAsync(backend.Address, period, NoteHeartbeat, stop), Timeout.InfiniteTimeSpan);
        Update(FinishListening);
    }

    private void FinishListening()
    {
        _listening.Close(isGood: false);
        if (_heartbeat is null)
        {
            _streamsWithoutHeartbeat++;
            return;
        }
        _streamsWithoutHeartbeat = 0;
        _heartbeat = null;
        _isCheckRequested = true;
    }

    private void NoteHeartbeat(byte heartbeat)
    {
        lock (_gate)
        {
            var isPrompt = heartbeat == HeartbeatApi.Prompt;
            var cameLate = _heartbeat is { } previous && time.GetElapsedTime(previous.At) > options.Interval;

            // Heartbeats continue a streak of good results, but only a check begins one.
            CountResult(isLate: !isPrompt || cameLate, isGood: isPrompt && _steady.InARow > 0);

            _heardAt = time.GetTimestamp();
            _heartbeat = (_heardAt, isPrompt);

            // A server sends heartbeats only while it has etcd.
            if (_stalledSince is not null)
                _stalledSince = _heardAt;
        }
    }

    /// <summary>Makes a change under the lock, and then wakes the monitor.</summary>
    private void Update(Action change)
    {
        lock (_gate)
            change();
        changed();
    }

    /// <summary>Runs a request, and returns its exception. It catches all: a request that threw would stay open for ever.</summary>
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
        private readonly PromptStreak _quick = new(
            HealthPolicy.QuickAnswers,
            HealthPolicy.ComparisonInterval + HealthMonitorOptions.SlowAnswer,
            time
        );
        private long? _sentAt;

        public bool IsOpen { get; private set; }

        public RequestState State => new(_sentAt is { } sent ? time.GetElapsedTime(sent) : TimeSpan.MaxValue, IsOpen, _quick.InARow);

        public long Open()
        {
            IsOpen = true;
            _sentAt = time.GetTimestamp();
            return _sentAt.Value;
        }

        /// <returns>How long it took.</returns>
        public TimeSpan Close(bool isGood)
        {
            IsOpen = false;
            _quick.Answered(isGood && State.Age <= HealthMonitorOptions.SlowAnswer);
            return State.Age;
        }
    }
}
