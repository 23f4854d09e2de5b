using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Supervision;
using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>A server's storage: etcd, one watch on it, and one cache per resource. Starts at once; disposing ends every watch.</summary>
public sealed partial class CachedStorage : IStorage
{
    private static readonly TimeSpan BookmarkInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(1); // as long as a request may take
    private static readonly TimeSpan CountInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FillRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SizeTimeout = TimeSpan.FromMilliseconds(500);

    private readonly EtcdClient _etcd;
    private readonly string _root;
    private readonly StorageFormat _format;
    private readonly StorageMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger<CachedStorage> _log;
    private readonly SharedLeases _leases;
    private readonly WriteEpoch _epoch;
    private readonly WatchFeed _feed;
    private readonly EarlierChanges _earlier;
    private readonly SharedRead<long> _currentRevision;
    private readonly EtcdProbe _probe;
    private readonly Supervisor _background;

    /// <summary>Guards the resources; by prefix.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Resource> _resources = [];
    private volatile UncachedObjectStore? _events;

    /// <param name="etcd">The caller's to dispose of, after this.</param>
    /// <param name="root">What every key starts with: <c>/registry/</c>.</param>
    /// <param name="compactionInterval">How often old revisions are dropped; zero for never.</param>
    /// <param name="metrics">Receives the metrics.</param>
    /// <param name="time">For intervals and waits.</param>
    /// <param name="logs">Creates the loggers.</param>
    /// <param name="format">How values are written; null for plain JSON.</param>
    public CachedStorage(
        EtcdClient etcd,
        string root,
        TimeSpan compactionInterval,
        StorageMetrics metrics,
        TimeProvider time,
        ILoggerFactory logs,
        StorageFormat? format = null
    )
    {
        _etcd = etcd;
        _root = root;
        _format = format ?? new();
        _metrics = metrics;
        _time = time;
        _log = logs.CreateLogger<CachedStorage>();
        _leases = new SharedLeases(etcd.Leases, time);
        _feed = new WatchFeed(etcd.KeyValues, etcd.Watches, time, logs.CreateLogger<WatchFeed>())
        {
            NeedsFilling = (cache, generation) => _ = FillAsync(cache, generation),
        };
        _probe = new(etcd.KeyValues.CurrentRevisionAsync, time);
        _currentRevision = new SharedRead<long>(ReadCurrentRevisionAsync, time);
        Freshness = new(TryCatchUpAsync, time);
        _epoch = new WriteEpoch(etcd.KeyValues);
        var raw = new ValueCodec(root, EtcdRawStore.Metered, _format);
        Raw = new EtcdRawStore(
            etcd,
            new EtcdWriter(etcd.KeyValues, _epoch, root, raw, EtcdRawStore.Metered, metrics, history: null),
            raw,
            metrics
        );
        var compactor = new Compactor(etcd.KeyValues, compactionInterval, time, logs.CreateLogger<Compactor>());
        _background = new(logs.CreateLogger<CachedStorage>());
        _earlier = new(etcd.Watches, _feed, time, logs.CreateLogger<EarlierChanges>(), _background.Stopping);
        _ = _background.Start("etcd watch", _feed.RunAsync);
        _ = _background.Start("compaction", compactor.RunAsync);
        _ = _background.Start("bookmarks", BookmarkAsync);
        _ = _background.Start("count of events", CountEventsRegularlyAsync);
    }

    /// <summary>Faults when a part of the storage fails, after which it must not be used. Never completes otherwise.</summary>
    public Task Failed => _background.Failed;

    public IRawStore Raw { get; }

    internal Func<long> MemoryOfHost { get; set; } =
        () => OperatingSystem.IsLinux() ? MachineMemory.Limit() : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    internal Freshness Freshness { get; }

    /// <summary>For how long <see cref="ProbeAsync"/> has had no answer from etcd.</summary>
    internal TimeSpan UnavailableFor => _probe.UnavailableFor;

    /// <inheritdoc cref="EtcdProbe.HasJustAnswered"/>
    internal bool HasJustAnswered => _probe.HasJustAnswered;

    internal string Root => _root;

    internal StorageFormat Format => _format;

    public string? NotReadyBecause
    {
        get
        {
            if (_feed.NotReadyBecause is { } reason)
                return reason;
            lock (_gate)
            {
                var waiting = _resources
                    .Where(r => !r.Value.Cache.Current.IsFilled)
                    .Select(r => r.Value.Cache.ListFailure is { } failure ? $"{r.Key} ({failure})" : r.Key)
                    .Order(StringComparer.Ordinal)
                    .ToList();
                return waiting.Count == 0 ? null : "not filled yet: " + string.Join(", ", waiting);
            }
        }
    }

    public IObjectStore Open(string prefix, GroupResource resource)
    {
        lock (_gate)
        {
            if (prefix == UncachedObjectStore.Prefix)
            {
                _events ??= OpenUncached(prefix, resource);
                return _events;
            }
            if (_resources.TryGetValue(prefix, out var open))
                return open.Store;
            var codec = new ValueCodec($"{_root}{prefix}/", resource, _format);
            var metrics = new ResourceCacheMetrics(_metrics, resource);
            var cache = new ResourceCache(codec, metrics, _time);
            var writer = new EtcdWriter(_etcd.KeyValues, _epoch, _root, codec, resource, _metrics, new CachedHistory(cache, _feed));
            var etcd = new EtcdObjectStore(_etcd, writer, _leases, codec, resource, _metrics, _time);
            var store = new CachedObjectStore(etcd, cache, _feed, _earlier, _currentRevision, metrics, _time);
            _resources.Add(prefix, new Resource(etcd, writer, cache, store));
            _feed.Add(cache);
            return store;
        }
    }

