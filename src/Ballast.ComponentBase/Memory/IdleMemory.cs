namespace Ballast.ComponentBase.Memory;

/// <summary>
/// Gives memory back to the kernel while the process is idle. The collector runs only when something is allocated, and malloc keeps what
/// is freed, so a process would otherwise stay as large as its last load made it. See docs/decisions/0068-at-rest.md.
/// </summary>
internal sealed class IdleMemory(IHeap heap, TimeProvider time)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private const long MiB = 1 << 20;

    /// <summary>A process that allocates more in a period is busy.</summary>
    private const long Busy = 5 * MiB;

    private const long LeastGarbage = 2 * MiB;

    /// <summary>A collection stops all threads. After 1.25 s of that, others would take the process for frozen.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    /// <summary>The time between two collections, as a multiple of what the first one cost.</summary>
    private const int SpacingAfterLoad = 300;
    private const int SpacingAtRest = 2000;

    private long _allocated;
    private bool _wasBusy;
    private (double Now, double Before) _slowdown;
    private (long At, long Allocated, TimeSpan Cost) _last = (time.GetTimestamp(), 0, TimeSpan.Zero);

    /// <summary>Looks once a period, until the result is disposed.</summary>
    public static IDisposable Watch(TimeProvider time)
    {
        var memory = new IdleMemory(new ProcessHeap(), time);
        // Not on the beat: the components of a host must not all pause at once.
        return time.CreateTimer(_ => memory.Look(), null, Period, Period);
    }

    public void Look()
    {
        // Ticks overlap in a process that was frozen. The first one does the work.
        if (!Monitor.TryEnter(heap))
            return;
        try
        {
            _slowdown = (heap.Slowdown, _slowdown.Now);
            if (IsBusy())
                return;
            if (IsCollectionDue)
                Collect();
            heap.TrimNative();
        }
        finally
        {
            Monitor.Exit(heap);
        }
    }

    private bool IsBusy()
    {
        var before = _allocated;
        _allocated = heap.Allocated;
        var isBusy = _allocated - before > Busy;
        _wasBusy |= isBusy;
        return isBusy;
    }

    private bool IsCollectionDue =>
        _allocated - _last.Allocated >= LeastGarbage
        && time.GetElapsedTime(_last.At) >= _last.Cost * (_wasBusy ? SpacingAfterLoad : SpacingAtRest)
        && ExpectedPauseMilliseconds <= LongestPause.TotalMilliseconds;

    /// <summary>On the safe side: garbage costs next to nothing, but how much of the heap it is shows only afterwards.</summary>
    private double ExpectedPauseMilliseconds => (50 + 2 * heap.Size / MiB) * Math.Max(_slowdown.Now, _slowdown.Before);

    private void Collect()
    {
        var cost = heap.Collect();
        _last = (time.GetTimestamp(), _allocated, cost);
        _wasBusy = false;
    }
}
