using System.Threading.Channels;
using Ballast.ComponentBase.Metrics;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The work queue of a controller that syncs everything in one pass. Requests that arrive before a pass begins share it. Thread-safe.
/// </summary>
/// <param name="name">Its label in the <c>workqueue_*</c> metrics.</param>
/// <param name="retryDelay">The pause after a pass that left work undone.</param>
internal sealed class SyncQueue(string name, TimeSpan retryDelay, TimeProvider time)
{
    private const long Idle = long.MinValue;

    private readonly Channel<long> _requested = Channel.CreateBounded<long>(1);
    private long _started = Idle;

    private TimeSpan Running => Volatile.Read(ref _started) is not Idle and var since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    public void Add() => _requested.Writer.TryWrite(time.GetTimestamp());

    /// <param name="sync">One pass. Returns false if another is needed even though nothing changes.</param>
    /// <param name="cancel">Ends the loop.</param>
    public async Task RunAsync(Func<Task<bool>> sync, CancellationToken cancel)
    {
        using var metrics = new QueueMetrics(name, () => (_requested.Reader.Count, Running, Running));
        await foreach (var requested in _requested.Reader.ReadAllAsync(cancel))
        {
            metrics.Added();
            metrics.Started(time.GetElapsedTime(requested));
            Volatile.Write(ref _started, time.GetTimestamp());
            var isDone = await sync();
            metrics.Finished(Running);
            Volatile.Write(ref _started, Idle);
            if (isDone)
                continue;
            metrics.Retried();
            await Task.Delay(retryDelay, time, cancel);
            Add();
        }
    }
}
