using System.Net;
using System.Text.Json;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.Client.LeaderElection;

/// <summary>How a term of leadership ended.</summary>
public enum LeadershipEnd
{
    /// <summary>The caller cancelled, or the work ended by itself; the lock is released if the server could be reached.</summary>
    Stopped,

    /// <summary>The lock could not be renewed in time, or someone else has it; the work has ended.</summary>
    Lost,

    /// <summary>The work was still running when another leader could start: exit the process now.</summary>
    StillActing,
}

/// <summary>client-go's leader election, on a monotonic clock. For one <see cref="RunAsync"/>.</summary>
/// <remarks>
/// With the default times, a leader that is cut off from the API goes like this:
/// <code>
///  0 s  It sends its last renewal that succeeds. Its own time counts from here.
///       A candidate sees that renewal a moment later. The candidate's time counts from there.
/// 10 s  The renew deadline. The leader's work is cancelled, and it sends no more writes.
/// 15 s  The lease duration. The work must have ended. A moment later, the candidate takes the lock.
/// </code>
/// So the leader's time is always over first, whatever the wall clocks say, and however long an answer took. A candidate need not wait if
/// there is no record, if its holder is empty, or in an <see cref="EarlyTakeover"/>.
/// <para>API clients take <see cref="Fence"/>. Any other action of the leader must check <see cref="MayAct"/> first.</para>
/// </remarks>
public sealed class LeaderElector
{
    private static readonly Gauge MasterStatus = Metrics.CreateGauge(
        "leader_election_master_status",
        "Gauge of if the reporting system is master of the relevant lease, 0 indicates backup, 1 indicates master. 'name' is the "
            + "string used to identify the lease. Please make sure to group by name.",
        "name"
    );

    private static readonly Gauge Transitions = Metrics.CreateGauge(
        "ballast_leader_transitions",
        "How often the lease has changed hands, as this process last read it.",
        ["name"],
        new() { SuppressInitialValue = true }
    );

    private readonly ILeaderLock _lock;
    private readonly LeaderElectionOptions _options;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly Gauge.Child _status;
    private readonly Gauge.Child _transitions;

    /// <summary>Completed when a server has refused a write: it knows that someone else leads.</summary>
    private readonly TaskCompletionSource _fenceRefused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The record as last read or written.</summary>
    private LeaderElectionRecord? _observed;

    /// <summary>When that record was first seen. A candidate counts from here.</summary>
    private long _observedAt;

    /// <summary>When our last successful write was sent. The leader counts from here.</summary>
    private long _renewedAt;

    private string _reportedLeader = "";
    private volatile bool _leading;
    private bool _hasLed;

    /// <param name="leaderLock">The lock to compete for.</param>
    /// <param name="options">Must have no <see cref="LeaderElectionOptions.Problem"/>.</param>
    /// <param name="name">The <c>name</c> label of the metric: the lease's name.</param>
    /// <param name="time">Its timestamps must not stand still while the process is paused.</param>
    /// <param name="random">The source of jitter.</param>
    /// <param name="logger">Logs every change of leadership.</param>
    public LeaderElector(
        ILeaderLock leaderLock,
        LeaderElectionOptions options,
        string name,
        TimeProvider time,
        Random random,
        ILogger logger
    )
    {
        if (options.Problem is { } problem)
            throw new ArgumentException(problem, nameof(options));
        _lock = leaderLock;
        _options = options;
        _time = time;
        _random = random;
        _logger = logger;
        Fence = new(leaderLock.Description, leaderLock.Identity, () => MayAct, OnFenceRefused);
        _transitions = Transitions.WithLabels(name);
        _status = MasterStatus.WithLabels(name);
        _status.Set(0);
    }

    /// <summary>Called with the identity of each new leader seen, this one included; on the election's loop, so it must be quick.</summary>
    public Action<string>? NewLeader { get; init; }

    /// <summary>Null to wait for every lease to expire, and to have others wait for this one's.</summary>
    public EarlyTakeover? EarlyTakeover { get; init; }

    /// <summary>
    /// Whether a leader that has missed its renew deadline keeps trying to renew, and then runs its work anew. It gives up once another
    /// process has led: the fence knows only the holder's name, so it would let a delayed write from the earlier term pass.
    /// </summary>
    public bool Resumes { get; init; }

