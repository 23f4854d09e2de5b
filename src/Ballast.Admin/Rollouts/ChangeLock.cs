using Ballast.Client;
using Ballast.Client.LeaderElection;
using k8s.Autorest;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// The cluster-wide Lease <c>kube-system/ballast-change</c>. A command holds it while it takes a control plane or etcd member down, so that
/// only one does so at a time.
/// </summary>
/// <remarks>
/// The lock is renewed during the work and released afterwards. A local holder's liveness is checked directly. A remote holder is watched
/// until it renews, or until the lease duration has passed on our monotonic clock. A holder that cannot reach the API keeps the lock until
/// someone else takes it, which also requires the API; its work is then cancelled.
/// </remarks>
public sealed class ChangeLock
{
    public const string LeaseName = "ballast-change";

    /// <summary>Longer than an API server takes to come back if there is no other.</summary>
    internal static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    internal static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);

    private readonly ILeaderLock _lock;
    private readonly ISteps _steps;
    private readonly TimeProvider _time;
    private readonly TimeSpan _timeout;

    private readonly WriteFence _fence;
    private LeaderElectionRecord _mine = new("", 0, default, default, 0);
    private volatile string _takenBy = "";

    /// <summary>Completed when a server has refused a write: the record is looked at then, and not at the next renewal.</summary>
    private volatile TaskCompletionSource _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="leaseLock">Stores the lock.</param>
    /// <param name="steps">Notified of a wait.</param>
    /// <param name="timeout">How long to wait for a live holder. Without a wait, a held lock is an error.</param>
    internal ChangeLock(ILeaderLock leaseLock, ISteps steps, TimeProvider time, TimeSpan timeout = default)
    {
        _lock = leaseLock;
        _steps = steps;
        _time = time;
        _timeout = timeout;
        _fence = new(leaseLock.Description, leaseLock.Identity, () => _takenBy.Length == 0, _ => _refused.TrySetResult());
    }

    /// <summary>Does work that takes a part of the cluster down for a while.</summary>
    /// <param name="kubeconfig">Has administrator credentials.</param>
    /// <param name="command">What is being done: <c>ballast upgrade node</c>.</param>
    /// <param name="steps">Notified of a wait.</param>
    /// <param name="work">The work. Its clients take the fence; its token fires if the lock is lost to someone else.</param>
    /// <param name="timeout">How long to wait for someone else's change; it is not begun if that lasts longer.</param>
    /// <param name="retryFor">How long to wait for an API that does not answer.</param>
    /// <exception cref="ClusterException">Another host change is in progress. The message names the lock holder.</exception>
    public static async Task<T> HoldAsync<T>(
        string kubeconfig,
        string command,
        ISteps steps,
        TimeProvider time,
        Func<WriteFence, CancellationToken, Task<T>> work,
        CancellationToken cancel,
        TimeSpan timeout = default,
        TimeSpan retryFor = default
    )
    {
        using var api = ClientFactory.Create(kubeconfig, "ballast", retryFor: retryFor);
        return await Of(api, command, steps, time, timeout).RunAsync(work, cancel);
    }

    /// <summary>
    /// As above, for work on an etcd that may be down: if the API does not answer, nobody can hold the lock or take it, and the
    /// work is done without.
    /// </summary>
    /// <remarks>The work may replace the API's data, including the Lease. That does not cancel it, and its writes are not fenced.</remarks>
    public static async Task<T> HoldWhereAnsweredAsync<T>(
        string kubeconfig,
        string command,
        ISteps steps,
        TimeProvider time,
        Func<Task<T>> work,
        CancellationToken cancel,
        TimeSpan timeout = default
    )
    {
        // A host under repair may be missing its kubeconfig too.
        if (!File.Exists(kubeconfig))
            return await work();
        using var api = ClientFactory.Create(kubeconfig, "ballast");
        var held = Of(api, command, steps, time, timeout);
        if (!await held.AnswersAsync(cancel))
            return await work();
        return await held.RunAsync((_, _) => work(), cancel);
    }

    private static ChangeLock Of(ApiClient api, string command, ISteps steps, TimeProvider time, TimeSpan timeout) =>
        new(new LeaseLock(api, "kube-system", LeaseName, ChangeHolder.Self(command).Identity), steps, time, timeout);

    /// <summary>Waits for the lock, holds it during the work, and releases it.</summary>
    public async Task<T> RunAsync<T>(Func<WriteFence, CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        await ApiFailures.TranslateAsync(() => TakeAsync(cancel));
        using var lost = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var over = new CancellationTokenSource();
        var renewing = RenewAsync(lost, over.Token);
        try
        {
            return await work(_fence, lost.Token);
        }
        catch (OperationCanceledException) when (_takenBy.Length > 0 && !cancel.IsCancellationRequested)
        {
            throw new ClusterException($"the lock {_lock.Description} was not renewed in time, and {_takenBy} took it")
            {
                Hint = "wait until that has finished, then run the same command again to continue",
            };
        }
        finally
        {
            await over.CancelAsync();
            await renewing;
            await GiveBackAsync();
        }
    }

    private async Task<bool> AnswersAsync(CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(AnswerLimit, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            await _lock.GetAsync(both.Token);
            return true;
        }
        catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
        {
            return false;
        }
    }

    /// <returns>The previous holder.</returns>
    private async Task<string> TakeAsync(CancellationToken cancel)
    {
        LeaderElectionRecord? seen = null;
        var start = _time.GetTimestamp();
        var told = false;
        for (var seenAt = 0L; ; await Task.Delay(LookEvery, _time, cancel))
        {
            var record = await _lock.GetAsync(cancel);
            var runs = record is null ? null : ChangeHolder.Parse(record.HolderIdentity)?.Runs;
            if (
                record is null
                || record.HolderIdentity.Length == 0
                || runs == false
                || (record == seen && _time.GetElapsedTime(seenAt) >= DurationOf(record))
            )
            {
                if (await TryTakeAsync(record, cancel))
                    return record?.HolderIdentity ?? "";
                seen = null;
                continue;
            }
            if (runs == true || (seen is not null && record != seen))
            {
                if (_time.GetElapsedTime(start) < _timeout)
                {
                    seen = record;
                    seenAt = _time.GetTimestamp();
                    if (!told)
                        _steps.Warn($"{Called(record)} is changing a host: waiting for up to {_timeout.TotalSeconds:0} s");
                    told = true;
                    continue;
                }
                throw new ClusterException(
                    $"{Called(record)} is changing a host, since {record.AcquireTime.ToUniversalTime():yyyy-MM-dd HH:mm:ss}Z: two at "
                        + "once could take down two control planes"
                )
                {
                    Hint = "wait until it has finished, then try again",
                    Code = MessageCodes.Locked,
                };
            }
            if (seen is null)
            {
                seen = record;
                seenAt = _time.GetTimestamp();
                _steps.Warn(
                    $"{Called(record)} holds the lock {_lock.Description}: checking whether it is still alive, for up to "
                        + $"{DurationOf(record).TotalSeconds:0} s"
                );
            }
        }
    }

    private async Task<bool> TryTakeAsync(LeaderElectionRecord? record, CancellationToken cancel)
    {
        var now = _time.GetUtcNow();
        _mine = new(_lock.Identity, (int)Duration.TotalSeconds, now, now, (record?.LeaderTransitions ?? 0) + 1);
        try
        {
            await (record is null ? _lock.CreateAsync(_mine, cancel) : _lock.UpdateAsync(_mine, cancel));
            return true;
        }
        catch (HttpOperationException faster) when (faster.IsConflict || faster.IsAlreadyExists || faster.IsNotFound)
        {
            return false;
        }
    }

    private async Task RenewAsync(CancellationTokenSource lost, CancellationToken over)
    {
        try
        {
            while (_takenBy.Length == 0)
            {
                await Task.WhenAny(Task.Delay(RenewEvery, _time, over), _refused.Task);
                over.ThrowIfCancellationRequested();
                _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
                try
                {
                    await WriteAsync(_mine with { RenewTime = _time.GetUtcNow() }, over);
                }
                catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(over))
                {
                    // Retry at the next renewal, unless someone takes the lock first.
                }
            }
            await lost.CancelAsync();
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            // The work is over.
        }
    }

    private async Task GiveBackAsync()
    {
        if (_takenBy.Length > 0)
            return;
        using var limit = new CancellationTokenSource(AnswerLimit, _time);
        try
        {
            await WriteAsync(_mine with { HolderIdentity = "", LeaseDurationSeconds = 1, RenewTime = _time.GetUtcNow() }, limit.Token);
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure || unavailable is OperationCanceledException)
        {
            // The lease will expire.
        }
    }

    /// <summary>Overwrites the record if it is ours or free; otherwise notes who holds it.</summary>
    private async Task WriteAsync(LeaderElectionRecord record, CancellationToken cancel)
    {
        try
        {
            await _lock.UpdateAsync(record, cancel);
        }
        catch (HttpOperationException changed) when (changed.IsConflict || changed.IsNotFound)
        {
            // Our own write with a lost response, someone else's write, or a restored store.
            var there = await _lock.GetAsync(cancel);
            if (there is null)
                await _lock.CreateAsync(record, cancel);
            else if (there.HolderIdentity.Length == 0 || there.HolderIdentity == _lock.Identity)
                await _lock.UpdateAsync(record, cancel);
            else
                _takenBy = Called(there);
        }
    }

    private static TimeSpan DurationOf(LeaderElectionRecord record) => TimeSpan.FromSeconds(Math.Max(record.LeaseDurationSeconds, 1));

    private static string Called(LeaderElectionRecord record) =>
        ChangeHolder.Parse(record.HolderIdentity)?.ToString() ?? record.HolderIdentity;
}
