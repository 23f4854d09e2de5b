using Ballast.ComponentBase.Metrics;
using Ballast.ComponentBase.Sharing;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Client.Queues;

/// <summary>
/// A controller's work queue. An item is in it at most once; an item that is added while a worker has it is requeued after that worker's
/// <see cref="Done"/>, so no two workers ever hold the same item. Thread-safe.
/// </summary>
public sealed class RateLimitingQueue<T> : IDisposable
    where T : notnull
{
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(60));

    /// <summary>Timers refuse more than 49 days, and objects may ask for decades: a timer that fires early is set again.</summary>
    private const double LongestTimerMilliseconds = 24 * 60 * 60 * 1000;

    /// <summary>A century. Timestamps in nanoseconds overflow after three.</summary>
    private const double LongestDelaySeconds = 100.0 * 365 * 24 * 60 * 60;

    private readonly TimeProvider _time;
    private readonly QueueMetrics _metrics;
    private readonly Lock _lock = new(); // guards everything below
    private readonly FairQueue<T> _ready;
    private readonly HashSet<T> _dirty = [];
    private readonly Dictionary<T, long> _processing = [];
    private readonly Dictionary<T, long> _added = [];
    private readonly Dictionary<T, int> _failures = [];
    private readonly PriorityQueue<T, long> _later = new();
    private readonly Dictionary<T, long> _due = [];
    private readonly Queue<TaskCompletionSource> _waiting = [];
    private readonly ITimer _timer;
    private long _timerDue = long.MaxValue;
    private bool _shutDown;

    /// <param name="name">The <c>name</c> label of the workqueue metrics.</param>
    /// <param name="time">The clock that delays run on.</param>
    /// <param name="share">Groups items for fair queuing. Without it the queue is FIFO.</param>
    public RateLimitingQueue(string name, TimeProvider time, FairShare<T>? share = null)
    {
        _time = time;
        _ready = new(share);
        _metrics = new QueueMetrics(name, Measure);
        _timer = time.CreateTimer(
            static queue => ((RateLimitingQueue<T>)queue!).OnTimer(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public int Length
    {
        get
        {
            lock (_lock)
                return _ready.Count;
        }
    }

    /// <summary>Marks the item as needing work.</summary>
    public void Add(T item)
    {
        lock (_lock)
            AddLocked(item);
    }

    /// <summary>Adds the item once <paramref name="delay"/> has passed. Of several delays for one item the earliest counts.</summary>
    public void AddAfter(T item, TimeSpan delay)
    {
        lock (_lock)
        {
            if (delay <= TimeSpan.Zero)
            {
                AddLocked(item);
                return;
            }
            if (_shutDown)
                return;
            var due = _time.GetTimestamp() + (long)(Math.Min(delay.TotalSeconds, LongestDelaySeconds) * _time.TimestampFrequency);
            if (_due.TryGetValue(item, out var known) && known <= due)
                return;
            _due[item] = due;
            _later.Enqueue(item, due);
            CompactLocked();
            ArmLocked();
        }
    }

    /// <summary>For the key of a deleted object, which would otherwise be kept until a deadline that may be years away.</summary>
    public void CancelDelay(T item)
    {
        lock (_lock)
        {
            if (_due.Remove(item))
                CompactLocked();
        }
    }

    /// <summary>Adds the item after a delay that doubles with each call until <see cref="Forget"/>.</summary>
    public void AddRateLimited(T item)
    {
        TimeSpan delay;
        lock (_lock)
        {
            var failures = _failures.GetValueOrDefault(item);
            _failures[item] = failures + 1;
            delay = Retries.After(failures + 1L);
        }
        _metrics.Retried();
        AddAfter(item, delay);
    }

    /// <summary>The item succeeded, or is given up: its next retry starts at the shortest delay again.</summary>
    public void Forget(T item)
    {
        lock (_lock)
            _failures.Remove(item);
    }

    /// <summary>How many times in a row the item was added rate limited.</summary>
    public int NumRequeues(T item)
    {
        lock (_lock)
            return _failures.GetValueOrDefault(item);
    }

    /// <summary>Waits for an item and takes it; not found once the queue is shut down and empty.</summary>
    public async ValueTask<(bool Found, T Item)> GetAsync(CancellationToken cancel)
    {
        while (true)
        {
            TaskCompletionSource waiter;
            lock (_lock)
            {
                if (_ready.TryTake(out var item))
                {
                    _dirty.Remove(item);
                    var now = _time.GetTimestamp();
                    _processing[item] = now;
                    _added.Remove(item, out var since);
                    _metrics.Started(_time.GetElapsedTime(since, now));
                    return (true, item);
                }
                if (_shutDown)
                    return (false, default!);
                waiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Enqueue(waiter);
            }
            using (cancel.UnsafeRegister(static w => ((TaskCompletionSource)w!).TrySetCanceled(), waiter))
                await waiter.Task;
        }
    }

    /// <summary>Marks the item as processed. It is requeued if it was added in the meantime.</summary>
    public void Done(T item)
    {
        lock (_lock)
        {
            if (!_processing.Remove(item, out var since))
                return;
            _metrics.Finished(_time.GetElapsedTime(since));
            if (_ready.Finish(item))
                WakeLocked();
            if (_dirty.Contains(item))
                ReadyLocked(item);
        }
    }

    /// <summary>Stops accepting items. Workers drain what is ready and then exit.</summary>
    public void ShutDown()
    {
        lock (_lock)
        {
            _shutDown = true;
            _later.Clear();
            _due.Clear();
            while (_waiting.TryDequeue(out var waiter))
                waiter.TrySetResult();
        }
    }

    public void Dispose()
    {
        ShutDown();
        _timer.Dispose();
        _metrics.Dispose();
    }

    private void AddLocked(T item)
    {
        if (_shutDown || !_dirty.Add(item))
            return;
        _metrics.Added();
        _added[item] = _time.GetTimestamp();
        if (!_processing.ContainsKey(item))
            ReadyLocked(item);
    }

    private void ReadyLocked(T item)
    {
        _ready.Add(item);
        WakeLocked();
    }

    private void WakeLocked()
    {
        // A waiter whose worker was cancelled does not take the wake-up.
        while (_waiting.TryDequeue(out var waiter) && !waiter.TrySetResult()) { }
    }

    private void OnTimer()
    {
        lock (_lock)
        {
            _timerDue = long.MaxValue;
            var now = _time.GetTimestamp();
            while (_later.TryPeek(out var item, out var due) && due <= now)
            {
                _later.Dequeue();
                // Skip entries superseded by an earlier deadline.
                if (_due.TryGetValue(item, out var current) && current == due)
                {
                    _due.Remove(item);
                    AddLocked(item);
                }
            }
            ArmLocked();
        }
    }

    /// <summary>A heap cannot remove what was cancelled or superseded, so it is built again when that is half of it.</summary>
    private void CompactLocked()
    {
        if (_later.Count <= 2 * _due.Count)
            return;
        _later.Clear();
        _later.EnqueueRange(_due.Select(delayed => (delayed.Key, delayed.Value)));
    }

    private void ArmLocked()
    {
        if (_shutDown || !_later.TryPeek(out _, out var due) || due >= _timerDue)
            return;
        _timerDue = due;
        var wait = _time.GetElapsedTime(_time.GetTimestamp(), due);
        // Timers count whole milliseconds: one that fires early would find nothing due.
        _timer.Change(
            TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(wait.TotalMilliseconds), 0, LongestTimerMilliseconds)),
            Timeout.InfiniteTimeSpan
        );
    }

    private (int Depth, TimeSpan Sum, TimeSpan Longest) Measure()
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            var sum = TimeSpan.Zero;
            var longest = TimeSpan.Zero;
            foreach (var since in _processing.Values)
            {
                var running = _time.GetElapsedTime(since, now);
                sum += running;
                longest = running > longest ? running : longest;
            }
            return (_ready.Count, sum, longest);
        }
    }
}
