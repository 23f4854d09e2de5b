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
/// A candidate takes the lock when it has seen the record unchanged for the lease duration by its own monotonic clock, when the holder is
/// empty or when there is no record. The leader's time runs from just before the renewal that succeeded was sent, so it is over before any
/// candidate's is, whatever their wall clocks say and however long an answer took. Its work is cancelled at the renew deadline and has
/// until the lease duration to end. <see cref="MayAct"/> is the same clock, for guarding actions other than API requests; clients take
/// <see cref="Fence"/>.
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
    private readonly TaskCompletionSource _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private LeaderElectionRecord? _observed;
    private long _observedAt;
    private long _renewedAt;
    private string _reported = "";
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
        Fence = new(leaderLock.Description, leaderLock.Identity, () => MayAct, OnRefused);
        _transitions = Transitions.WithLabels(name);
        _status = MasterStatus.WithLabels(name);
        _status.Set(0);
    }

    /// <summary>Called with the identity of each new leader seen, this one included; on the election's loop, so it must be quick.</summary>
    public Action<string>? NewLeader { get; init; }

    /// <summary>Null to wait for every lease to expire, and to have others wait for this one's.</summary>
    public EarlyTakeover? EarlyTakeover { get; init; }

    /// <summary>
    /// Whether a leader that could not renew in time campaigns again, and runs its work anew. It does only while nobody else has led: the
    /// fence would let a late write of its earlier term pass.
    /// </summary>
    public bool Resumes { get; init; }

    /// <summary>For the clients that the work writes with. A write that a server refuses under it ends the leadership at once.</summary>
    public WriteFence Fence { get; }

    /// <summary>True while this process leads and its renew deadline has not passed. Safe to read from any thread, at any time.</summary>
    public bool MayAct => MayActFor > TimeSpan.Zero;

    /// <summary>How long this process remains leader without another renewal; zero or less if it is not the leader. Thread-safe.</summary>
    public TimeSpan MayActFor => _leading && !_refused.Task.IsCompleted ? Remaining(_options.RenewDeadline) : TimeSpan.Zero;

    /// <summary>
    /// Why this process should be restarted, or null: it leads and has not renewed for <paramref name="tolerance"/> beyond the lease.
    /// </summary>
    public string? Check(TimeSpan tolerance) =>
        _leading && Remaining(_options.LeaseDuration + tolerance) < TimeSpan.Zero
            ? $"failed election to renew leadership on lease {_lock.Description}"
            : null;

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

    private bool IsDeposed => _refused.Task.IsCompleted || _observed!.HolderIdentity != _lock.Identity;

    /// <summary>Runs the work for as long as the lock is held.</summary>
    private async Task<(LeadershipEnd End, Task Work)> LeadAsync(Func<CancellationToken, Task> lead, CancellationToken cancel)
    {
        _leading = _hasLed = true;
        _status.Set(1);
        using var term = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var work = Task.Run(() => lead(term.Token), CancellationToken.None);
        var held = await HoldAsync(work, cancel);
        _leading &= held; // on loss nothing more may be sent, whatever the work still tries
        await term.CancelAsync();
        var ended = await EndedInTimeAsync(work);
        _leading = false;
        _status.Set(0);
        return (
            !ended ? LeadershipEnd.StillActing
            : held ? LeadershipEnd.Stopped
            : LeadershipEnd.Lost,
            work
        );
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
        // No record seen yet means that the API is still starting and there is no leader: retry soon.
        var rhythm =
            (_observed is null ? _options.RetryPeriod / 4 : _options.RetryPeriod)
            * (1 + _random.NextDouble() * LeaderElectionOptions.JitterFactor);
        var pause = _observed is { } record && UntilExpiry(record) is { Ticks: > 0 } left ? Least(rhythm, left) : rhythm;
        if (_observed is { } held && EarlyTakeover?.CanJudge(held) == true)
            pause = Least(pause, UntilOverdue > TimeSpan.Zero ? UntilOverdue : _options.OverduePause);
        var period = Task.Delay(pause, _time, either.Token);
        await Task.WhenAny(changed, period);
        await either.CancelAsync();
        await Quietly(Task.WhenAll(changed, period));
        cancel.ThrowIfCancellationRequested();
    }

    /// <returns>
    /// False if the lock was not renewed by the deadline or is another's; true if the work ended or the caller cancelled.
    /// </returns>
    private async Task<bool> HoldAsync(Task work, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var over = Task.WhenAny(work, _refused.Task);
        var stopped = over.ContinueWith(
            _ => stop.CancelAsync(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        try
        {
            while (true)
            {
                // From the sending of the last renewal, as the deadline is: after a slow answer the next is due at once.
                await Task.Delay(Least(Remaining(_options.RetryPeriod), Remaining(_options.RenewDeadline)), _time, stop.Token);
                // A renewal without an answer may have been written, and a second one would then only conflict with it.
                for (var isFirst = true; !await TryAcquireOrRenewAsync(isOptimistic: isFirst, stop.Token); isFirst = false)
                {
                    if (Remaining(_options.RenewDeadline) <= TimeSpan.Zero)
                    {
                        _logger.LogError("Failed to renew lease {Lease}: the renew deadline has passed", _lock.Description);
                        return false;
                    }
                    if (_observed!.HolderIdentity != _lock.Identity)
                    {
                        _logger.LogError("Lost lease {Lease} to {Holder}", _lock.Description, _observed.HolderIdentity);
                        return false;
                    }
                    await Task.Delay(Least(_options.RetryPeriod / 4, Remaining(_options.RenewDeadline)), _time, stop.Token);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return !_refused.Task.IsCompleted;
        }
        finally
        {
            if (over.IsCompleted)
                await stopped; // it touches the token source that is disposed next
        }
    }

    private void OnRefused(string message)
    {
        if (_refused.TrySetResult())
            _logger.LogError("Lost lease {Lease}: a write was refused: {Message}", _lock.Description, message);
    }

    /// <summary>
    /// As in client-go: renew if we lead, acquire if the lock is free, otherwise only observe.
    /// </summary>
    private async Task<bool> TryAcquireOrRenewAsync(bool isOptimistic, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource(RequestTimeout, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            if (isOptimistic && await TryRenewFastAsync(_observed!, both.Token))
                return true;
            var current = await _lock.GetAsync(both.Token);
            limit.CancelAfter(RequestTimeout); // a slow read does not cut the write short
            // A lock that was deleted while this process was away does not tell whether another has led.
            if (current is null && _hasLed && !_leading)
                current = _observed! with { HolderIdentity = "" };
            if (current is null)
                return await WriteAsync(NewRecord(transitions: 0, acquired: null), _lock.CreateAsync, both.Token);
            if (current != _observed)
                Observe(current);
            var ours = current.HolderIdentity == _lock.Identity;
            if (!ours && _hasLed)
                return false; // taken by another meanwhile: our term is over, whoever leads now
            if (!ours && !await IsFreeAsync(current, both.Token))
                return false;
            return await WriteAsync(
                ours ? NewRecord(current.LeaderTransitions, current.AcquireTime) : NewRecord(current.LeaderTransitions + 1, acquired: null),
                _lock.UpdateAsync,
                both.Token
            );
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested
                && e
                    is HttpOperationException
                        or HttpRequestException
                        or IOException
                        or OperationCanceledException
                        or System.Text.Json.JsonException
            )
        {
            if (e is HttpOperationException { Response.StatusCode: System.Net.HttpStatusCode.Conflict })
                _logger.LogInformation("Lease {Lease} was changed by another candidate first", _lock.Description);
            else
                _logger.LogWarning(
                    "Error retrieving or updating lease {Lease}: {Message}",
                    _lock.Description,
                    e is OperationCanceledException ? "no answer in time" : e.ApiMessage
                );
            return false;
        }
    }

    private async Task<bool> IsFreeAsync(LeaderElectionRecord record, CancellationToken cancel)
    {
        if (record.HolderIdentity.Length == 0 || UntilExpiry(record) <= TimeSpan.Zero)
            return true;
        if (EarlyTakeover is null || !await EarlyTakeover.IsGoneAsync(record, UntilOverdue <= TimeSpan.Zero, _options, cancel))
            return false;
        _logger.LogWarning(
            "{Holder} missed a renewal and does not answer at {Endpoint}: taking over",
            record.HolderIdentity,
            record.Endpoint
        );
        return true;
    }

    /// <summary>A later answer would be of no use. A shorter timeout would make a slow API a dead one.</summary>
    private TimeSpan RequestTimeout => _leading ? Least(_options.RenewDeadline, Remaining(_options.RenewDeadline)) : _options.RenewDeadline;

    /// <summary>Until the holder's next renewal should have been seen.</summary>
    private TimeSpan UntilOverdue => _options.RetryPeriod * 1.1 - _time.GetElapsedTime(_observedAt);

    /// <summary>Writes without reading first, as the leader usually may; if that is rejected, falls back to the slow path.</summary>
    private async Task<bool> TryRenewFastAsync(LeaderElectionRecord mine, CancellationToken cancel)
    {
        try
        {
            return await WriteAsync(NewRecord(mine.LeaderTransitions, mine.AcquireTime), _lock.UpdateAsync, cancel);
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

    private async Task<bool> WriteAsync(
        LeaderElectionRecord record,
        Func<LeaderElectionRecord, CancellationToken, Task> write,
        CancellationToken cancel
    )
    {
        var before = _time.GetTimestamp();
        await write(record, cancel);
        Volatile.Write(ref _renewedAt, before);
        Observe(record);
        return true;
    }

    private void Observe(LeaderElectionRecord record)
    {
        _observed = record;
        _observedAt = _time.GetTimestamp();
        _transitions.Set(record.LeaderTransitions);
        if (record.HolderIdentity == _reported)
            return;
        _reported = record.HolderIdentity;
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
        return (stated > _options.LeaseDuration ? stated : _options.LeaseDuration) - _time.GetElapsedTime(_observedAt);
    }

    private LeaderElectionRecord NewRecord(int transitions, DateTimeOffset? acquired)
    {
        var now = _time.GetUtcNow();
        return new(_lock.Identity, (int)Math.Ceiling(_options.LeaseDuration.TotalSeconds), acquired ?? now, now, transitions)
        {
            Endpoint = Fence.WasIgnored ? null : EarlyTakeover?.Own,
        };
    }

    private async Task<bool> EndedInTimeAsync(Task work)
    {
        var ended = Quietly(work);
        var remaining = Remaining(_options.LeaseDuration);
        // A process that was paused finds the lease over, and its work has had no moment to stop.
        if (Resumes && remaining < _options.RetryPeriod)
            remaining = _options.RetryPeriod;
        if (!ended.IsCompleted && remaining > TimeSpan.Zero)
            await Task.WhenAny(ended, Task.Delay(remaining, _time));
        return ended.IsCompleted;
    }

    /// <summary>Empties the record, so that a candidate need not wait. Refused by the server if it is no longer ours.</summary>
    private async Task ReleaseAsync()
    {
        if (_observed is not { } mine || mine.HolderIdentity != _lock.Identity)
            return;
        var now = _time.GetUtcNow();
        using var limit = new CancellationTokenSource(_options.RenewDeadline / 4, _time);
        var free = new LeaderElectionRecord("", 1, now, now, mine.LeaderTransitions);
        try
        {
            try
            {
                await _lock.UpdateAsync(free, limit.Token);
            }
            catch (HttpOperationException e) when (e.IsConflict)
            {
                // Either our own renewal with a lost response, or another leader. Only the former may be released.
                if ((await _lock.GetAsync(limit.Token))?.HolderIdentity != _lock.Identity)
                    return;
                await _lock.UpdateAsync(free, limit.Token);
            }
            _logger.LogInformation("Released lease {Lease}", _lock.Description);
        }
        catch (Exception e) when (e is HttpOperationException or HttpRequestException or IOException or OperationCanceledException)
        {
            _logger.LogWarning("Failed to release lease {Lease}, it will expire: {Message}", _lock.Description, e.ApiMessage);
        }
    }

    private TimeSpan Remaining(TimeSpan limit) => limit - _time.GetElapsedTime(Volatile.Read(ref _renewedAt));

    private static TimeSpan Least(TimeSpan a, TimeSpan b) => TimeSpan.FromTicks(Math.Max(0, Math.Min(a.Ticks, b.Ticks)));

    /// <summary>Waits for the task and ignores its outcome.</summary>
    private static Task Quietly(Task task) =>
        task.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
