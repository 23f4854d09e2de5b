namespace Ballast.Testing;

/// <summary>A wall clock that can be set, as NTP does. The monotonic clock and the timers are those of another.</summary>
public sealed class WrongClock(TimeProvider right) : TimeProvider
{
    private long _ahead;

    /// <summary>Negative if it is behind.</summary>
    public TimeSpan Ahead
    {
        get => new(Interlocked.Read(ref _ahead));
        set => Interlocked.Exchange(ref _ahead, value.Ticks);
    }

    public override long TimestampFrequency => right.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => right.GetUtcNow() + Ahead;

    public override long GetTimestamp() => right.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        right.CreateTimer(callback, state, dueTime, period);
}
