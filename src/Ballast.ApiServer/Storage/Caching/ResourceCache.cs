using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>One resource in memory: its objects, their last changes, and its watchers.</summary>
/// <remarks>
/// A list fills it, and the <see cref="WatchFeed"/> keeps it current. The two run side by side:
/// <code>
/// Restart     The feed is at revision 100. The cache is not filled, and reads go to etcd.
/// BeginList   A list is sent. etcd answers it at revision 102.
/// Apply       Meanwhile the feed brings 101, 102 and 103, which are buffered.
/// TryFill     The list arrives. It has 101 and 102 already, so only 103 is applied to it.
/// </code>
/// From then on, each change makes a new immutable <see cref="State"/>. Reads take no lock, except those for one node's objects.
/// </remarks>
internal sealed class ResourceCache(ValueCodec codec, ResourceCacheMetrics metrics, TimeProvider time)
{
    /// <summary>Guards all below but <see cref="_state"/>, which is only written under it.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<Scope, List<CacheWatcher>> _watchers = [];
    private readonly List<EtcdEvent> _buffered = [];
    private EventWindow _window = new(time);
    private HistoryMark? _historyStart;
    private TaskCompletionSource _filled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CacheGeneration? _generation;
    private NodeIndex? _index;

    private volatile State _state = new(Snapshot.Empty, 0, IsFilled: false);

    /// <summary>The size of its objects as JSON.</summary>
    public long Bytes { get; private set; }

    /// <summary>What every key of the resource starts with in etcd.</summary>
    public string Root => codec.Root;

    public ValueCodec Codec => codec;

    /// <summary>
    /// The newest objects. To know up to which revision they hold, read the feed's revision first: if that is 900 and the state's version
    /// is 40, nothing has changed from 40 to 900.
    /// </summary>
    public State Current => _state;

    /// <summary>As <see cref="Current"/>, but it may leave out the objects of other nodes.</summary>
    public State CurrentOn(string? node)
    {
        if (node is null)
            return _state;
        lock (_gate)
            return _state with { Objects = _index?.Of(node) ?? _state.Objects };
    }

