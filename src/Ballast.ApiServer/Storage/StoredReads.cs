namespace Ballast.ApiServer.Storage;

internal static class StoredReads
{
    /// <summary>From the cache if that has it. One that was created a moment ago may be missing there, so only etcd can say no.</summary>
    public static async Task<StoredObject?> FindAsync(this IObjectStore store, string key, CancellationToken cancel) =>
        await store.GetAsync(key, ReadConsistency.Any, cancel) ?? await store.GetAsync(key, ReadConsistency.Linearizable, cancel);
}
