namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// Coalesces concurrent reads. Each caller gets the result of a read that started after its call, never one already in flight. The next
/// read starts when the last has ended or is slow, so that a slow etcd costs a caller one round trip.
/// </summary>
internal sealed class SharedRead<T>(Func<Task<T>> read, TimeProvider time)
{
    /// <summary>However many ask, a slow etcd gets twenty reads a second.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private Task<T>? _running;
    private Task<T>? _next;

    public Task<T> AskAsync(CancellationToken cancel)
    {
        lock (_gate)
        {
            _next ??= ReadAfterAsync(_running);
            return _next.WaitAsync(cancel);
        }
    }

    private async Task<T> ReadAfterAsync(Task? running)
    {
        await Task.Yield(); // The caller holds the lock.
        if (running is { IsCompleted: false })
            await running.WaitAsync(Slow, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Its callers get its failure.
        lock (_gate)
        {
            // Callers from here on are too late for this read.
            _running = _next;
            _next = null;
        }
        return await read();
    }
}
