namespace Ballast.ComponentBase.Waiting;

/// <summary>The system's clock with an offset that grows on demand. Timers go off by this clock, so a jump brings them forward.</summary>
public sealed class MovableClock : TimeProvider
{
    private readonly Lock _gate = new(); // guards _armed and the timers' fields
    private readonly HashSet<MovableTimer> _armed = [];
    private long _offset;

    public static TimeSpan MaxOffset { get; } = TimeSpan.FromDays(3653);

    public TimeSpan Offset => new(Interlocked.Read(ref _offset));

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Offset;

    public override long GetTimestamp() => (System.GetElapsedTime(0) + Offset).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new MovableTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public void Advance(TimeSpan by)
    {
        lock (_gate)
        {
            Interlocked.Add(ref _offset, by.Ticks);
            foreach (var timer in _armed)
                timer.Arm();
        }
    }

    /// <summary>A timer that its owner has forgotten would hold the whole cluster until it goes off.</summary>
    public void CancelTimers()
    {
        lock (_gate)
        {
            foreach (var timer in _armed.ToList())
                timer.Dispose();
        }
    }

    private sealed class MovableTimer : ITimer
    {
        private readonly MovableClock _clock;
        private readonly ITimer _real;
        private long _due;
        private TimeSpan _period;
        private bool _isDisposed;

        public MovableTimer(MovableClock clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _real = System.CreateTimer(Fire, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

            void Fire(object? _)
            {
                if (TryTakeTurn())
                    callback(state);
            }
        }

        private TimeSpan Remaining => new(Math.Max(0, _due - _clock.GetTimestamp()));

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_clock._gate)
            {
                _clock._armed.Remove(this);
                if (_isDisposed || dueTime == Timeout.InfiniteTimeSpan)
                    return !_isDisposed;
                _due = _clock.GetTimestamp() + dueTime.Ticks;
                _period = period;
                Arm();
                return _clock._armed.Add(this);
            }
        }

        /// <summary>Rounded up, because the system's timers count whole milliseconds.</summary>
        public void Arm() => _real.Change(TimeSpan.FromMilliseconds(Math.Ceiling(Remaining.TotalMilliseconds)), Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            lock (_clock._gate)
            {
                _isDisposed = true;
                _clock._armed.Remove(this);
                _real.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        /// <summary>The real timer may go off early, or once more after it was armed again.</summary>
        private bool TryTakeTurn()
        {
            lock (_clock._gate)
            {
                if (!_clock._armed.Contains(this))
                    return false;
                if (Remaining > TimeSpan.Zero)
                {
                    Arm();
                    return false;
                }
                return Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }
        }
    }
}
