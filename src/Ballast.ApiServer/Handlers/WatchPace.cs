namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Encrypting and sending cost more than the event itself. So on a busy server, a watch that has just sent gathers its next events for a
/// moment, and all such watches go on together: one timer wakes them, and those of one connection share a system call. Safe for
/// concurrent use.
/// </summary>
/// <remarks>
/// A server that is not busy holds nothing back, because clients can tell. If a namespace's event waits and that of a new object in it
/// does not, a controller sees the object first.
/// </remarks>
internal sealed class WatchPace(TimeProvider time)
{
    /// <summary>More busy watches than this gather for longer.</summary>
    public const int Crowd = 100;

    /// <summary>A server is busy from this many events in a <see cref="Window"/> on: 3,000 in a second.</summary>
    public const int BusyEvents = 300;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);

    // Both are well below what a person or a controller would notice.
    private static readonly TimeSpan Usual = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan InCrowd = TimeSpan.FromMilliseconds(35);

    private readonly Lock _gate = new();
    private Task _round = Task.CompletedTask;
    private int _waiting;
    private int _waitedBefore;
    private long _windowStart = time.GetTimestamp();
    private int _events;
    private long _busyUntil;

    /// <summary>Counts the events that a watch has just sent.</summary>
    public void Sent(int events, long now)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_windowStart, now) > Window)
            {
                _windowStart = now;
                _events = 0;
            }
            _events += events;
            // To the end of the next window, which decides anew.
            if (_events >= BusyEvents)
                _busyUntil = _windowStart + (long)(2 * Window.TotalSeconds * time.TimestampFrequency);
        }
    }

    /// <summary>Completes when a watch that last sent at <paramref name="sent"/> may send again: at once after a quiet moment.</summary>
    public Task WaitAsync(long sent, CancellationToken cancel)
    {
        var quiet = time.GetElapsedTime(sent);
        if (quiet >= InCrowd)
            return Task.CompletedTask;
        lock (_gate)
        {
            var rest = (Math.Max(_waiting, _waitedBefore) > Crowd ? InCrowd : Usual) - quiet;
            if (rest <= TimeSpan.Zero || time.GetTimestamp() >= _busyUntil)
                return Task.CompletedTask;
            if (_round.IsCompleted)
            {
                _round = Task.Delay(rest, time, CancellationToken.None);
                _waitedBefore = _waiting;
                _waiting = 0;
            }
            _waiting++;
            return _round.WaitAsync(cancel);
        }
    }
}
