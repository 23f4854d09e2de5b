using Ballast.ApiMachinery.Objects;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Informers;

/// <summary>Keeps a <see cref="Store{T}"/> in sync with the API and notifies handlers of every change.</summary>
/// <remarks>
/// <para>
/// Guaranteed: one loop changes the store and then calls the handlers, one after the other, in the order they were added; when a handler
/// runs, the store already shows the change, and after a list all of it. The changes of one object come in the order they happened. After a
/// lost connection the store catches up by itself. A delete that was missed is reported with the last state that was known.
/// </para>
/// <para>
/// Not guaranteed: any order between different objects; that every intermediate state is seen (a relist shows only the newest); that the
/// store is current (it lags the server slightly, and more while no server answers); that an object in a handler still exists.
/// </para>
/// <para>
/// A handler must be quick and must not block: it puts a key into a queue. An object that cannot be decoded, or that an index throws for,
/// is logged once per version and skipped. <c>managedFields</c> are dropped: nobody here reads them, and the server keeps them when they
/// are absent from an update. Objects share the parts that are equal (<see cref="SharedParts"/>), so no part may be changed in place.
/// </para>
/// </remarks>
public sealed class Informer<T> : IInformer
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    // Sharing has a price of its own, in time at the start and in memory, which a few objects do not repay.
    private const int ShareFrom = 500;

    private readonly Reflector<T> _reflector;
    private readonly GroupVersionResource _resource;
    private readonly ILogger _logger;
    private readonly Dictionary<ObjectKey, V1ObjectMeta> _leftOut = []; // as they were logged
    private readonly List<Handler> _handlers = [];
    private readonly Queue<(Action<Handler, T?, T?> Notify, T? Was, T? Now)> _news = []; // in the store, but handlers not yet notified
    private readonly Queue<T> _added = []; // the same for new objects
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _version; // written by the loop alone
    private bool _started;
    private ResourceList<Received<T>>? _inherited;
    private int _decoded; // since the last change to the store: the items of a list so far

    public Informer(ResourceClient<T> client, ListScope scope, TimeProvider time, ILogger logger)
    {
        _resource = client.Resource;
        _logger = logger;
        _reflector = new Reflector<T>(client, scope, Decode, time, Random.Shared, logger);
    }

    public Store<T> Store { get; } = new();

    /// <summary>Reduces each object to what its readers need, before it is stored. What it returns must never be written back.</summary>
    public Func<T, T>? Transform { get; init; }

    /// <summary>
    /// Raised after a list has replaced the store's contents and the handlers have run. Objects created and deleted before the list are
    /// never reported. The list may be older than responses received since: check <see cref="HasReached"/>. Handlers must be quick.
    /// </summary>
    public event Action? Listed;

    /// <summary>
    /// True once the store reflects this resourceVersion or a later one. A handler or <see cref="Listed"/> is called after that. This
    /// always happens eventually, because versions only increase, even across a restore.
    /// </summary>
    public bool HasReached(long version) => version <= Volatile.Read(ref _version);

    /// <summary>True once the first list is in the store and its handlers have run.</summary>
    public bool HasSynced => _synced.Task.IsCompletedSuccessfully;

    /// <summary>It has lost its watch, and may be missing changes.</summary>
    public bool IsInterrupted => _reflector.IsInterrupted;

    /// <summary>Completes when <see cref="HasSynced"/> becomes true.</summary>
    public Task WaitForSyncAsync(CancellationToken cancel) => _synced.Task.WaitAsync(cancel);

    /// <inheritdoc/>
    public Task CatchUpAsync(CancellationToken cancel) => _reflector.CatchUpAsync(cancel);

    /// <summary>Adds handlers; before <see cref="RunAsync"/> only, so that none misses a change.</summary>
    /// <param name="added">Called for a new object, and for every existing object at startup.</param>
    /// <param name="updated">The object before and after. A relist reports only objects whose resourceVersion changed.</param>
    /// <param name="deleted">The last state known.</param>
    public void AddHandler(Action<T>? added = null, Action<T, T>? updated = null, Action<T>? deleted = null)
    {
        if (_started)
            throw new InvalidOperationException($"the {typeof(T).Name} informer is already running: add handlers before it starts");
        _handlers.Add(new(added, updated, deleted));
    }

    /// <summary>One handler for every change: it gets the newest state, for a delete the last one.</summary>
    public void AddHandler(Action<T> changed) => AddHandler(changed, (_, now) => changed(now), changed);

    /// <summary>Also hears of the objects that are left out of the store.</summary>
    public void AddMetadataHandler(Action<V1ObjectMeta> seen, Action<V1ObjectMeta> gone)
    {
        AddHandler(item => seen(item.Metadata), (_, item) => seen(item.Metadata), item => gone(item.Metadata));
        _handlers[^1] = _handlers[^1] with { LeftOut = seen, LeftOutGone = gone };
    }

    /// <summary>
    /// Fills the store with what an earlier process knew; before <see cref="RunAsync"/> only. This does not count as a sync: handlers
    /// hear of these objects together with the first list, which replaces them.
    /// </summary>
    public void Seed(IEnumerable<T> items)
    {
        foreach (var item in items)
        {
            Store.Set(item);
            _news.Enqueue((static (h, _, now) => h.Added?.Invoke(now!), null, item));
        }
    }

    /// <summary>Lists and watches until cancelled, retrying on any server failure.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        _started = true;
        var caughtUp = ResumeAsync(cancel);
        await _reflector.RunAsync(Replace, Apply, cancel);
        await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It fails only by the cancellation.
    }

    /// <summary>
    /// Goes on where an informer of the same kind and scope has stopped, without a list; before <see cref="RunAsync"/> only.
    /// </summary>
    internal void Inherit(Informer<T> stopped)
    {
        if ((_reflector.Version = stopped._reflector.Version) is not { } version)
            return;
        _inherited = stopped._inherited
            ?? new()
            {
                Metadata = new() { ResourceVersion = version },
                Items = [.. stopped.Store.List().Select(item => new Received<T>(item, item.Metadata, null))],
            };
    }

    /// <summary>What was inherited is old, so it does not count as a sync until the rest has come.</summary>
    private async Task ResumeAsync(CancellationToken cancel)
    {
        if (_inherited is not { } known)
            return;
        _inherited = null;
        Fill(known);
        await CatchUpAsync(cancel);
        _synced.TrySetResult();
    }

    private Received<T> Decode(ArraySegment<byte> json)
    {
        json = RawJson.WithoutManagedFields(json);
        var received = Store.Count + ++_decoded < ShareFrom ? Received<T>.From(json) : Received<T>.From(json, SharedParts.Read<T>);
        if (received.Object is not { } item)
            return received;
        item = Transform?.Invoke(item) ?? item;
        return new(item, item.Metadata, null);
    }

    private void Replace(ResourceList<Received<T>> list)
    {
        Fill(list);
        _synced.TrySetResult();
    }

    private void Fill(ResourceList<Received<T>> list)
    {
        var gone = Store.List().Select(ObjectKey.Of).Concat(_leftOut.Keys).ToHashSet();
        foreach (var item in list.Items)
        {
            gone.Remove(item.Key);
            Set(item);
        }
        foreach (var key in gone)
            Remove(key, null);
        Reach(list.Metadata.ResourceVersion);
        Listed?.Invoke();
    }

    private void Apply(WatchEvent<Received<T>> change)
    {
        if (change.Type == WatchEventType.Deleted)
            Remove(change.Object.Key, change.Object.Object);
        else
            Set(change.Object);
        Reach(change.Object.Metadata.ResourceVersion);
    }

    /// <summary>Records that the store has reached this version, so handlers called from now on can rely on it.</summary>
    private void Reach(string resourceVersion)
    {
        _decoded = 0;
        Volatile.Write(ref _version, Math.Max(_version, ResourceVersions.Parse(resourceVersion)));
        while (_news.TryDequeue(out var news))
            Notify(news.Notify, news.Was, news.Now);
        // A list does not show the order of its changes. What is new may need the room of what has ended, as a pod on its node does.
        while (_added.TryDequeue(out var item))
            Notify(static (h, _, now) => h.Added?.Invoke(now!), null, item);
    }

    private void Set(Received<T> received)
    {
        if (_leftOut.TryGetValue(received.Key, out var former) && former.Uid != received.Metadata.Uid)
            Remove(received.Key, null);
        if (received.Object is not { } item)
        {
            LeaveOut(received);
            return;
        }
        T? old;
        try
        {
            old = Store.Set(item);
        }
        catch (Exception fault)
        {
            LeaveOut(received with { Object = null, Fault = fault });
            return;
        }
        _leftOut.Remove(received.Key);
        if (old is null)
            _added.Enqueue(item);
        else if (old.Metadata.Uid != item.Metadata.Uid)
        {
            // Deleted and recreated while we were not watching: two different objects with the same name.
            _news.Enqueue((static (h, was, _) => h.Deleted?.Invoke(was!), old, null));
            _added.Enqueue(item);
        }
        else if (old.Metadata.ResourceVersion != item.Metadata.ResourceVersion)
            _news.Enqueue((static (h, was, now) => h.Updated?.Invoke(was!, now!), old, item));
    }

    /// <remarks>
    /// The last usable version stays in the store. The object still exists, and reporting a delete would make consumers stop its processes
    /// or replace it. Consumers already tolerate stale state, and the server rejects writes based on it.
    /// </remarks>
    private void LeaveOut(Received<T> item)
    {
        if (Store.Get(item.Key) is { } known && known.Metadata.Uid != item.Metadata.Uid)
            Remove(item.Key, null); // that was another object of the same name
        var version = item.Metadata.ResourceVersion;
        if (_leftOut.GetValueOrDefault(item.Key)?.ResourceVersion == version)
            return;
        _leftOut[item.Key] = item.Metadata;
        _handlers.ForEach(handler => handler.LeftOut?.Invoke(item.Metadata));
        _logger.LogError(item.Fault, "{Resource} {Key} is left out: its version {Version} cannot be used", _resource, item.Key, version);
    }

    private void Remove(ObjectKey key, T? last)
    {
        if (_leftOut.Remove(key, out var unusable))
        {
            foreach (var handler in _handlers)
                handler.LeftOutGone?.Invoke(unusable);
        }
        if (Store.Remove(key) is { } known)
            _news.Enqueue((static (h, was, _) => h.Deleted?.Invoke(was!), last ?? known, null));
    }

    private void Notify(Action<Handler, T?, T?> notify, T? was, T? now)
    {
        foreach (var handler in _handlers)
        {
            try
            {
                notify(handler, was, now);
            }
            catch (Exception e)
            {
                _logger.LogError(e, "An informer's handler failed for {Kind} {Key}", typeof(T).Name, ObjectKey.Of((was ?? now)!));
            }
        }
    }

    private sealed record Handler(
        Action<T>? Added,
        Action<T, T>? Updated,
        Action<T>? Deleted,
        Action<V1ObjectMeta>? LeftOut = null,
        Action<V1ObjectMeta>? LeftOutGone = null
    );
}

/// <summary>An informer of any kind.</summary>
public interface IInformer
{
    bool HasSynced { get; }

    /// <summary>True once the store reflects this resourceVersion or a later one.</summary>
    bool HasReached(long version);

    Task WaitForSyncAsync(CancellationToken cancel);

    /// <summary>Completes when the store and the handlers have everything that was written before this call.</summary>
    Task CatchUpAsync(CancellationToken cancel);

    Task RunAsync(CancellationToken cancel);
}
