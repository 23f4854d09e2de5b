using Ballast.ApiServer.Storage.Encryption;
using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>The one etcd watch of a server. It feeds every <see cref="ResourceCache"/>.</summary>
/// <remarks>
/// It watches all keys, not only those below <c>/registry/</c>, so every revision of etcd shows up here. Suppose that Secrets were last
/// changed at revision 40, and a consistent read needs revision 900. When the feed has seen 900, we know that the cache of Secrets is
/// current, although it has had no event. A watch for each resource would need etcd's progress notifications for that, which can overtake
/// events before 3.4.25 and 3.5.8. One watch also costs etcd less. Other programs' keys are received and dropped.
/// <para>
/// When the watch cannot resume where it was, all caches are filled again. That begins a new <see cref="CacheGeneration"/>.
/// </para>
/// </remarks>
internal sealed partial class WatchFeed(IKeyValues keyValues, IWatches watches, TimeProvider time, ILogger<WatchFeed> log)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StallInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan KeyTimeout = TimeSpan.FromSeconds(1);

    private readonly RevisionClock _clock = new(time);

    /// <summary>Guards <see cref="_generation"/>, <see cref="_restart"/>, and the writing of <see cref="_caches"/>.</summary>
    private readonly Lock _gate = new();
    private volatile Dictionary<string, ResourceCache> _caches = [];
    private CacheGeneration? _generation;
    private CancellationTokenSource? _restart;

    /// <summary>Raised with each cache that must be filled, and its generation for <see cref="ResourceCache.TryFill"/>.</summary>
    public required Action<ResourceCache, CacheGeneration> NeedsFilling { private get; init; }

    public long Revision => _clock.Revision;

    public IEnumerable<ResourceCache> Caches => _caches.Values;

    public Followers Followers { get; } = new(time);

    /// <summary>Why the watch is down; null while it is running.</summary>
    public string? NotReadyBecause { get; private set; } = "the etcd watch has not started";

    public ValueTask<bool> WaitAsync(long revision, TimeSpan timeout, CancellationToken cancel) =>
        _clock.WaitAsync(revision, timeout, cancel);

    public ResourceCache? CacheOf(EtcdEvent e) => CacheOf(e, _caches);

    public void Add(ResourceCache cache)
    {
        lock (_gate)
        {
            _caches = new Dictionary<string, ResourceCache>(_caches) { { cache.Root, cache } };
            if (_generation is not null)
                Restart(cache, _generation);
        }
    }

    public void Remove(ResourceCache cache)
    {
        lock (_gate)
            _caches = _caches.Where(c => c.Value != cache).ToDictionary();
    }

    /// <summary>
    /// etcd is at <paramref name="revision"/>, although the feed has already seen the later <paramref name="seen"/>. So its data was
    /// replaced by older data, as by a restore, and all caches are wrong. They answer no more reads until they are filled again.
    /// </summary>
    public void ReportReplacedData(long revision, long seen)
    {
        LogReplaced(revision, seen);
        lock (_gate)
        {
            _generation = new CacheGeneration();
            foreach (var cache in _caches.Values)
                cache.Restart(_generation);
            _restart?.Cancel();
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            using var restart = CancellationTokenSource.CreateLinkedTokenSource(stop);
            try
            {
                var start = await keyValues.CurrentRevisionAsync(stop);
                BeginGeneration(start, restart);
                while (true)
                    await FollowUntilStalledAsync(restart.Token);
            }
            catch (EtcdException e)
            {
                NotReadyBecause = e.Message;
                LogLost(e.Message);
                if (e.Error != EtcdError.Compacted)
                    await Task.Delay(RestartDelay, time, stop);
            }
            catch (OperationCanceledException) when (restart.IsCancellationRequested && !stop.IsCancellationRequested)
            {
                // ReportReplacedData has asked for the restart.
            }
            catch (Exception e) when (!stop.IsCancellationRequested)
            {
                // No member or connection failure may stall the caches.
                NotReadyBecause = e.Message;
                LogFailed(e);
                await Task.Delay(RestartDelay, time, stop);
            }
            finally
            {
                lock (_gate)
                    _restart = null;
            }
        }
    }

    /// <summary>Resumes from the last revision seen and runs until the watch stalls while etcd advances.</summary>
    private async Task FollowUntilStalledAsync(CancellationToken restart)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(restart);
        var stallDetector = CancelWhenStalledAsync(stalled);
        try
        {
            await foreach (var batch in watches.WatchAsync(KeyRange.All, Revision + 1, withPrevious: false, stalled.Token))
            {
                await FetchEncryptionKeysAsync(batch, stalled.Token);
                Dispatch(batch);
            }
        }
        catch (OperationCanceledException) when (stalled.IsCancellationRequested && !restart.IsCancellationRequested)
        {
            LogStalled(Revision);
        }
        finally
        {
            await stalled.CancelAsync();
            await stallDetector;
        }
    }

    /// <summary>
    /// A member that answers can still keep a watch waiting (3.4 does, when large reads fill the connection). A watch is stalled if it did
    /// not advance for a whole interval, though etcd was ahead of it at the interval's start.
    /// </summary>
    private async Task CancelWhenStalledAsync(CancellationTokenSource stalled)
    {
        long seenAtStart = 0;
        var wasBehind = false;
        try
        {
            while (true)
            {
                await Task.Delay(StallInterval, time, stalled.Token);
                var seen = Revision;
                if (wasBehind && seen == seenAtStart)
                    break;

                seenAtStart = seen;
                wasBehind = await IsEtcdAheadOfAsync(seen, stalled.Token);
            }
            await stalled.CancelAsync();
        }
        catch (OperationCanceledException) when (stalled.IsCancellationRequested)
        {
            // The watch has ended.
        }
    }

    private async Task<bool> IsEtcdAheadOfAsync(long revision, CancellationToken cancel)
    {
        try
        {
            return await keyValues.CurrentRevisionAsync(cancel) > revision;
        }
        catch (EtcdException)
        {
            return false; // No member answers, which is not the watch's fault.
        }
    }

    private void BeginGeneration(long start, CancellationTokenSource restart)
    {
        lock (_gate)
        {
            _generation = new CacheGeneration();
            _restart = restart;
            foreach (var cache in _caches.Values)
                Restart(cache, _generation);
        }
        _clock.Set(start);
        NotReadyBecause = null;
    }

    private void Restart(ResourceCache cache, CacheGeneration generation)
    {
        cache.Restart(generation);
        NeedsFilling(cache, generation);
    }

    /// <summary>
    /// The first value that another server encrypts through KMS needs a call to the plugin. All resources wait for that, so the wait is
    /// short. If the key does not come, only that value's cache starts over.
    /// </summary>
    private async ValueTask FetchEncryptionKeysAsync(EtcdEventBatch batch, CancellationToken cancel)
    {
        for (var i = 0; i < batch.Events.Count; i++)
        {
            var e = batch.Events[i];
            if (!ProviderChain.IsEncrypted(e.KeyValue.Value.Span))
                continue;
            var cache = CacheOf(e);
            if (cache is null || !cache.Current.IsFilled)
                continue;
            try
            {
                await cache.Codec.FetchKeyAsync(e.KeyValue, cancel).AsTask().WaitAsync(KeyTimeout, time, cancel);
            }
            catch (Exception failure) when (failure is StorageException or TimeoutException)
            {
                LogCorrupt($"the key of {e.KeyValue.Key} is not available: {failure.Message}");
                lock (_gate)
                    Restart(cache, _generation!);
            }
        }
    }

    /// <summary>
    /// Hands each cache all its changes of one revision together, so that no reader sees half a transaction. An expired lease, for
    /// example, removes many keys in one.
    /// </summary>
    private void Dispatch(EtcdEventBatch batch)
    {
        var caches = _caches;
        var events = batch.Events;
        var first = 0;
        while (first < events.Count)
        {
            var count = CountOfSameRevision(events, first);
            if (count == 1)
            {
                // The usual case needs no grouping.
                Apply(CacheOf(events[first], caches), [events[first]]);
            }
            else
            {
                foreach (var ofOneCache in events.Skip(first).Take(count).GroupBy(e => CacheOf(e, caches)))
                    Apply(ofOneCache.Key, [.. ofOneCache]);
            }
            first += count;
        }

        // This comes last: whoever waits for the revision must find it in the caches.
        _clock.Set(batch.Revision);
    }

    private static int CountOfSameRevision(IReadOnlyList<EtcdEvent> events, int first)
    {
        var revision = events[first].KeyValue.ModRevision;
        var end = first + 1;
        while (end < events.Count && events[end].KeyValue.ModRevision == revision)
            end++;
        return end - first;
    }

    private void Apply(ResourceCache? cache, IReadOnlyList<EtcdEvent> events)
    {
        try
        {
            cache?.Apply(events);
        }
        catch (StorageException e) when (e.Error == StorageError.Corrupt)
        {
            LogCorrupt(e.Message);
            lock (_gate)
                Restart(cache!, _generation!);
        }
    }

    /// <summary>
    /// The cache with the longest root that the key starts with: <c>/registry/services/specs/</c> before <c>/registry/services/</c>.
    /// </summary>
    private static ResourceCache? CacheOf(EtcdEvent e, Dictionary<string, ResourceCache> caches)
    {
        var key = e.KeyValue.Key.AsSpan();
        var byRoot = caches.GetAlternateLookup<ReadOnlySpan<char>>();
        for (var end = key.LastIndexOf('/'); end > 0; end = key[..end].LastIndexOf('/'))
        {
            if (byRoot.TryGetValue(key[..(end + 1)], out var cache))
                return cache;
        }
        return null;
    }

    /// <summary>
    /// Passes the revision on to watchers that asked for bookmarks. Requests would wait behind thousands of those, so they go out in
    /// batches. The last batch leaves within 10 s, before a cache forgets the changes since its watchers' previous bookmark.
    /// </summary>
    public async Task BookmarkAsync(CancellationToken stop)
    {
        const int SmallestBatch = 100;
        const int MostBatches = 200;
        var pause = TimeSpan.FromMilliseconds(50);

        var caches = _caches.Values.ToList();
        var watchers = caches.SelectMany(cache => cache.WatchersOfBookmarks(), (cache, watcher) => (cache, watcher)).ToList();
        var batchSize = Math.Max(SmallestBatch, watchers.Count / MostBatches + 1);
        foreach (var (index, (cache, watcher)) in watchers.Index())
        {
            if (index > 0 && index % batchSize == 0)
                await Task.Delay(pause, time, stop);
            cache.Bookmark(watcher, Revision);
        }
        foreach (var cache in caches)
            cache.ExpireHistory();
    }

    [LoggerMessage(LogLevel.Warning, "etcd watch lost, relisting all caches: {Reason}")]
    private partial void LogLost(string reason);

    [LoggerMessage(LogLevel.Warning, "etcd has advanced, but its watch has been silent since revision {Revision}: restarting it")]
    private partial void LogStalled(long revision);

    [LoggerMessage(LogLevel.Error, "etcd watch failed, relisting all caches")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(LogLevel.Error, "etcd is at revision {Revision}, but had been at {Seen}: its data was replaced; relisting all caches")]
    private partial void LogReplaced(long revision, long seen);

    [LoggerMessage(LogLevel.Error, "{Reason}; its resource is served from etcd until that is fixed")]
    private partial void LogCorrupt(string reason);
}
