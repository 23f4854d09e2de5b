using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Hosts;

/// <summary>
/// Tells a daemon that runs from one that is started over and over. One look cannot: its supervisor hides every exit within a second.
/// </summary>
/// <remarks>
/// A Node cannot tell either: it stays Ready for 50 s after its kubelet has died, and for ever if that crashes after each heartbeat.
/// Watching the process needs no help from the kubelet, so it works for an older build too.
/// </remarks>
/// <param name="daemon"><c>kubelet</c>.</param>
internal sealed class DaemonWatch(HostPaths paths, string daemon, TimeProvider time)
{
    /// <summary>By then it has read its flags and files, and opened its ports.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan LongestAbsence = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    private const int ExitsOfABrokenOne = 2;

    private long _since = time.GetTimestamp();
    private int _exits;

    /// <summary>Its process at the last look; null if there was none.</summary>
    public HostProcess? Process { get; private set; }

    /// <summary>Whether that process is past its start.</summary>
    public bool HasSettled =>
        Process?.StartedAt() is { } started && (time.GetUtcNow() - started >= Settled || time.GetElapsedTime(_since) >= Settled);

    /// <summary>Null if it runs, or may still come up.</summary>
    /// <returns><c>keeps crashing</c> or <c>is not running</c>.</returns>
    public string? Look()
    {
        // A child that has forked and not yet run its own program looks like its parent.
        var found = new HostProcesses(paths).List().Where(p => p.Component == daemon).MinBy(p => p.StartTicks);
        if (found?.Id != Process?.Id)
        {
            _exits = _exits + (Process is null ? 0 : 1);
            _since = time.GetTimestamp();
        }
        Process = found;
        return _exits >= ExitsOfABrokenOne ? "keeps crashing"
            : found is null && time.GetElapsedTime(_since) > LongestAbsence ? "is not running"
            : null;
    }

    /// <summary>Watches until it has settled, which for an old process is at once.</summary>
    /// <returns>As <see cref="Look"/>.</returns>
    public async Task<string?> SettleAsync(CancellationToken cancel)
    {
        string? failure;
        while ((failure = Look()) is null && !HasSettled)
            await Task.Delay(LookEvery, time, cancel);
        return failure;
    }

    /// <summary>Runs work that waits for the daemon, and stops it as soon as that is in vain.</summary>
    /// <exception cref="ClusterException">The daemon does not stay up; has its last error.</exception>
    public async Task<T> GuardAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var working = work(stop.Token);
        while (!await working.EndsWithinAsync(LookEvery, time))
        {
            if (Look() is not { } failure)
                continue;
            await stop.CancelAsync();
            await ((Task)working).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw await FailureAsync(failure, cancel);
        }
        return await working;
    }

    private async Task<ClusterException> FailureAsync(string failure, CancellationToken cancel)
    {
        var log = new DaemonOutput(paths, daemon);
        return new($"the {daemon} {failure}: {await log.LastErrorAsync(cancel)}")
        {
            Hint = $"correct that, and run the same command again; its log: {log.Command}",
        };
    }
}
