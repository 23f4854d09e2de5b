using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// One resource in memory: the objects, the last changes, the watchers. It is filled by a list, and from then on the feed applies every
/// change; changes that come before the list is there are kept until it is. Writes come from the feed alone; only reads by node wait.
/// </summary>
internal sealed class ResourceCache(ValueCodec codec, ResourceCacheMetrics metrics, TimeProvider time)
{
    /// <summary>Guards all below but <see cref="_state"/>, which is only written under it.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<Scope, List<CacheWatcher>> _watchers = [];
    private readonly List<EtcdEvent> _early = [];
    private EventWindow _window = new(time);
    private Listing? _withoutHistory;
    private TaskCompletionSource _filled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? _epoch;
    private NodeIndex? _index;

    private volatile State _state = new(Snapshot.Empty, 0, IsFilled: false);

    /// <summary>The size of its objects as JSON.</summary>
    public long Bytes { get; private set; }

    /// <summary>What every key of the resource starts with in etcd.</summary>
    public string Root => codec.Root;

    public ValueCodec Codec => codec;

    /// <summary>The objects as they were from <see cref="State.Version"/> until the feed's revision, if that was read before.</summary>
    public State Current => _state;

    /// <summary>As <see cref="Current"/>, but it may leave out the objects of other nodes.</summary>
    public State CurrentOn(string? node)
    {
        if (node is null)
            return _state;
        lock (_gate)
            return _state with { Objects = _index?.Of(node) ?? _state.Objects };
    }

    /// <summary>Where its changes begin, if <see cref="Prepend"/> could still add the changes before that.</summary>
    public Listing? WithoutHistory
    {
        get
        {
            lock (_gate)
                return _state.IsFilled && _window.Floor == _withoutHistory?.Version ? _withoutHistory : null;
        }
    }

    /// <summary>Why the last list has not filled it; null if none has failed since one did.</summary>
    public string? ListFailure { get; set; }

    /// <summary>Completes when the cache is filled; fails when it was closed.</summary>
    public Task Filled
    {
        get
        {
            lock (_gate)
                return _filled.Task;
        }
    }

