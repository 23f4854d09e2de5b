using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// A cache knows the changes since its list. After a restart, every client's watch begins before that, and all of them would list again.
/// So etcd replays what the waiting watches need, once for all caches. Safe for concurrent use.
/// </summary>
internal sealed partial class EarlierChanges(
    IWatches watches,
    WatchFeed feed,
    TimeProvider time,
    ILogger<EarlierChanges> log,
    CancellationToken stop
)
{
    /// <summary>
    /// Back from etcd's current revision: over a minute at 300 writes a second. etcd sends 1,000 revisions at a time, and reads all up to
    /// the current one for each such batch. So its work grows with the square of this.
    /// </summary>
    public const int MostRevisions = 20_000;

    private const long MostBytesOfBatch = 64 << 20;

    // The watches that are yet to come have had their last bookmarks a moment earlier or later.
    private const int Margin = 1000;

    // In the life of a server: for an even older watch, or a custom resource's late cache. The last one goes back all the way.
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
        while (since < cache.WithoutHistory?.Version && since >= feed.Revision - MostRevisions && Replay(since) is { } replay)
            await replay.WaitAsync(cancel);
    }

    private Task? Replay(long since)
    {
        lock (_gate)
        {
            _oldestAsked = Math.Min(_oldestAsked, since);
            if (!_replay.IsCompleted)
                return _replay;
            return _replays++ < MostReplays ? _replay = Task.Run(ReplayAsync, CancellationToken.None) : null;
        }
    }

    private async Task ReplayAsync()
    {
        var filling = Task.WhenAll(feed.Caches.Select(cache => cache.Filled));
        await filling.WaitAsync(WaitForCaches, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var after = Start();
        Dictionary<ResourceCache, History> histories = [];
        foreach (var cache in feed.Caches)
        {
            if (cache.WithoutHistory is { } list && list.Version > after)
                histories[cache] = new(list, new(time));
        }
        var isComplete = histories.Count > 0 && await TryReadAsync(histories, after);
        foreach (var (cache, (list, changes)) in histories)
            cache.Prepend(list, isComplete ? changes : null, mayGetMore: changes.Floor == after);
    }

    private long Start()
    {
        var earliest = Math.Max(1, feed.Revision - MostRevisions);
        lock (_gate)
            return _replays < MostReplays ? Math.Max(earliest, _oldestAsked - Margin) : earliest;
    }

    private async Task<bool> TryReadAsync(Dictionary<ResourceCache, History> histories, long after)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        var until = histories.Values.Max(history => history.List.Version);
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
                    after = e.CompactRevision;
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
        StartAfter(after);
        await foreach (var batch in watches.ReplayAsync(after + 1, MostBytesOfBatch, cancel))
        {
            foreach (var e in batch.Events)
            {
                var revision = e.KeyValue.ModRevision;
                if (revision > after + 1)
                    StartAfter(revision - 1);
                after = revision;
                if (feed.CacheOf(e) is not { } cache || !histories.TryGetValue(cache, out var history) || revision > history.List.Version)
                    continue;
                if (!await TryAddAsync(history, cache.Codec, e, cancel))
                    history.Changes.Restart(revision);
            }
            if (batch.Revision >= until)
                return;
        }

        void StartAfter(long revision)
        {
            foreach (var history in histories.Values)
                history.Changes.Restart(revision);
        }
    }

    /// <summary>False for a gap: etcd has just compacted the value before, or one of the two cannot be read.</summary>
    private async ValueTask<bool> TryAddAsync(History history, ValueCodec codec, EtcdEvent e, CancellationToken cancel)
    {
        if (e.Previous is null && (e.IsDelete || e.KeyValue.CreateRevision != e.KeyValue.ModRevision))
            return false;
        try
        {
            var previous = history.Newest.GetValueOrDefault(e.KeyValue.Key);
            if (previous?.Version != e.Previous?.ModRevision)
                previous = e.Previous is null ? null : await codec.DecodeAsync(e.Previous, cancel);
            var now = e.IsDelete ? previous!.AtVersion(e.KeyValue.ModRevision) : await codec.DecodeAsync(e.KeyValue, cancel);
            history.Newest[e.KeyValue.Key] = now;
            history.Changes.Add(new(now, previous, e.IsDelete), history.List.IsByNode);
            return true;
        }
        catch (StorageException failure) when (failure.Error == StorageError.Corrupt)
        {
            LogUnreadable(failure.Message);
            return false;
        }
    }

    private sealed record History(ResourceCache.Listing List, EventWindow Changes)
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
