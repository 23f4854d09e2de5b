using Ballast.Etcd;
using Prometheus;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// The Events, which no server keeps in memory, as upstream. They are the first thing that a cluster in trouble writes in bulk, and hardly
/// anybody reads them. Each read is one of etcd, and each watch too.
/// </summary>
/// <param name="root">What their keys begin with.</param>
/// <param name="gauges">Get their number.</param>
internal sealed class UncachedObjectStore(EtcdObjectStore etcd, WatchFeed feed, string root, Gauge.Child[] gauges) : IObjectStore
{
    public const string Prefix = "events";

    private const int TypicalBytes = 700;

    private volatile int _count;

    public long Revision => Math.Max(feed.Revision, etcd.Revision);

    public bool IsStale(StoredObject stored) => etcd.IsStale(stored);

    public IObjectWriter While(IReadOnlyList<WriteCondition> conditions) => etcd.While(conditions);

    /// <summary>As upstream, it assumes that a namespace may have all of them.</summary>
    public (int Count, int AverageBytes) Estimate(string prefix) => (_count, TypicalBytes);

    public Task<StoredObject> CreateAsync(string key, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken cancel) =>
        etcd.CreateAsync(key, json, ttl, cancel);

    public Task<StoredObject> UpdateAsync(
        string key,
        long expectedVersion,
        ReadOnlyMemory<byte> json,
        TimeSpan? ttl,
        CancellationToken cancel
    ) => etcd.UpdateAsync(key, expectedVersion, json, ttl, cancel);

    public Task<long> DeleteAsync(string key, long expectedVersion, CancellationToken cancel) =>
        etcd.DeleteAsync(key, expectedVersion, cancel);

    public Task<StoredObject?> GetAsync(string key, ReadConsistency consistency, CancellationToken cancel) =>
        etcd.GetAsync(key, consistency, cancel);

    public Task<ObjectList> ListAsync(ListQuery query, CancellationToken cancel) => etcd.ListAsync(query, cancel);

    public IAsyncEnumerable<WatchEvent> WatchAsync(WatchQuery query, CancellationToken cancel) => etcd.WatchAsync(query, cancel);

    /// <summary>While etcd does not answer, the last number stays.</summary>
    public async Task CountAsync(IKeyValues keys, CancellationToken cancel)
    {
        try
        {
            var all = await keys.RangeAsync(KeyRange.Prefix(root), new(CountOnly: true, Serializable: true), cancel);
            _count = int.CreateSaturating(all.Count);
        }
        catch (Exception unavailable) when (unavailable is EtcdException or OperationCanceledException)
        {
            return; // The health checks say why.
        }
        foreach (var gauge in gauges)
            gauge.Set(_count);
    }
}
