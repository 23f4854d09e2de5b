using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Ballast.Etcd;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>An etcd for the API server's real storage layer, which answers late and is otherwise well.</summary>
internal sealed class SlowEtcd(Process process) : IKeyValues, IWatches
{
    public EmbeddedStore Store { get; } = new(process);

    /// <summary>How long a request takes to arrive, and an answer or a watch event to come back.</summary>
    public (double There, double Back) Delay { get; set; }

    public EtcdClient CreateClient() => new(this, this, Store);

    public Task<EtcdKeyValue?> GetAsync(string key, CancellationToken cancel, bool serializable = false) =>
        CallAsync(() => Store.GetAsync(key, cancel), cancel);

    public Task<RangeResult> RangeAsync(KeyRange range, RangeOptions options, CancellationToken cancel) =>
        CallAsync(() => Store.RangeAsync(range, options, cancel), cancel);

    public Task<long> CurrentRevisionAsync(CancellationToken cancel) => CallAsync(() => Store.CurrentRevisionAsync(cancel), cancel);

    public Task<TransactionResult> CreateAsync(string key, ReadOnlyMemory<byte> value, long lease, CancellationToken cancel) =>
        PutIfModRevisionAsync(key, 0, value, lease, cancel);

    public Task<TransactionResult> PutIfModRevisionAsync(
        string key,
        long modRevision,
        ReadOnlyMemory<byte> value,
        long lease,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    ) => CallAsync(() => Store.PutIfModRevisionAsync(key, modRevision, value, lease, cancel, others), cancel);

    public Task<TransactionResult> PutIfVersionAsync(string key, long version, ReadOnlyMemory<byte> value, CancellationToken cancel) =>
        CallAsync(() => Store.PutIfVersionAsync(key, version, value, cancel), cancel);

    public Task<TransactionResult> DeleteIfModRevisionAsync(
        string key,
        long modRevision,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    ) => CallAsync(() => Store.DeleteIfModRevisionAsync(key, modRevision, cancel, others), cancel);

    public Task CompactAsync(long revision, CancellationToken cancel) => Store.CompactAsync(revision, cancel);

    public async IAsyncEnumerable<EtcdEventBatch> WatchAsync(
        KeyRange range,
        long startRevision,
        bool withPrevious,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var underway = Channel.CreateUnbounded<(EtcdEventBatch Batch, Task Arrival)>();
        _ = process.ObserveAsync(SendAsync());
        await foreach (var (batch, arrival) in underway.Reader.ReadAllAsync(cancel))
        {
            await arrival;
            yield return batch;
        }

        async Task SendAsync()
        {
            await foreach (var batch in Store.WatchAsync(range, startRevision, withPrevious, CancellationToken.None))
                underway.Writer.TryWrite((batch, process.AfterAsync(Delay.Back)));
        }
    }

    private async Task<T> CallAsync<T>(Func<Task<T>> call, CancellationToken cancel)
    {
        await process.DelayAsync(Delay.There, cancel);
        var answer = await call();
        await process.DelayAsync(Delay.Back, cancel);
        return answer;
    }
}
