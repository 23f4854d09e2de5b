using System.Collections.Concurrent;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>The latest watch of each <see cref="WatchQuery.Follower"/>. Safe for concurrent use.</summary>
internal sealed class Followers(TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<object, CacheWatcher> _watchers = new();

    public void Set(object follower, CacheWatcher watcher) => _watchers[follower] = watcher;

    /// <summary>
    /// Waits until each has processed what the caches have now. It gives up after 5 s: one unreadable resource must not stop all others.
    /// </summary>
    public async Task CatchUpAsync(CancellationToken cancel)
    {
        var poll = new Poll(PollInterval, Timeout, time);
        foreach (var follower in _watchers.Keys)
            await poll.UntilAsync(() => _watchers[follower].IsCaughtUp, cancel);
    }
}