    /// <summary>For the clients that the work writes with. A write that a server refuses under it ends the leadership at once.</summary>
    public WriteFence Fence { get; }

    /// <summary>True while this process leads and its renew deadline has not passed. Safe to read from any thread, at any time.</summary>
    public bool MayAct => MayActFor > TimeSpan.Zero;

    /// <summary>How long this process remains leader without another renewal; zero or less if it is not the leader. Thread-safe.</summary>
    public TimeSpan MayActFor => _leading && !HasFenceRefused ? UntilRenewDeadline : TimeSpan.Zero;

    private bool HasFenceRefused => _fenceRefused.Task.IsCompleted;

    private bool IsDeposed => HasFenceRefused || _observed!.HolderIdentity != _lock.Identity;

    private TimeSpan SinceRenewal => _time.GetElapsedTime(Volatile.Read(ref _renewedAt));

    private TimeSpan UntilRenewDeadline => _options.RenewDeadline - SinceRenewal;

    /// <summary>Until the holder's next renewal should have been seen.</summary>
    private TimeSpan UntilOverdue => _options.RetryPeriod * 1.1 - _time.GetElapsedTime(_observedAt);

    /// <summary>An answer after the renew deadline is of no use. With any shorter timeout, a slow API would cost the leadership.</summary>
    private TimeSpan RequestTimeout => _leading ? Shorter(_options.RenewDeadline, UntilRenewDeadline) : _options.RenewDeadline;

    /// <summary>
    /// Why this process should be restarted, or null: it leads and has not renewed for <paramref name="tolerance"/> beyond the lease.
    /// </summary>
    public string? Check(TimeSpan tolerance)
    {
        if (_leading && SinceRenewal > _options.LeaseDuration + tolerance)
            return $"failed election to renew leadership on lease {_lock.Description}";
        return null;
    }

    /// <summary>
    /// Waits to become the leader, then runs <paramref name="lead"/> until it ends, leadership is lost or the caller cancels.
    /// </summary>
    /// <param name="lead">
    /// The work. Its token fires when it must stop; it ends by returning or by the cancellation. What it throws is
    /// rethrown, after the release.
    /// </param>
    /// <param name="cancel">Ends the candidacy or the leadership; the lock is released.</param>
    public async Task<LeadershipEnd> RunAsync(Func<CancellationToken, Task> lead, CancellationToken cancel)
    {
        _logger.LogInformation("Attempting to acquire leader lease {Lease}...", _lock.Description);
        if (!await AcquireAsync(cancel))
            return LeadershipEnd.Stopped;
        _logger.LogInformation("Successfully acquired lease {Lease} as {Identity}", _lock.Description, _lock.Identity);
        _lock.RecordEvent("became leader");

        var (end, work) = await LeadAsync(lead, cancel);
        while (end == LeadershipEnd.Lost && Resumes && !work.IsFaulted && !IsDeposed)
        {
            if (await RegainAsync(cancel))
                (end, work) = await LeadAsync(lead, cancel);
            else if (cancel.IsCancellationRequested)
                end = LeadershipEnd.Stopped;
        }
        _lock.RecordEvent("stopped leading");

        if (end != LeadershipEnd.Stopped)
            return end;
        await ReleaseAsync();
        if (work.IsFaulted)
            await work;
        return LeadershipEnd.Stopped;
    }

    /// <summary>Runs the work for as long as the lock is held.</summary>
    private async Task<(LeadershipEnd End, Task Work)> LeadAsync(Func<CancellationToken, Task> lead, CancellationToken cancel)
    {
        _hasLed = true;
        _leading = true;
        _status.Set(1);
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var work = Task.Run(() => lead(term.Token), CancellationToken.None);

        var end = await RenewWhileWorkingAsync(work, cancel);

        // Work that stops in order may still write. After a loss, nothing more may be sent.
        if (end == LeadershipEnd.Lost)
            _leading = false;
        await term.CancelAsync();
        if (!await EndsInTimeAsync(work))
            end = LeadershipEnd.StillActing;

        _leading = false;
        _status.Set(0);
        return (end, work);
    }

