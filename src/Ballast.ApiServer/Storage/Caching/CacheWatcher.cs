using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// One watch on a cache: the initial state, then queued events. The queue is bounded. When it fills up the watch is closed, without
/// affecting other watchers.
/// </summary>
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
    /// <param name="complete">All changes up to this revision were queued; 0 if that is not known.</param>
    public void End(StorageException? reason, long complete = 0)
    {
        _ending ??= new(reason, complete);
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
                // Skip events at or before the start revision, which may have been ahead of the cache.
                if (delivery.Change is null && delivery.Version >= version)
                    yield return new WatchEvent(WatchEventType.Bookmark, null, delivery.Version);
                else if (delivery.Change is not null && delivery.Version > version && delivery.Change.TryProject(query, out var seen))
                    yield return seen;
            }
            _isWaiting = true;
        }
        // Without it, the client of a quiet resource resumes from an old revision, which a younger server does not have.
        if (query.Bookmarks && _ending!.Complete >= reached)
            yield return new WatchEvent(WatchEventType.Bookmark, null, _ending.Complete);
        if (_ending!.Reason is { } reason)
            throw reason;
    }

    private bool IsWatched(string key) =>
        Prefix.EndsWith('/') || Prefix.Length == 0 ? key.StartsWith(Prefix, StringComparison.Ordinal) : key == Prefix;

    private readonly record struct Delivery(Change? Change, long Version);

    private sealed record Ending(StorageException? Reason, long Complete);
}
