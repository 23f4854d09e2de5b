using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authorization;

/// <summary>All objects of a resource that configures the server. Each is read into a <typeparamref name="T"/> once per change.</summary>
internal sealed class WatchedObjects<T>(GroupResource resource, Func<JsonObject, T> read) : IFeedConsumer
{
    private readonly SortedDictionary<string, T> _byKey = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile T[] _current = [];

    /// <summary>Completes when <see cref="Current"/> first has all objects.</summary>
    public Task Synced => _synced.Task;

    /// <summary>Ordered by name, and replaced as a whole.</summary>
    public IReadOnlyList<T> Current => _current;

    /// <summary>Completes at the next change. Read it before <see cref="Current"/> to miss none.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Called with all objects before and after a change, before anybody sees that.</summary>
    public Action<T[], T[]>? Changing { get; init; }

    /// <summary>Waits for <see cref="Synced"/>: a server that has just started must not take "not known yet" for "none".</summary>
    public async ValueTask<IReadOnlyList<T>> GetAsync(CancellationToken cancel)
    {
        await Synced.WaitAsync(cancel);
        return _current;
    }

    public Task RunAsync(IResourceCatalog catalog, TimeProvider time, ILogger log, CancellationToken cancel) =>
        new ObjectFeed(catalog, resource, this, time, log).RunAsync(cancel);

    void IFeedConsumer.Replace(IReadOnlyList<StoredObject> objects)
    {
        _byKey.Clear();
        foreach (var stored in objects)
            _byKey[stored.Key] = read(stored.ToDocument());
        Publish();
        _synced.TrySetResult();
    }

    void IFeedConsumer.Set(StoredObject changed)
    {
        _byKey[changed.Key] = read(changed.ToDocument());
        Publish();
    }

    void IFeedConsumer.Remove(StoredObject gone)
    {
        _byKey.Remove(gone.Key);
        Publish();
    }

    private void Publish()
    {
        T[] next = [.. _byKey.Values];
        Changing?.Invoke(_current, next);
        _current = next;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
