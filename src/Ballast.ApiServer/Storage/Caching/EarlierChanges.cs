using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>Fetches from etcd the changes from before the caches were filled. Safe for concurrent use.</summary>
/// <remarks>
/// A server starts, and fills its caches at revision 5,000. The clients that come to it have last seen revision 4,900, or thereabouts.
/// The caches know no change before 5,000, so every client would get 410, and list again. Instead, those watches wait while etcd replays
/// the revisions from 3,900 to 5,000, once for all caches and all clients.
/// </remarks>
internal sealed partial class EarlierChanges(
    IWatches watches,
    WatchFeed feed,
    TimeProvider time,
    ILogger<EarlierChanges> log,
    CancellationToken stop
)
{
    /// <summary>
    /// How far back from the current revision a replay may begin: over a minute at 300 writes a second. etcd sends 1,000 revisions at a
    /// time, and reads all up to the current one for each such batch. So its work grows with the square of this.
    /// </summary>
    public const int MostRevisions = 20_000;

    private const long MostBytesOfBatch = 64 << 20;

    // A replay begins this much before the oldest waiting watch, because more clients will come that are a little further behind.
    private const int Margin = 1000;

    // In the life of a server. A further replay is needed for a still older watch, or for a custom resource whose cache was filled later.
    private const int MostReplays = 4;

    // A cache that cannot be filled must not hold up the others.
    private static readonly TimeSpan WaitForCaches = TimeSpan.FromSeconds(10);

    // As long as a request may take. Giving up makes all clients list, which a slow cluster can afford least.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new(); // Guards the fields below.
    private Task _replay = Task.CompletedTask;
    private int _replays;
    private long _oldestAsked = long.MaxValue;

    /// <summary>Completes when the cache has all changes after <paramref name="since"/>, or will not get them.</summary>
    public async Task FetchAsync(ResourceCache cache, long since, CancellationToken cancel)
    {
        while (CanBeFetched(cache, since))
        {
            var replay = JoinOrStartReplay(since);
            if (replay is null)
                return;
            await replay.WaitAsync(cancel);
        }
    }

    private bool CanBeFetched(ResourceCache cache, long since)
    {
        var start = cache.HistoryStart;
        return start is not null && since < start.Version && since >= feed.Revision - MostRevisions;
    }

    /// <returns>Null if the server has used up its replays.</returns>
    private Task? JoinOrStartReplay(long since)
    {
        lock (_gate)
        {
            _oldestAsked = Math.Min(_oldestAsked, since);
            if (!_replay.IsCompleted)
                return _replay;
            if (_replays == MostReplays)
                return null;

            _replays++;
            _replay = Task.Run(ReplayAsync, CancellationToken.None);
            return _replay;
        }
    }

    private async Task ReplayAsync()
    {
        var filling = Task.WhenAll(feed.Caches.Select(cache => cache.Filled));
        await filling.WaitAsync(WaitForCaches, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var after = ChooseStartRevision();
        Dictionary<ResourceCache, History> histories = [];
        foreach (var cache in feed.Caches)
        {
            var start = cache.HistoryStart;
            if (start is not null && start.Version > after)
                histories[cache] = new History(start, new EventWindow(time));
        }
        if (histories.Count == 0)
            return;

        var isComplete = await TryReadAsync(histories, after);
        foreach (var (cache, history) in histories)
        {
            var changes = isComplete ? history.Changes : null;
            cache.Prepend(history.Start, changes, mayGetMore: history.Changes.Floor == after);
        }
    }

    private long ChooseStartRevision()
    {
        var earliest = Math.Max(1, feed.Revision - MostRevisions);
        lock (_gate)
        {
            var isLastReplay = _replays == MostReplays;
            return isLastReplay ? earliest : Math.Max(earliest, _oldestAsked - Margin);
        }
    }

    private async Task<bool> TryReadAsync(Dictionary<ResourceCache, History> histories, long after)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        var until = histories.Values.Max(history => history.Start.Version);
        try
        {
            while (after < until)
            {
                try
                {
                    await ReadAsync(histories, after, until, both.Token);
                    LogReplayed(until - after);
                    return true;
                }
                catch (EtcdException e) when (e.Error == EtcdError.Compacted && e.CompactRevision > after)
                {
                    after = e.CompactRevision; // Take what etcd still has.
                }
            }
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            LogFailed(deadline.IsCancellationRequested ? $"etcd has not sent them within {Timeout.TotalSeconds} s" : e.Message);
        }
        return false;
    }

    /// <remarks>
    /// It watches all keys, so that every revision must come. One that does not is a gap: older etcds drop a deletion at the revision that
    /// they have compacted to, without an error.
    /// </remarks>
    private async Task ReadAsync(Dictionary<ResourceCache, History> histories, long after, long until, CancellationToken cancel)
    {
        var lastSeen = after;
        DiscardUpTo(after);
        await foreach (var batch in watches.ReplayAsync(after + 1, MostBytesOfBatch, cancel))
        {
            foreach (var e in batch.Events)
            {
                var revision = e.KeyValue.ModRevision;
                if (revision > lastSeen + 1)
                    DiscardUpTo(revision - 1); // What lies before a gap is of no use.
                lastSeen = revision;

                var cache = feed.CacheOf(e);
                if (cache is null || !histories.TryGetValue(cache, out var history))
                    continue;
                if (revision > history.Start.Version)
                    continue; // The cache has this change itself.
                if (!await TryAddAsync(history, cache.Codec, e, cancel))
                    history.Changes.Restart(revision);
            }
            if (batch.Revision >= until)
                return;
        }

        void DiscardUpTo(long revision)
        {
            foreach (var history in histories.Values)
                history.Changes.Restart(revision);
        }
    }

    /// <summary>False for a gap: etcd has just compacted the previous value, or the new or previous value cannot be decoded.</summary>
    private async ValueTask<bool> TryAddAsync(History history, ValueCodec codec, EtcdEvent e, CancellationToken cancel)
    {
        var isCreation = !e.IsDelete && e.KeyValue.CreateRevision == e.KeyValue.ModRevision;
        if (!isCreation && e.Previous is null)
            return false;
        try
        {
            var previous = history.Newest.GetValueOrDefault(e.KeyValue.Key);
            if (previous?.Version != e.Previous?.ModRevision)
                previous = e.Previous is null ? null : await codec.DecodeAsync(e.Previous, cancel);
            var now = e.IsDelete ? previous!.AtVersion(e.KeyValue.ModRevision) : await codec.DecodeAsync(e.KeyValue, cancel);
            history.Newest[e.KeyValue.Key] = now;
            history.Changes.Add(new Change(now, previous, e.IsDelete), history.Start.IsByNode);
            return true;
        }
        catch (StorageException failure) when (failure.Error == StorageError.Corrupt)
        {
            LogUnreadable(failure.Message);
            return false;
        }
    }

    private sealed record History(ResourceCache.HistoryMark Start, EventWindow Changes)
    {
        /// <summary>By key, so that a change shares its previous object with the change before.</summary>
        public Dictionary<string, StoredObject> Newest { get; } = [];
    }

    [LoggerMessage(LogLevel.Information, "Watches can begin {Revisions} revisions before the caches were filled")]
    private partial void LogReplayed(long revisions);

    [LoggerMessage(LogLevel.Warning, "Clients must list again, because the changes before the caches were filled are unknown: {Reason}")]
    private partial void LogFailed(string reason);

    // As after the rotation of an encryption key, for every object.
    [LoggerMessage(LogLevel.Debug, "Watches cannot begin before a change: {Reason}")]
    private partial void LogUnreadable(string reason);
}
