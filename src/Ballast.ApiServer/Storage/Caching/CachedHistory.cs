namespace Ballast.ApiServer.Storage.Caching;

/// <summary>A key's changes, from the window that the cache keeps for watches.</summary>
internal sealed class CachedHistory(ResourceCache cache, WatchFeed feed) : IKeyHistory
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public long Revision => feed.Revision;

    public async Task<IReadOnlyList<KeyChange>?> ChangesAsync(string key, long after, long until, CancellationToken cancel) =>
        await feed.WaitAsync(until, Timeout, cancel) ? cache.ChangesOf(key, after) : null;
}
