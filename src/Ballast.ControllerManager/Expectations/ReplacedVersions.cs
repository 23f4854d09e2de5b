using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Queues;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Expectations;

/// <summary>
/// The versions of its objects that a controller itself has replaced. A sync that sees such a version beside the newest dependents would
/// do again what its status says is done. Thread-safe.
/// </summary>
internal sealed class ReplacedVersions<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly ConcurrentDictionary<ObjectKey, (string Old, long Now)> _replaced = [];
    private readonly Informer<T> _items;

    /// <param name="items">Where the objects come from.</param>
    /// <param name="queue">Gets those that may not have to wait any more.</param>
    public ReplacedVersions(Informer<T> items, RateLimitingQueue<ObjectKey> queue)
    {
        _items = items;
        items.Listed += () =>
        {
            foreach (var key in _replaced.Keys)
                queue.Add(key);
        };
    }

    public void Replaced(T old, T now)
    {
        if (old.Metadata.ResourceVersion != now.Metadata.ResourceVersion)
            _replaced[ObjectKey.Of(old)] = (old.Metadata.ResourceVersion, ResourceVersions.Parse(now.Metadata.ResourceVersion));
    }

    /// <summary>True while the cache has not caught up: the version that it has yet to show triggers the next sync.</summary>
    public bool Contains(T item) =>
        _replaced.TryGetValue(ObjectKey.Of(item), out var version)
        && version.Old == item.Metadata.ResourceVersion
        && !IsBack(item, version.Now);

    public void Forget(ObjectKey key) => _replaced.TryRemove(key, out _);

    /// <summary>True if the server's data was restored to before the replacement.</summary>
    private bool IsBack(T item, long replacement) =>
        _items.HasReached(replacement) && _items.Store.Get(ObjectKey.Of(item))?.Metadata.ResourceVersion == item.Metadata.ResourceVersion;
}
