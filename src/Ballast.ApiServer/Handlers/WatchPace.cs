namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Encrypting and sending cost more than the event itself. So a watch that has just sent gathers its next events for a moment, and all
/// such watches go on together: one timer wakes them, and those of one connection share a system call. Safe for concurrent use.
/// </summary>
internal sealed class WatchPace(TimeProvider time)
{
    /// <summary>More busy watches than this gather for longer.</summary>
    public const int Crowd = 100;

    // Both are well below what a person or a controller would notice.
    private static readonly TimeSpan Usual = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan InCrowd = TimeSpan.FromMilliseconds(35);

    private readonly Lock _gate = new();
    private Task _round = Task.CompletedTask;
    private int _waiting;
    private int _waitedBefore;

    /// <summary>Completes when a watch that last sent at <paramref name="sent"/> may send again: at once after a quiet moment.</summary>
    public Task WaitAsync(long sent, CancellationToken cancel)
    {
        var quiet = time.GetElapsedTime(sent);
        if (quiet >= InCrowd)
            return Task.CompletedTask;
        lock (_gate)
        {
            var rest = (Math.Max(_waiting, _waitedBefore) > Crowd ? InCrowd : Usual) - quiet;
            if (rest <= TimeSpan.Zero)
                return Task.CompletedTask;
            if (_round.IsCompleted)
                (_round, _waitedBefore, _waiting) = (Task.Delay(rest, time, CancellationToken.None), _waiting, 0);
            _waiting++;
            return _round.WaitAsync(cancel);
        }
    }
}