    /// <summary>Resets the cache, which may have missed changes. From now on changes are buffered for <see cref="TryJoin"/>.</summary>
    public void Restart(object epoch)
    {
        lock (_gate)
        {
            _epoch = epoch;
            _early.Clear();
            if (_state.IsFilled)
            {
                _state = _state with { IsFilled = false };
                _filled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
            EndWatchers(new StorageException(StorageError.Compacted, "the watch cache lists anew: changes may have been missed"));
        }
    }

    /// <summary>Forgets the changes kept so far, which the list will contain. They would pile up while a resource is unreadable.</summary>
    public void BeginList(object epoch)
    {
        lock (_gate)
        {
            if (_epoch == epoch)
                _early.Clear();
        }
    }

    /// <summary>Takes up a list that was begun after <see cref="Restart"/>; false where there was another restart since.</summary>
    public bool TryJoin(ObjectList list, object epoch)
    {
        var index = NodeIndex.Covers(codec.Resource) ? NodeIndex.TryBuild(list.Objects) : null;
        lock (_gate)
        {
            if (_epoch != epoch)
                return false;
            _index = index;
            _window.Restart(list.Version);
            _withoutHistory = new(list.Version, index is not null);
            metrics.Initialized(list.Objects.Count);
            Bytes = list.Objects.Sum(stored => (long)stored.Json.Length);
            Apply(_early, new State(Snapshot.From(list.Objects), list.Version, IsFilled: true));
            _early.Clear();
            _filled.TrySetResult();
            return true;
        }
    }

    /// <summary>Lets watches begin before a list, unless the cache has been filled again or has forgotten changes meanwhile.</summary>
    /// <param name="earlier">The changes up to that list; null if they cannot be had.</param>
    /// <param name="mayGetMore">They have no gap, so still earlier ones may follow.</param>
    public void Prepend(Listing list, EventWindow? earlier, bool mayGetMore)
    {
        lock (_gate)
        {
            if (WithoutHistory != list)
                return;
            _withoutHistory = null;
            if (earlier is null || earlier.Floor >= list.Version)
                return;
            _withoutHistory = mayGetMore ? new(earlier.Floor, list.IsByNode) : null;
            foreach (var change in _window.After(list.Version))
                earlier.Add(change, list.IsByNode);
            _window = earlier;
        }
    }

    /// <summary>Applies all changes that one revision made to this resource, at once.</summary>
    /// <exception cref="StorageException"><see cref="StorageError.Corrupt"/>: the cache must be filled again.</exception>
    public void Apply(IReadOnlyList<EtcdEvent> events)
    {
        lock (_gate)
        {
            if (_state.IsFilled)
                Apply(events, _state);
            else
                _early.AddRange(events);
        }
    }

    // Readers see the new state only once all events are in it.
    private void Apply(IReadOnlyList<EtcdEvent> events, State state)
    {
        var objects = state.Objects;
        var version = state.Version;
        var changes = new List<Change>(events.Count);
        foreach (var e in events)
        {
            if (e.KeyValue.ModRevision <= state.Version || ToChange(e, objects) is not { } change)
                continue; // in the list already
            objects = change.IsDelete ? objects.Without(change.Object.Key) : objects.With(change.Object);
            _index?.Apply(change);
            Bytes += (change.IsDelete ? 0 : change.Object.Json.Length) - (change.Previous?.Json.Length ?? 0);
            version = change.Version;
            changes.Add(change);
        }
        _state = new State(objects, version, IsFilled: true);
        foreach (var change in changes)
        {
            _window.Add(change, byNode: _index is not null);
            Dispatch(change);
        }
        metrics.Applied(changes.Count, objects.Count, version, _window.Capacity);
    }

    private Change? ToChange(EtcdEvent e, Snapshot objects)
    {
        var key = e.KeyValue.Key[Root.Length..];
        var previous = objects.Find(key);
        if (!e.IsDelete) // one string for all of an object's versions that are held
            return new Change(codec.Recent.Share(codec.Decode(previous?.Key ?? key, e.KeyValue)), previous, IsDelete: false);
        return previous is null ? null : new Change(previous.AtVersion(e.KeyValue.ModRevision), previous, IsDelete: true);
    }

    /// <summary>Notifies the watchers of the whole resource, of the namespace, of the single object and of its node.</summary>
    private void Dispatch(Change change)
    {
        var key = change.Object.Key;
        Dispatch(change, new(""));
        if (key.IndexOf('/') is var slash and > 0)
            Dispatch(change, new(key[..(slash + 1)]));
        Dispatch(change, new(key));
        if (_index is null)
            return;
        Dispatch(change, new("", change.Object.NodeName));
        if (change.Previous?.NodeName is { } before && before != change.Object.NodeName)
            Dispatch(change, new("", before));
    }

    private Scope ScopeOf(WatchQuery query) => new(query.Prefix, _index is not null && query.Prefix.Length == 0 ? query.NodeName : null);

    private void Dispatch(Change change, Scope scope)
    {
        if (!_watchers.TryGetValue(scope, out var watchers))
            return;
        for (var i = watchers.Count - 1; i >= 0; i--)
        {
            if (watchers[i].TryQueue(change))
                continue;
            var behind = $"the watcher fell more than {CacheWatcher.MostQueued} events behind";
            watchers[i].End(new StorageException(StorageError.SlowWatcher, behind), complete: change.Version - 1);
            watchers.RemoveAt(i);
            metrics.WatcherTerminated();
        }
    }

    public List<CacheWatcher> WatchersOfBookmarks()
    {
        lock (_gate)
            return [.. _watchers.Values.SelectMany(w => w).Where(w => w.WantsBookmarks)];
    }

    /// <summary>Forgets old changes. Watchers that have just had a bookmark can resume without them.</summary>
    public void ExpireHistory()
    {
        lock (_gate)
            _window.Expire();
    }

    /// <summary>Tells one watcher that it has seen everything up to <paramref name="version"/>.</summary>
    public void Bookmark(CacheWatcher watcher, long version)
    {
        lock (_gate)
            watcher.QueueBookmark(Math.Max(version, _state.Version));
    }

    /// <summary>Ends one watch, which has then seen everything up to <paramref name="version"/>.</summary>
    public void Finish(CacheWatcher watcher, long version)
    {
        lock (_gate)
        {
            Unsubscribe(watcher);
            watcher.End(null, Math.Max(version, _state.Version));
        }
    }

    /// <summary>A watcher that misses nothing after its start; null if the cache is not filled.</summary>
    /// <param name="query">What to watch.</param>
    /// <param name="feedRevision">The feed's revision, read before the call.</param>
    /// <exception cref="StorageException"><see cref="StorageError.Compacted"/>.</exception>
    public CacheWatcher? Subscribe(WatchQuery query, long feedRevision)
    {
        lock (_gate)
        {
            var state = CurrentOn(query.NodeName);
            if (!state.IsFilled)
                return null;
            if (query.SinceVersion is { } since && since < _window.Floor)
                throw new StorageException(StorageError.Compacted, $"too old resource version: {since} ({_window.Floor})")
                {
                    Version = _window.Floor,
                };
            var watcher = query.SinceVersion is { } start
                ? new CacheWatcher(query, start, null, _window.After(start, _index is null ? null : query.NodeName))
                : new CacheWatcher(query, Math.Max(feedRevision, state.Version), state.Objects.Under(query.Prefix), []);
            if (!_watchers.TryGetValue(ScopeOf(query), out var watchers))
                _watchers.Add(ScopeOf(query), watchers = []);
            watchers.Add(watcher);
            return watcher;
        }
    }

    /// <summary>The retained history of one key; null if changes since <paramref name="after"/> may be forgotten.</summary>
    public IReadOnlyList<KeyChange>? ChangesOf(string key, long after)
    {
        lock (_gate)
        {
            return !_state.IsFilled || after < _window.Floor
                ? null
                : [.. _window.After(after).Where(c => c.Object.Key == key).Select(c => new KeyChange(c.Version, c.IsDelete))];
        }
    }

    public void Unsubscribe(CacheWatcher watcher)
    {
        lock (_gate)
        {
            var scope = ScopeOf(watcher.Query);
            if (_watchers.TryGetValue(scope, out var watchers) && watchers.Remove(watcher) && watchers.Count == 0)
                _watchers.Remove(scope);
        }
    }

    /// <summary>Ends every watch; the cache is not used again.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _epoch = null;
            _state = new State(Snapshot.Empty, 0, IsFilled: false);
            _filled.TrySetResult();
            _filled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _filled.SetException(new StorageException(StorageError.Unavailable, "the resource is no longer served"));
            _ = _filled.Task.Exception; // observed here: nobody may be waiting
            EndWatchers(null);
        }
    }

    private void EndWatchers(StorageException? reason)
    {
        foreach (var watcher in _watchers.Values.SelectMany(w => w))
            watcher.End(reason);
        _watchers.Clear();
    }

    /// <summary>One filling of the cache.</summary>
    internal sealed class Listing(long version, bool isByNode)
    {
        public long Version => version;

        public bool IsByNode => isByNode;
    }

    /// <summary>Which changes wake a watcher.</summary>
    private readonly record struct Scope(string Prefix, string? Node = null);

    /// <param name="Objects">The objects.</param>
    /// <param name="Version">The revision of the last change among them, or of the list they came from.</param>
    /// <param name="IsFilled">Whether the objects are complete and being kept up to date.</param>
    internal sealed record State(Snapshot Objects, long Version, bool IsFilled);
}
