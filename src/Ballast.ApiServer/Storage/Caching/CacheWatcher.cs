using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// One watch on a cache: the initial state, then queued events. The queue is bounded. When it fills up the watch is closed, without
/// affecting other watchers.
/// </summary>
/// <param name="query">What it watches.</param>
/// <param name="version">It reports the changes after this revision.</param>
/// <param name="initial">The objects at that revision, if the watch begins with them.</param>
/// <param name="backlog">The changes that the cache has had since, if the watch begins in the past.</param>
internal sealed class CacheWatcher(WatchQuery query, long version, Snapshot.Range? initial, IReadOnlyList<Change> backlog)
{
    public const int MostQueued = 4096;

    private readonly Channel<Delivery> _queue = Channel.CreateBounded<Delivery>(
        new BoundedChannelOptions(MostQueued) { SingleReader = true }
    );
    private volatile bool _isWaiting;
    private volatile Ending? _ending;

    /// <summary>The watch is open, and its reader has processed everything that was queued.</summary>
    public bool IsCaughtUp => _queue.Reader.Count == 0 && _isWaiting && _ending is null;

    public WatchQuery Query => query;

    private string Prefix => query.Prefix;

    public bool WantsBookmarks => query.Bookmarks;

    /// <summary>False if the queue is full.</summary>
    public bool TryQueue(Change change) => _queue.Writer.TryWrite(new Delivery(change, change.Version));

    /// <summary>Skipped if the queue is full, since the watcher has enough to read.</summary>
    public void QueueBookmark(long at) => _queue.Writer.TryWrite(new Delivery(null, at));

    /// <summary>Ends the watch after what is queued. Only the first call counts.</summary>
    /// <param name="reason">Null for no error.</param>
    /// <param name="queuedUpTo">All changes up to this revision were queued; 0 if that is not known.</param>
    public void End(StorageException? reason, long queuedUpTo = 0)
    {
        _ending ??= new(reason, queuedUpTo);
        _queue.Writer.TryComplete();
    }

    public async IAsyncEnumerable<WatchEvent> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        if (initial is not null)
        {
            foreach (var found in initial.Value.Each())
            {
                if (query.Predicate is null || query.Predicate(found))
                    yield return new WatchEvent(WatchEventType.Added, found, found.Version);
            }
            if (query.SendInitialEventsEnd)
                yield return new WatchEvent(WatchEventType.Bookmark, null, version) { InitialEventsEnd = true };
        }
        foreach (var change in backlog)
        {
            if (IsWatched(change.Object.Key) && change.TryProject(query, out var seen))
                yield return seen;
        }
        var reached = backlog.Count > 0 ? backlog[^1].Version : version;
        _isWaiting = true;
        while (await _queue.Reader.WaitToReadAsync(cancel))
        {
            _isWaiting = false;
            while (_queue.Reader.TryRead(out var delivery))
            {
                reached = Math.Max(reached, delivery.Version);
                if (TryDeliver(delivery, out var watchEvent))
                    yield return watchEvent;
            }
            _isWaiting = true;
        }

        // A last bookmark. Without it, the client of a quiet resource would resume from an old revision, and get 410 from a server that
        // has started since.
        var ending = _ending!;
        if (query.Bookmarks && ending.QueuedUpTo >= reached)
            yield return new WatchEvent(WatchEventType.Bookmark, null, ending.QueuedUpTo);
        if (ending.Reason is not null)
            throw ending.Reason;
    }

    /// <summary>
    /// A client may come from a server that is ahead of this one. If it watches from 105 while our cache is at 100, it has already seen
    /// the changes up to 105 that are yet to be queued, and a bookmark before 105 would take it back.
    /// </summary>
    private bool TryDeliver(Delivery delivery, out WatchEvent watchEvent)
    {
        if (delivery.Change is null)
        {
            watchEvent = new WatchEvent(WatchEventType.Bookmark, null, delivery.Version);
            return delivery.Version >= version;
        }
        watchEvent = default;
        return delivery.Version > version && delivery.Change.TryProject(query, out watchEvent);
    }

    private bool IsWatched(string key)
    {
        var isOfOneObject = Prefix.Length > 0 && !Prefix.EndsWith('/');
        return isOfOneObject ? key == Prefix : key.StartsWith(Prefix, StringComparison.Ordinal);
    }

    /// <summary>A change, or a bookmark if that is null.</summary>
    private readonly record struct Delivery(Change? Change, long Version);

    private sealed record Ending(StorageException? Reason, long QueuedUpTo);
}
