using System.Runtime.CompilerServices;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

/// <summary>The objects of one resource, straight from etcd: every read is one or more ranges, every watch is one of etcd's own.</summary>
/// <param name="etcd">Shared by all resources.</param>
/// <param name="writer">The resource's writer.</param>
/// <param name="leases">Shared by all resources.</param>
/// <param name="codec">The resource's keys and values.</param>
/// <param name="resource">For the metrics.</param>
/// <param name="metrics">Shared by all resources.</param>
/// <param name="time">For bookmarks.</param>
internal sealed class EtcdObjectStore(
    EtcdClient etcd,
    EtcdWriter writer,
    SharedLeases leases,
    ValueCodec codec,
    GroupResource resource,
    StorageMetrics metrics,
    TimeProvider time
) : IObjectStore
{
    private static readonly TimeSpan BookmarkInterval = TimeSpan.FromMinutes(1);

    /// <summary>Keys per range request. Keeps each response to a few megabytes.</summary>
    private const int PageSize = 1000;

    private long _revision;

    public long Revision => Volatile.Read(ref _revision);

    private ListMetrics Lists => field ??= metrics.ListsOf(resource, "etcd");

    public bool IsStale(StoredObject stored) => codec.IsStale(stored);

    public IObjectWriter While(IReadOnlyList<WriteCondition> conditions) => new Writes(this, conditions);

    public Task<StoredObject> CreateAsync(string key, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken cancel) =>
        PutAsync(key, 0, json, ttl, [], cancel);

    public Task<StoredObject> UpdateAsync(
        string key,
        long expectedVersion,
        ReadOnlyMemory<byte> json,
        TimeSpan? ttl,
        CancellationToken cancel
    ) => PutAsync(key, expectedVersion, json, ttl, [], cancel);

    public Task<long> DeleteAsync(string key, long expectedVersion, CancellationToken cancel) =>
        DeleteAsync(key, expectedVersion, [], cancel);

    private async Task<StoredObject> PutAsync(
        string key,
        long expected,
        ReadOnlyMemory<byte> json,
        TimeSpan? ttl,
        IReadOnlyList<WriteCondition> conditions,
        CancellationToken cancel
    )
    {
        for (var isAgain = false; ; isAgain = true)
        {
            var lease = ttl is null ? 0 : await LeaseAsync(ttl.Value, cancel);
            try
            {
                var written = await writer.PutAsync(key, expected, json, lease, conditions, cancel);
                Saw(written.Version);
                return written;
            }
            catch (StorageException refused) when (!isAgain && refused.InnerException is EtcdException { Error: EtcdError.NotFound })
            {
                leases.Forget(lease);
            }
        }
    }

    private async Task<long> DeleteAsync(string key, long expected, IReadOnlyList<WriteCondition> conditions, CancellationToken cancel)
    {
        var revision = await writer.DeleteAsync(key, expected, conditions, cancel);
        Saw(revision);
        return revision;
    }

    public async Task<StoredObject?> GetAsync(string key, ReadConsistency consistency, CancellationToken cancel)
    {
        var found = await metrics.MeasureAsync("get", resource, () =>
            etcd.KeyValues.GetAsync(codec.Root + key, cancel, serializable: consistency == ReadConsistency.Any)
        );
        return found is null ? null : await ReadAsync(found, cancel);
    }

    public async Task<ObjectList> ListAsync(ListQuery query, CancellationToken cancel)
    {
        var objects = new List<StoredObject>();
        var read = 0;
        var start = codec.Root + (query.StartKey ?? query.Prefix);
        var end = KeyRange.PrefixEnd(codec.Root + query.Prefix);
        var version = query.ExactVersion ?? 0;
        // A member that lags may not know an exact or minimum revision yet that its caller has seen elsewhere.
        var serializable = query is { Consistency: ReadConsistency.Any, ExactVersion: null, MinimumVersion: 0 };
        while (true)
        {
            var limit = query is { Limit: > 0, Predicate: null } ? query.Limit - objects.Count : PageSize;
            var options = new RangeOptions(version, limit, serializable);
            var page = await metrics.MeasureAsync("list", resource, () =>
                etcd.KeyValues.RangeAsync(new KeyRange(start, end), options, cancel)
            );
            Saw(page.Revision);
            read += page.KeyValues.Count;
            if (version == 0)
                version = page.Revision >= query.MinimumVersion ? page.Revision : throw TooLarge(query.MinimumVersion, page.Revision);
            for (var i = 0; i < page.KeyValues.Count; i++)
            {
                var found = await ReadAsync(page.KeyValues[i], cancel);
                if (query.Predicate is not null && !query.Predicate(found))
                    continue;
                objects.Add(found);
                if (objects.Count != query.Limit)
                    continue;
                var following = page.Count - i - 1;
                var next = following > 0 ? found.Key + '\0' : null;
                return Lists.Served(new(objects, version, next, query.Predicate is null ? following : null), read);
            }
            if (!page.More || page.KeyValues.Count == 0)
                return Lists.Served(new(objects, version, null, query.Predicate is null ? 0 : null), read);
            start = page.KeyValues[^1].Key + '\0';
        }
    }

    public async IAsyncEnumerable<WatchEvent> WatchAsync(WatchQuery query, [EnumeratorCancellation] CancellationToken cancel)
    {
        var since = query.SinceVersion;
        if (since is null)
        {
            var list = await ListAsync(
                new ListQuery(query.Prefix)
                {
                    Consistency = query.Consistency,
                    MinimumVersion = query.MinimumVersion,
                    Predicate = query.Predicate,
                },
                cancel
            );
            foreach (var found in list.Objects)
                yield return new WatchEvent(WatchEventType.Added, found, found.Version);
            since = list.Version;
            if (query.SendInitialEventsEnd)
                yield return new WatchEvent(WatchEventType.Bookmark, null, list.Version) { InitialEventsEnd = true };
        }

        var range =
            query.Prefix.Length == 0 || query.Prefix.EndsWith('/')
                ? KeyRange.Prefix(codec.Root + query.Prefix)
                : KeyRange.Single(codec.Root + query.Prefix);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var batches = etcd.Watches.WatchAsync(range, since.Value + 1, withPrevious: true, stop.Token).GetAsyncEnumerator(stop.Token);
        Task<EtcdEventBatch?> next = Task.FromResult<EtcdEventBatch?>(null);
        try
        {
            while (true)
            {
                next = NextAsync(batches);
                while (query.Bookmarks && !await next.EndsWithinAsync(BookmarkInterval, time))
                    yield return new WatchEvent(WatchEventType.Bookmark, null, since.Value);
                if (await next is not { } batch)
                    yield break;
                foreach (var e in batch.Events)
                {
                    if ((await ReadAsync(e, cancel)).TryProject(query.Predicate, out var seen))
                        yield return seen;
                }
                since = batch.Revision;
                Saw(batch.Revision);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await next.ContinueWith(
                static _ => { },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
            await batches.DisposeAsync();
        }
    }

    private static async Task<EtcdEventBatch?> NextAsync(IAsyncEnumerator<EtcdEventBatch> batches)
    {
        try
        {
            return await batches.MoveNextAsync() ? batches.Current : null;
        }
        catch (EtcdException e)
        {
            throw e.ToStorage();
        }
    }

    private async Task<long> LeaseAsync(TimeSpan ttl, CancellationToken cancel)
    {
        try
        {
            return await leases.GetAsync(ttl, cancel);
        }
        catch (EtcdException e)
        {
            throw e.ToStorage();
        }
    }

    private ValueTask<StoredObject> ReadAsync(EtcdKeyValue kv, CancellationToken cancel)
    {
        Saw(kv.ModRevision);
        return codec.DecodeAsync(kv, cancel);
    }

    private async ValueTask<Change> ReadAsync(EtcdEvent e, CancellationToken cancel)
    {
        var previous = e.Previous is null ? null : await ReadAsync(e.Previous, cancel);
        if (!e.IsDelete)
            return new Change(await ReadAsync(e.KeyValue, cancel), previous, IsDelete: false);
        // Compacted away between the removal and now: its content is gone, and with it the event's.
        if (previous is null)
            throw new StorageException(StorageError.Compacted, $"the last state of {e.KeyValue.Key} was compacted");
        return new Change(previous.AtVersion(e.KeyValue.ModRevision), previous, IsDelete: true);
    }

    internal static StorageException TooLarge(long asked, long current) =>
        new(StorageError.TooLargeVersion, $"Too large resource version: {asked}, current: {current}") { Version = current };

    private void Saw(long revision)
    {
        long known;
        while (revision > (known = Revision) && Interlocked.CompareExchange(ref _revision, revision, known) != known)
        {
            // Another call got there first; check again.
        }
    }

    private sealed class Writes(EtcdObjectStore store, IReadOnlyList<WriteCondition> conditions) : IObjectWriter
    {
        public Task<StoredObject> CreateAsync(string key, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken cancel) =>
            store.PutAsync(key, 0, json, ttl, conditions, cancel);

        public Task<StoredObject> UpdateAsync(
            string key,
            long expectedVersion,
            ReadOnlyMemory<byte> json,
            TimeSpan? ttl,
            CancellationToken cancel
        ) => store.PutAsync(key, expectedVersion, json, ttl, conditions, cancel);

        public Task<long> DeleteAsync(string key, long expectedVersion, CancellationToken cancel) =>
            store.DeleteAsync(key, expectedVersion, conditions, cancel);
    }
}
