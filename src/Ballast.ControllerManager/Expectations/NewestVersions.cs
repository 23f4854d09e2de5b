using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Expectations;

/// <summary>
/// Objects as the cache shows them, or as the controller itself has written them since: it is a moment ahead of the cache. Thread-safe.
/// </summary>
internal sealed class NewestVersions<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly Informer<T> _items;
    private readonly ConcurrentDictionary<ObjectKey, T> _written = [];

    public NewestVersions(Informer<T> items)
    {
        _items = items;
        items.AddHandler(deleted: gone => _written.TryRemove(ObjectKey.Of(gone), out _));
    }

    /// <summary>Null if there is none.</summary>
    public T? this[ObjectKey key]
    {
        get
        {
            if (!_written.TryGetValue(key, out var written))
                return _items.Store.Get(key);
            if (!_items.HasReached(ResourceVersions.Parse(written.Metadata.ResourceVersion)))
                return _items.Store.Get(key) is null ? null : written;
            _written.TryRemove(KeyValuePair.Create(key, written));
            return _items.Store.Get(key);
        }
    }

    public T Wrote(T item)
    {
        _written[ObjectKey.Of(item)] = item;
        return item;
    }
}