    /// <summary>Where the kept changes begin, as long as <see cref="Prepend"/> can still add earlier ones. Otherwise null.</summary>
    public HistoryMark? HistoryStart
    {
        get
        {
            lock (_gate)
            {
                // Once the window has dropped a change, earlier ones would leave a gap.
                var canExtend = _state.IsFilled && _window.Floor == _historyStart?.Version;
                return canExtend ? _historyStart : null;
            }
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

    /// <summary>Resets the cache, which may have missed changes. From now on changes are buffered for <see cref="TryFill"/>.</summary>
    public void Restart(CacheGeneration generation)
    {
        lock (_gate)
        {
            _generation = generation;
            _buffered.Clear();
            if (_state.IsFilled)
            {
                _state = _state with { IsFilled = false };
                _filled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
            EndWatchers(new StorageException(StorageError.Compacted, "the watch cache lists anew: changes may have been missed"));
        }
    }

    /// <summary>Drops the buffered changes, which the list will contain. They would pile up while a resource is unreadable.</summary>
    public void BeginList(CacheGeneration generation)
    {
        lock (_gate)
        {
            if (_generation == generation)
                _buffered.Clear();
        }
    }

    /// <summary>Fills the cache from a list that was sent after <see cref="Restart"/>. False if the generation has changed.</summary>
    public bool TryFill(ObjectList list, CacheGeneration generation)
    {
        var index = NodeIndex.Covers(codec.Resource) ? NodeIndex.TryBuild(list.Objects) : null;
        lock (_gate)
        {
            if (_generation != generation)
                return false;
            _index = index;
            _window.Restart(list.Version);
            _historyStart = new HistoryMark(list.Version, isByNode: index is not null);
            metrics.Initialized(list.Objects.Count);
            Bytes = list.Objects.Sum(stored => (long)stored.Json.Length);
            Apply(_buffered, new State(Snapshot.From(list.Objects), list.Version, IsFilled: true));
            _buffered.Clear();
            _filled.TrySetResult();
            return true;
        }
    }

    /// <summary>
    /// Puts <see cref="EarlierChanges"/> in front of the kept ones, so that watches can begin earlier. It does nothing if the cache has
    /// been filled again, or has dropped changes, while they were fetched.
    /// </summary>
    /// <param name="start">The <see cref="HistoryStart"/> that they were fetched for.</param>
    /// <param name="earlier">The changes up to there; null if etcd could not give them.</param>
    /// <param name="mayGetMore">Whether they go back as far as was asked, so that asking for still earlier ones makes sense.</param>
    public void Prepend(HistoryMark start, EventWindow? earlier, bool mayGetMore)
    {
        lock (_gate)
        {
            if (HistoryStart != start)
                return;
            _historyStart = null;
            if (earlier is null || earlier.Floor >= start.Version)
                return;

            foreach (var change in _window.After(start.Version))
                earlier.Add(change, start.IsByNode);
            _window = earlier;
            if (mayGetMore)
                _historyStart = new HistoryMark(earlier.Floor, start.IsByNode);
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
                _buffered.AddRange(events);
        }
    }

    private void Apply(IReadOnlyList<EtcdEvent> events, State state)
    {
        var objects = state.Objects;
        var version = state.Version;
        var changes = new List<Change>(events.Count);
        foreach (var e in events)
        {
            if (e.KeyValue.ModRevision <= state.Version)
                continue; // The list has it already.
            var change = ToChange(e, objects);
            if (change is null)
                continue;

            objects = change.IsDelete ? objects.Without(change.Object.Key) : objects.With(change.Object);
            var newSize = change.IsDelete ? 0 : change.Object.Json.Length;
            var oldSize = change.Previous?.Json.Length ?? 0;
            Bytes += newSize - oldSize;
            _index?.Apply(change);
            version = change.Version;
            changes.Add(change);
        }

        // Readers see the new state only now that all events are in it.
        _state = new State(objects, version, IsFilled: true);
        foreach (var change in changes)
        {
            _window.Add(change, byNode: _index is not null);
            Dispatch(change);
        }
        metrics.Applied(changes.Count, objects.Count, version, _window.Capacity);
    }

    /// <returns>Null for the deletion of an object that the cache does not have.</returns>
    private Change? ToChange(EtcdEvent e, Snapshot objects)
    {
        var key = e.KeyValue.Key[Root.Length..];
        var previous = objects.Find(key);
        if (e.IsDelete)
        {
            if (previous is null)
                return null;
            return new Change(previous.AtVersion(e.KeyValue.ModRevision), previous, IsDelete: true);
        }

        // To save memory, all versions of an object share one string for their key.
        var decoded = codec.Decode(previous?.Key ?? key, e.KeyValue);
        return new Change(codec.Recent.Share(decoded), previous, IsDelete: false);
    }

    /// <summary>Notifies the watchers of the whole resource, of the namespace, of the single object and of its node.</summary>
    private void Dispatch(Change change)
    {
        var key = change.Object.Key;
        Dispatch(change, new Scope(Prefix: ""));
        var namespaceEnd = key.IndexOf('/');
        if (namespaceEnd > 0)
            Dispatch(change, new Scope(Prefix: key[..(namespaceEnd + 1)]));
        Dispatch(change, new Scope(Prefix: key));

        if (_index is null)
            return;
        var node = change.Object.NodeName;
        var previousNode = change.Previous?.NodeName;
        Dispatch(change, new Scope(Prefix: "", node));
        if (previousNode is not null && previousNode != node)
            Dispatch(change, new Scope(Prefix: "", previousNode));
    }

    private Scope ScopeOf(WatchQuery query)
    {
        var isByNode = _index is not null && query.Prefix.Length == 0;
        return new Scope(query.Prefix, isByNode ? query.NodeName : null);
    }

    private void Dispatch(Change change, Scope scope)
    {
        if (!_watchers.TryGetValue(scope, out var watchers))
            return;
        for (var i = watchers.Count - 1; i >= 0; i--)
        {
            if (watchers[i].TryQueue(change))
                continue;

            // Waiting for a slow watcher would hold up all others. Its client watches again from where it is.
            var behind = $"the watcher fell more than {CacheWatcher.MostQueued} events behind";
            watchers[i].End(new StorageException(StorageError.SlowWatcher, behind), queuedUpTo: change.Version - 1);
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

            CacheWatcher watcher;
            if (query.SinceVersion is { } since)
            {
                watcher = new CacheWatcher(query, since, initial: null, backlog: ChangesSince(since, query));
            }
            else
            {
                var now = Math.Max(feedRevision, state.Version);
                watcher = new CacheWatcher(query, now, initial: state.Objects.Under(query.Prefix), backlog: []);
            }

            var scope = ScopeOf(query);
            if (!_watchers.TryGetValue(scope, out var watchers))
            {
                watchers = [];
                _watchers.Add(scope, watchers);
            }
            watchers.Add(watcher);
            return watcher;
        }
    }

    private List<Change> ChangesSince(long version, WatchQuery query)
    {
        if (version < _window.Floor)
        {
            var message = $"too old resource version: {version} ({_window.Floor})";
            throw new StorageException(StorageError.Compacted, message) { Version = _window.Floor };
        }
        return _window.After(version, _index is null ? null : query.NodeName);
    }

    /// <summary>The kept history of one key; null if changes since <paramref name="after"/> may have been dropped.</summary>
    public IReadOnlyList<KeyChange>? ChangesOf(string key, long after)
    {
        lock (_gate)
        {
            if (!_state.IsFilled || after < _window.Floor)
                return null;
            var ofKey = _window.After(after).Where(change => change.Object.Key == key);
            return [.. ofKey.Select(change => new KeyChange(change.Version, change.IsDelete))];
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
            _generation = null;
            _state = new State(Snapshot.Empty, 0, IsFilled: false);

            // Those who wait are woken, find the cache not filled, wait again, and get the exception.
            _filled.TrySetResult();
            _filled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _filled.SetException(new StorageException(StorageError.Unavailable, "the resource is no longer served"));
            _ = _filled.Task.Exception; // Nobody may be waiting, so it is observed here.
            EndWatchers(null);
        }
    }

    private void EndWatchers(StorageException? reason)
    {
        foreach (var watcher in _watchers.Values.SelectMany(w => w))
            watcher.End(reason);
        _watchers.Clear();
    }

    /// <summary>The revision where the kept changes begin. Compared by reference, to notice that the cache was filled again.</summary>
    internal sealed class HistoryMark(long version, bool isByNode)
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
