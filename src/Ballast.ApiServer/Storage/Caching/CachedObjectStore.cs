using System.Runtime.CompilerServices;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// The objects of one resource, read from memory and written to etcd. A linearizable read asks etcd only for its revision, in one call
/// shared with concurrent readers, and waits until the cache has reached it. Reads that the cache cannot serve (old revisions, cache not
/// yet filled) go to etcd.
/// </summary>
internal sealed class CachedObjectStore(
    EtcdObjectStore etcd,
    ResourceCache cache,
    WatchFeed feed,
    EarlierChanges earlier,
    SharedRead<long> currentRevision,
    ResourceCacheMetrics metrics,
    TimeProvider time
) : IObjectStore
{
    /// <summary>How long a read waits for the cache to reach a revision.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    /// <summary>The same, for single-object reads.</summary>
    private static readonly TimeSpan GetTimeout = TimeSpan.FromMilliseconds(250);

    public long Revision => Math.Max(feed.Revision, cache.Current.Version);

    public bool IsStale(StoredObject stored) => etcd.IsStale(stored);

    public IObjectWriter While(IReadOnlyList<WriteCondition> conditions) => etcd.While(conditions);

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

    public async Task<StoredObject?> GetAsync(string key, ReadConsistency consistency, CancellationToken cancel)
    {
        if (!cache.Current.IsFilled)
            return await etcd.GetAsync(key, consistency, cancel);
        if (consistency == ReadConsistency.Linearizable && !await CatchUpAsync(GetTimeout, cancel))
            return await etcd.GetAsync(key, consistency, cancel);

        // The cache may have been restarted during the wait.
        var state = cache.Current;
        if (!state.IsFilled)
            return await etcd.GetAsync(key, consistency, cancel);
        return state.Objects.Find(key);
    }

    public (int Count, int AverageBytes) Estimate(string prefix)
    {
        const int Samples = 32;
        var range = cache.Current.Objects.Under(prefix);
        var count = range.Count;
        if (count == 0)
            return (0, 0);
        var sample = range.Take(Math.Min(count, Samples));
        return (count, (int)sample.Average(stored => stored.Json.Length));
    }

    public async Task<ObjectList> ListAsync(ListQuery query, CancellationToken cancel)
    {
        if (!cache.Current.IsFilled)
            return await etcd.ListAsync(query, cancel);
        var needsNewest = query.ExactVersion is null && query.Consistency == ReadConsistency.Linearizable;
        if (needsNewest && !await CatchUpAsync(MaxWait, cancel))
            return await etcd.ListAsync(query, cancel);
        if (query.MinimumVersion > 0 && !await feed.WaitAsync(query.MinimumVersion, MaxWait, cancel))
            throw EtcdObjectStore.TooLarge(query.MinimumVersion, feed.Revision);

        // The order of these two reads matters. If the feed is at 900, and after that the state's last change is still 40, then the state
        // holds for every revision from 40 to 900. The other way round, a change could come in between, and be missing from the list.
        var feedRevision = feed.Revision;
        var state = cache.CurrentOn(query.NodeName);
        if (!state.IsFilled)
            return await etcd.ListAsync(query, cancel);

        var validFrom = state.Version;
        var validUntil = Math.Max(feedRevision, state.Version);
        var version = query.ExactVersion ?? validUntil;
        if (version < validFrom || version > validUntil)
            return await etcd.ListAsync(query, cancel);

        var range = state.Objects.Under(query.Prefix, query.StartKey);
        if (query.Predicate is null)
            return ListAll(range, query.Limit, version);
        return ListMatching(range, query.Predicate, query.Limit, version, cancel);
    }

    private ObjectList ListAll(Snapshot.Range range, int limit, long version)
    {
        var count = range.Count;
        var page = range.Take(limit == 0 ? count : Math.Min(limit, count));
        var remaining = count - page.Length;
        var nextKey = remaining > 0 ? KeyAfter(page[^1]) : null;
        return metrics.Lists.Served(new ObjectList(page, version, nextKey, remaining), page.Length);
    }

    private ObjectList ListMatching(
        Snapshot.Range range,
        Func<StoredObject, bool> matches,
        int limit,
        long version,
        CancellationToken cancel
    )
    {
        var page = new List<StoredObject>();
        string? nextKey = null;
        var examined = 0;
        foreach (var stored in range.Each())
        {
            cancel.ThrowIfCancellationRequested();
            if (limit > 0 && page.Count == limit)
            {
                nextKey = KeyAfter(page[^1]);
                break;
            }
            examined++;
            if (matches(stored))
                page.Add(stored);
        }
        return metrics.Lists.Served(new ObjectList(page, version, nextKey, null), examined);
    }

    /// <summary>The smallest key that sorts after this object's: where the next page begins.</summary>
    private static string KeyAfter(StoredObject stored) => stored.Key + '\0';

    public async IAsyncEnumerable<WatchEvent> WatchAsync(WatchQuery query, [EnumeratorCancellation] CancellationToken cancel)
    {
        if (query.SinceVersion is null)
            await AwaitInitialStateAsync(query, cancel);
        var watcher = await SubscribeAsync(query, cancel);
        if (query.Follower is not null)
            feed.Followers.Set(query.Follower, watcher);

        using var bookmarkTimer = query.BookmarkAfter is { } delay
            ? time.CreateTimer(_ => cache.Bookmark(watcher, feed.Revision), null, delay, Timeout.InfiniteTimeSpan)
            : null;
        using var finish = query.Finish.UnsafeRegister(_ => cache.Finish(watcher, feed.Revision), null);
        try
        {
            await foreach (var seen in watcher.ReadAsync(cancel))
                yield return seen;
        }
        finally
        {
            cache.Unsubscribe(watcher);
        }
    }

    /// <summary>A watch without a version begins with all objects, which must be as new as a list with the same query.</summary>
    private async Task AwaitInitialStateAsync(WatchQuery query, CancellationToken cancel)
    {
        var required = query.MinimumVersion;
        if (query.Consistency == ReadConsistency.Linearizable)
            required = Math.Max(required, await CurrentRevisionAsync(cancel));
        if (!await feed.WaitAsync(required, MaxWait, cancel))
            throw EtcdObjectStore.TooLarge(required, feed.Revision);
    }

    private async Task<CacheWatcher> SubscribeAsync(WatchQuery query, CancellationToken cancel)
    {
        while (true)
        {
            await cache.Filled.WaitAsync(cancel);
            if (query.SinceVersion is { } since)
                await earlier.FetchAsync(cache, since, cancel);

            // Null if the cache has been restarted meanwhile.
            var watcher = cache.Subscribe(query, feed.Revision);
            if (watcher is not null)
                return watcher;
        }
    }

    /// <summary>Waits until the cache is as new as etcd was at some moment of the call; false if that takes too long.</summary>
    private async ValueTask<bool> CatchUpAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var revision = await CurrentRevisionAsync(cancel);
        var started = time.GetTimestamp();
        var reached = await feed.WaitAsync(revision, timeout, cancel);
        metrics.ReadWaited(time.GetElapsedTime(started));
        metrics.ConsistentRead(fromCache: reached);
        return reached;
    }

    private Task<long> CurrentRevisionAsync(CancellationToken cancel) => currentRevision.AskAsync(cancel);
}