    private UncachedObjectStore OpenUncached(string prefix, GroupResource resource)
    {
        var codec = new ValueCodec($"{_root}{prefix}/", resource, _format);
        var writer = new EtcdWriter(_etcd.KeyValues, _epoch, _root, codec, resource, _metrics, history: null);
        var etcd = new EtcdObjectStore(_etcd, writer, _leases, codec, resource, _metrics, _time);
        return new(
            etcd,
            _feed,
            codec.Root,
            [_metrics.ObjectsOf(resource), _metrics.ResourceObjects.WithLabels(resource.Group, resource.Resource)]
        );
    }

    private Task CountEventsAsync(CancellationToken cancel) => _events?.CountAsync(_etcd.KeyValues, cancel) ?? Task.CompletedTask;

    /// <summary>A key of a resource that is open.</summary>
    internal LeasedKey Lease(string prefix, string key, TimeSpan ttl)
    {
        lock (_gate)
            return new(key, ttl, _etcd.Leases, _resources[prefix].Writer, _resources[prefix].Store);
    }

    public void Close(string prefix)
    {
        lock (_gate)
        {
            if (!_resources.Remove(prefix, out var closed))
                return;
            _feed.Remove(closed.Cache);
            closed.Cache.Close();
        }
    }

    public ValueTask<string?> ProbeAsync(CancellationToken cancel) => new(_probe.AskAsync(cancel));

    /// <summary>
    /// Updates the metrics of sizes, and of the Events' number. If etcd does not answer within 0.5 s, its last values stay.
    /// </summary>
    public async Task MeasureSizeAsync(CancellationToken cancel)
    {
        _metrics.Memory.Update(Caches(), MemoryOfHost());
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(SizeTimeout);
        var counting = CountEventsAsync(timeout.Token);
        var sizes = await Task.WhenAll(_etcd.Endpoints.Select(SizeOfAsync));
        if (sizes.Max() is { } bytes)
            _metrics.SetDatabaseSize(bytes);
        await counting;

        async Task<long?> SizeOfAsync(Uri member)
        {
            try
            {
                return (await _etcd.Maintenance.StatusAsync(member, timeout.Token)).DatabaseSize;
            }
            catch (Exception unavailable) when (unavailable is EtcdException or OperationCanceledException)
            {
                return null; // The other metrics matter most while etcd is down.
            }
        }
    }

    private List<ResourceCache> Caches()
    {
        lock (_gate)
            return [.. _resources.Values.Select(resource => resource.Cache)];
    }

    /// <summary>Waits until the caches, and this server's own readers of them, have all that was written before the call.</summary>
    internal async Task<bool> TryCatchUpAsync()
    {
        try
        {
            var stop = _background.Stopping;
            var revision = await _currentRevision.AskAsync(stop);
            if (!await _feed.WaitAsync(revision, CatchUpTimeout, stop))
                return false;
            await _feed.Followers.CatchUpAsync(stop);
            return true;
        }
        catch (Exception failure) when (failure is StorageException || _background.Stopping.IsCancellationRequested)
        {
            return false; // The health checks say why.
        }
    }

    private async Task<long> ReadCurrentRevisionAsync()
    {
        var seen = _feed.Revision;
        try
        {
            var revision = await _etcd.KeyValues.CurrentRevisionAsync(_background.Stopping);
            if (revision < seen)
                _feed.ReportReplacedData(revision, seen);
            return revision;
        }
        catch (EtcdException e)
        {
            throw e.ToStorage();
        }
    }

    /// <summary>Lists the resource for its cache, until a list succeeds or the resource is closed.</summary>
    private async Task FillAsync(ResourceCache cache, CacheGeneration generation)
    {
        try
        {
            await Task.Yield(); // The feed calls this while it holds its lock.
            while (StoreOf(cache) is { } store)
            {
                try
                {
                    cache.BeginList(generation);
                    var list = await store.ListAsync(new ListQuery(""), _background.Stopping);

                    // This fails if a new generation has begun meanwhile, but then another call of this method is under way.
                    cache.TryFill(list, generation);
                    cache.ListFailure = null;
                    return;
                }
                catch (StorageException e)
                {
                    cache.ListFailure = e.Message;
                    LogNotFilled(cache.Root, e.Message);
                    await Task.Delay(FillRetry, _time, _background.Stopping);
                }
            }
        }
        catch (OperationCanceledException) when (_background.Stopping.IsCancellationRequested)
        {
            // The storage was disposed.
        }
    }

    /// <summary>Null when the resource was closed meanwhile.</summary>
    private EtcdObjectStore? StoreOf(ResourceCache cache)
    {
        lock (_gate)
            return _resources.Values.FirstOrDefault(r => r.Cache == cache)?.Etcd;
    }

    private async Task BookmarkAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(BookmarkInterval, _time);
        while (await timer.WaitForNextTickAsync(stop))
            await _feed.BookmarkAsync(stop);
    }

    private async Task CountEventsRegularlyAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(CountInterval, _time);
        while (await timer.WaitForNextTickAsync(stop))
            await CountEventsAsync(stop);
    }

    public async ValueTask DisposeAsync()
    {
        await _background.DisposeAsync();
        lock (_gate)
        {
            foreach (var resource in _resources.Values)
                resource.Cache.Close();
        }
    }

    [LoggerMessage(LogLevel.Warning, "cannot list {Root} for its cache, trying again: {Reason}")]
    private partial void LogNotFilled(string root, string reason);

    private sealed record Resource(EtcdObjectStore Etcd, EtcdWriter Writer, ResourceCache Cache, IObjectStore Store);
}
