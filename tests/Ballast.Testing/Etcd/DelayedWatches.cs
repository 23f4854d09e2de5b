using Ballast.Etcd;

namespace Ballast.Testing.Etcd;

/// <summary>Lets a server's watch cache lag behind the answers to its writes.</summary>
internal sealed class DelayedWatches(IWatches watches, Delays delays) : IWatches
{
    public IAsyncEnumerable<EtcdEventBatch> WatchAsync(KeyRange range, long startRevision, bool withPrevious, CancellationToken cancel) =>
        delays.DeliverAsync(watches.WatchAsync(range, startRevision, withPrevious, cancel), cancel);

    public IAsyncEnumerable<EtcdEventBatch> ReplayAsync(long startRevision, long mostBytesOfBatch, CancellationToken cancel) =>
        watches.ReplayAsync(startRevision, mostBytesOfBatch, cancel);
}