    /// <summary>False if the caller cancelled, or the lock is no longer this process's.</summary>
    private async Task<bool> RegainAsync(CancellationToken cancel)
    {
        _logger.LogWarning("Stopped working until lease {Lease} is renewed", _lock.Description);
        try
        {
            while (!await TryAcquireOrRenewAsync(isOptimistic: false, cancel))
            {
                if (IsDeposed)
                {
                    _logger.LogError("Lost lease {Lease} to {Holder}", _lock.Description, _observed!.HolderIdentity);
                    return false;
                }
                await Task.Delay(_options.RetryPeriod / 4, _time, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return false;
        }
        _logger.LogInformation("Renewed lease {Lease}: working again", _lock.Description);
        return true;
    }

    private async Task<bool> AcquireAsync(CancellationToken cancel)
    {
        try
        {
            while (!await TryAcquireOrRenewAsync(isOptimistic: false, cancel))
                await NextAttemptAsync(cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return false;
        }
        return true;
    }

    /// <summary>
    /// Waits for a candidate's next attempt. The delay is jittered, but ends early when the lease expires or the record changes, so that
    /// expiry counts from the last renewal rather than from the next poll.
    /// </summary>
    private async Task NextAttemptAsync(CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var changed = _lock.WaitForChangeAsync(either.Token);
        var elapsed = Task.Delay(CandidateDelay(), _time, either.Token);
        await Task.WhenAny(changed, elapsed);

        await either.CancelAsync();
        await Quietly(Task.WhenAll(changed, elapsed));
        cancel.ThrowIfCancellationRequested();
    }

    private TimeSpan CandidateDelay()
    {
        var jitter = 1 + _random.NextDouble() * LeaderElectionOptions.JitterFactor;

        // No record has been seen yet, so the API is probably still starting, and there is no leader.
        if (_observed is null)
            return _options.RetryPeriod / 4 * jitter;

        var delay = _options.RetryPeriod * jitter;
        var untilExpiry = UntilExpiry(_observed);
        if (untilExpiry > TimeSpan.Zero)
            delay = Shorter(delay, untilExpiry);

        // For an early takeover, wake when the holder misses a renewal, and look often from then on.
        if (EarlyTakeover is not null && EarlyTakeover.HasReached(_observed))
        {
            var untilOverdue = UntilOverdue;
            delay = Shorter(delay, untilOverdue > TimeSpan.Zero ? untilOverdue : _options.OverduePause);
        }
        return delay;
    }

    /// <summary>Renews the lock until the work ends, the caller cancels, or the lock is lost.</summary>
    private async Task<LeadershipEnd> RenewWhileWorkingAsync(Task work, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var workEndedOrRefused = Task.WhenAny(work, _fenceRefused.Task);
        var stopping = workEndedOrRefused.ContinueWith(
            _ => stop.CancelAsync(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        try
        {
            while (true)
            {
                // The period counts from when the last renewal was sent. After a slow answer, the next one is due at once.
                var untilDue = _options.RetryPeriod - SinceRenewal;
                await Task.Delay(Shorter(untilDue, UntilRenewDeadline), _time, stop.Token);
                if (!await RenewBeforeDeadlineAsync(stop.Token))
                    return LeadershipEnd.Lost;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return HasFenceRefused ? LeadershipEnd.Lost : LeadershipEnd.Stopped;
        }
        finally
        {
            if (workEndedOrRefused.IsCompleted)
                await stopping; // It touches the token source that is disposed next.
        }
    }

    /// <returns>False if the renew deadline has passed, or another process has the lock.</returns>
    private async Task<bool> RenewBeforeDeadlineAsync(CancellationToken cancel)
    {
        var isOptimistic = true;
        while (!await TryAcquireOrRenewAsync(isOptimistic, cancel))
        {
            if (UntilRenewDeadline <= TimeSpan.Zero)
            {
                _logger.LogError("Failed to renew lease {Lease}: the renew deadline has passed", _lock.Description);
                return false;
            }
            if (_observed!.HolderIdentity != _lock.Identity)
            {
                _logger.LogError("Lost lease {Lease} to {Holder}", _lock.Description, _observed.HolderIdentity);
                return false;
            }
            await Task.Delay(Shorter(_options.RetryPeriod / 4, UntilRenewDeadline), _time, cancel);

            // The failed renewal may have been written after all. Writing again without a read would only conflict with it.
            isOptimistic = false;
        }
        return true;
    }

    private void OnFenceRefused(string message)
    {
        if (_fenceRefused.TrySetResult())
            _logger.LogError("Lost lease {Lease}: a write was refused: {Message}", _lock.Description, message);
    }

    /// <summary>One attempt, as in client-go: renew if we lead, acquire if the lock is free, otherwise only observe.</summary>
    /// <param name="isOptimistic">Whether to try a write without a read first, as the leader usually can.</param>
    /// <param name="cancel">Cancels the attempt.</param>
    /// <returns>True if the lock was written, and is ours.</returns>
    private async Task<bool> TryAcquireOrRenewAsync(bool isOptimistic, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        using var timeout = new CancellationTokenSource(RequestTimeout, _time);
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        try
        {
            if (isOptimistic && await TryRenewWithoutReadAsync(_observed!, attempt.Token))
                return true;

            var current = await _lock.GetAsync(attempt.Token);
            timeout.CancelAfter(RequestTimeout); // A slow read does not cut the write short.
            return await WriteIfAllowedAsync(current, attempt.Token);
        }
        catch (HttpOperationException e) when (e.Response.StatusCode == HttpStatusCode.Conflict && !cancel.IsCancellationRequested)
        {
            _logger.LogInformation("Lease {Lease} was changed by another candidate first", _lock.Description);
            return false;
        }
        catch (Exception e) when (e.IsApiFailureOrDeadline(cancel) || e is JsonException)
        {
            var message = e is OperationCanceledException ? "no answer in time" : e.ApiMessage;
            _logger.LogWarning("Error retrieving or updating lease {Lease}: {Message}", _lock.Description, message);
            return false;
        }
    }

    /// <param name="current">The record that was just read; null if there is no lock.</param>
    /// <param name="cancel">Cancels the attempt.</param>
    private async Task<bool> WriteIfAllowedAsync(LeaderElectionRecord? current, CancellationToken cancel)
    {
        // The lock was deleted while we were trying to regain it. Another process may have led in between, so assume that one has.
        // A record that is not ours makes IsDeposed true.
        if (current is null && _hasLed && !_leading)
            current = _observed! with { HolderIdentity = "" };

        if (current is null)
        {
            await WriteAsync(NewRecord(transitions: 0, acquired: null), _lock.CreateAsync, cancel);
            return true;
        }

        if (current != _observed)
            Observe(current);
        if (current.HolderIdentity == _lock.Identity)
        {
            await RenewAsync(current, cancel);
            return true;
        }

        // A process never leads again after another has: see Resumes.
        if (_hasLed)
            return false;
        if (!await IsFreeAsync(current, cancel))
            return false;
        await WriteAsync(NewRecord(current.LeaderTransitions + 1, acquired: null), _lock.UpdateAsync, cancel);
        return true;
    }

    private async Task<bool> IsFreeAsync(LeaderElectionRecord record, CancellationToken cancel)
    {
        if (record.HolderIdentity.Length == 0 || UntilExpiry(record) <= TimeSpan.Zero)
            return true;
        if (EarlyTakeover is null)
            return false;

        var isOverdue = UntilOverdue <= TimeSpan.Zero;
        if (!await EarlyTakeover.IsGoneAsync(record, isOverdue, _options, cancel))
            return false;
        _logger.LogWarning(
            "{Holder} missed a renewal and does not answer at {Endpoint}: taking over",
            record.HolderIdentity,
            record.Endpoint
        );
        return true;
    }

    /// <returns>False if the server refused the write. The caller then reads the lock.</returns>
    private async Task<bool> TryRenewWithoutReadAsync(LeaderElectionRecord ours, CancellationToken cancel)
    {
        try
        {
            await RenewAsync(ours, cancel);
            return true;
        }
        catch (HttpOperationException e)
        {
            _logger.LogInformation(
                "Failed to update lease {Lease} optimistically, falling back to slow path: {Message}",
                _lock.Description,
                e.StatusMessage
            );
            return false;
        }
    }

    private Task RenewAsync(LeaderElectionRecord ours, CancellationToken cancel) =>
        WriteAsync(NewRecord(ours.LeaderTransitions, ours.AcquireTime), _lock.UpdateAsync, cancel);

    private async Task WriteAsync(
        LeaderElectionRecord record,
        Func<LeaderElectionRecord, CancellationToken, Task> write,
        CancellationToken cancel
    )
    {
        var sentAt = _time.GetTimestamp();
        await write(record, cancel);
        Volatile.Write(ref _renewedAt, sentAt);
        Observe(record);
    }

    private void Observe(LeaderElectionRecord record)
    {
        _observed = record;
        _observedAt = _time.GetTimestamp();
        _transitions.Set(record.LeaderTransitions);
        if (record.HolderIdentity == _reportedLeader)
            return;
        _reportedLeader = record.HolderIdentity;
        if (record.HolderIdentity.Length == 0)
            return;
        if (record.HolderIdentity != _lock.Identity)
            _logger.LogInformation("New leader elected: {Identity}", record.HolderIdentity);
        NewLeader?.Invoke(record.HolderIdentity);
    }

    /// <summary>
    /// A candidate waits the longer of its own duration and the record's: a leader may have been started with a longer one.
    /// </summary>
    private TimeSpan UntilExpiry(LeaderElectionRecord record)
    {
        var stated = TimeSpan.FromSeconds(record.LeaseDurationSeconds);
        var duration = stated > _options.LeaseDuration ? stated : _options.LeaseDuration;
        return duration - _time.GetElapsedTime(_observedAt);
    }

    private LeaderElectionRecord NewRecord(int transitions, DateTimeOffset? acquired)
    {
        var now = _time.GetUtcNow();
        var seconds = (int)Math.Ceiling(_options.LeaseDuration.TotalSeconds);

        // The endpoint invites an early takeover. That is only safe if every server enforces our fence.
        var endpoint = Fence.WasIgnored ? null : EarlyTakeover?.Own;
        return new LeaderElectionRecord(_lock.Identity, seconds, acquired ?? now, now, transitions) { Endpoint = endpoint };
    }

    /// <summary>Waits for the cancelled work until the lease is over, or a little longer if it may be resumed.</summary>
    private async Task<bool> EndsInTimeAsync(Task work)
    {
        var ended = Quietly(work);
        var remaining = _options.LeaseDuration - SinceRenewal;
        // A process that was paused finds the lease over, and its work has had no moment to stop.
        if (Resumes && remaining < _options.RetryPeriod)
            remaining = _options.RetryPeriod;
        if (!ended.IsCompleted && remaining > TimeSpan.Zero)
            await ended.EndsWithinAsync(remaining, _time);
        return ended.IsCompleted;
    }

    /// <summary>Empties the record, so that a candidate need not wait. Refused by the server if it is no longer ours.</summary>
    private async Task ReleaseAsync()
    {
        if (_observed is null || _observed.HolderIdentity != _lock.Identity)
            return;
        var now = _time.GetUtcNow();
        using var limit = new CancellationTokenSource(_options.RenewDeadline / 4, _time);
        var free = new LeaderElectionRecord("", 1, now, now, _observed.LeaderTransitions);
        try
        {
            try
            {
                await _lock.UpdateAsync(free, limit.Token);
            }
            catch (HttpOperationException e) when (e.IsConflict)
            {
                // Either our own renewal with a lost response, or another leader. Only the former may be released.
                var current = await _lock.GetAsync(limit.Token);
                if (current?.HolderIdentity != _lock.Identity)
                    return;
                await _lock.UpdateAsync(free, limit.Token);
            }
            _logger.LogInformation("Released lease {Lease}", _lock.Description);
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            _logger.LogWarning("Failed to release lease {Lease}, it will expire: {Message}", _lock.Description, e.ApiMessage);
        }
    }

    /// <summary>Never negative.</summary>
    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => TimeSpan.FromTicks(Math.Max(0, Math.Min(a.Ticks, b.Ticks)));

    /// <summary>Waits for the task and ignores its outcome.</summary>
    private static Task Quietly(Task task) =>
        task.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
