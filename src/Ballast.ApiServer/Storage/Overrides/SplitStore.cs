using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Overrides;

/// <summary>
/// A store whose writes may depend on objects in another etcd, which no transaction can span.
/// <code>
/// a write to the main etcd depends on a Lease → the Lease's guard takes its place in the transaction
/// an Event or a Lease depends on anything     → that is checked, and a quota charged, just before the write
/// </code>
/// </summary>
internal sealed record SplitStore(SplitStorage Storage, string Prefix, IObjectStore Own) : IObjectStore
{
    public long Revision => Own.Revision;

    private IReadOnlyList<WriteCondition> Conditions { get; init; } = [];

    public bool IsStale(StoredObject stored) => Own.IsStale(stored);

    public (int Count, int AverageBytes) Estimate(string prefix) => Own.Estimate(prefix);

    public Task<StoredObject?> GetAsync(string key, ReadConsistency consistency, CancellationToken cancel) =>
        Own.GetAsync(key, consistency, cancel);

    public Task<ObjectList> ListAsync(ListQuery query, CancellationToken cancel) => Own.ListAsync(query, cancel);

    public IAsyncEnumerable<WatchEvent> WatchAsync(WatchQuery query, CancellationToken cancel) => Own.WatchAsync(query, cancel);

    public IObjectWriter While(IReadOnlyList<WriteCondition> conditions) => this with { Conditions = conditions };

    public Task<StoredObject> CreateAsync(string key, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken cancel) =>
        CommitAsync(writer => writer.CreateAsync(key, json, ttl, cancel), cancel);

    public Task<StoredObject> UpdateAsync(
        string key,
        long expectedVersion,
        ReadOnlyMemory<byte> json,
        TimeSpan? ttl,
        CancellationToken cancel
    ) => ReplaceAsync(new(key, expectedVersion, json), writer => writer.UpdateAsync(key, expectedVersion, json, ttl, cancel), cancel);

    public Task<long> DeleteAsync(string key, long expectedVersion, CancellationToken cancel) =>
        ReplaceAsync(new(key, expectedVersion, default), writer => writer.DeleteAsync(key, expectedVersion, cancel), cancel);

    private async Task<T> ReplaceAsync<T>(StoredObject next, Func<IObjectWriter, Task<T>> write, CancellationToken cancel)
    {
        var isGuarded = Prefix == EtcdOverride.Leases && !Storage.IsInMain(Prefix);
        var revocation = isGuarded ? await Storage.Guards.RevokeAsync(Own, next, cancel) : null;
        var written = await CommitAsync(write, cancel);
        if (revocation is { } done)
            await Storage.Guards.RemoveAsync(done, cancel);
        return written;
    }

    private async Task<T> CommitAsync<T>(Func<IObjectWriter, Task<T>> write, CancellationToken cancel)
    {
        var askedAs = new OrderedDictionary<WriteCondition, WriteCondition>();
        foreach (var asked in Conditions)
        {
            if (await ForTransactionAsync(asked, cancel) is { } own)
                askedAs[own] = asked;
        }
        try
        {
            return await write(Own.While([.. askedAs.Keys]));
        }
        catch (StorageException failed) when (failed.Error == StorageError.ConditionFailed)
        {
            throw Failed(askedAs[failed.Condition]);
        }
    }

    private async ValueTask<WriteCondition?> ForTransactionAsync(WriteCondition condition, CancellationToken cancel)
    {
        // Only the change log reads authors, and it has only the main etcd.
        if (condition.IsAuthor)
            return Storage.IsInMain(Prefix) ? condition : null;
        if (Storage.AreTogether(Prefix, condition.Key.Split('/', 2)[0]))
            return condition;
        var (store, key) = Storage.Locate(condition);
        if (Storage.IsInMain(Prefix))
            return await Storage.Guards.ConditionAsync(store, key, condition, cancel) ?? throw Failed(condition);
        return await TryApplyAsync(store, key, condition, cancel) ? null : throw Failed(condition);
    }

    private static async Task<bool> TryApplyAsync(IObjectStore store, string key, WriteCondition condition, CancellationToken cancel)
    {
        if (condition.Replacement is null)
            return condition.IsMetBy(await store.GetAsync(key, ReadConsistency.Linearizable, cancel));
        try
        {
            await store.UpdateAsync(key, condition.Version, condition.Replacement.Json, ttl: null, cancel);
            return true;
        }
        catch (StorageException changed) when (changed.Error is StorageError.Conflict or StorageError.NotFound)
        {
            return false;
        }
    }

    private static StorageException Failed(WriteCondition condition) =>
        new(StorageError.ConditionFailed, $"{condition.Key} has changed since {condition.Version}") { Condition = condition };
}
