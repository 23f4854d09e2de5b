namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// Coalesces concurrent reads. Each caller gets the result of a read that started after its call, never one already in flight. At most one
/// read runs at a time. If it fails, callers queued for the next read fail too, since etcd was just tried. Later callers get a new read.
/// </summary>
internal sealed class SharedRead<T>(Func<Task<T>> read)
{
    private readonly Lock _gate = new();
    private Task<T>? _running;
    private Task<T>? _next;

    public Task<T> AskAsync(CancellationToken cancel)
    {
        lock (_gate)
        {
            // An earlier failure says nothing about the current state.
            _next ??= ReadAfterAsync(_running is { IsCompleted: false } ? _running : null);
            return _next.WaitAsync(cancel);
        }
    }

    private async Task<T> ReadAfterAsync(Task<T>? running)
    {
        await Task.Yield(); // the caller holds the gate
        try
        {
            if (running is not null)
                _ = await running;
        }
        finally
        {
            lock (_gate)
            {
                // Callers from here on are too late for this read.
                _running = _next;
                _next = null;
            }
        }
        return await read();
    }
}
