using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>
/// Objects as they will be once what was decided here is written. What the API shows counts again as soon as it is newer. Thread-safe.
/// </summary>
internal sealed class AssumedObjects<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly Store<T> _shown;
    private readonly ConcurrentDictionary<ObjectKey, T> _assumed = [];

    /// <param name="items">Not running yet.</param>
    public AssumedObjects(Informer<T> items)
    {
        _shown = items.Store;
        items.AddHandler(
            updated: (_, now) =>
            {
                var key = ObjectKey.Of(now);
                if (_assumed.TryGetValue(key, out var assumed) && VersionOf(now) >= VersionOf(assumed))
                    _assumed.TryRemove(KeyValuePair.Create(key, assumed));
            },
            deleted: gone => _assumed.TryRemove(ObjectKey.Of(gone), out _)
        );
    }

    /// <summary>Null if the API shows none.</summary>
    public T? Get(ObjectKey key) => _shown.Get(key) is { } shown ? Newest(shown) : null;

    public T Newest(T shown) =>
        _assumed.TryGetValue(ObjectKey.Of(shown), out var assumed)
        && assumed.Metadata.Uid == shown.Metadata.Uid
        && VersionOf(assumed) >= VersionOf(shown)
            ? assumed
            : shown;

    /// <summary>Counts from now on, before it is written or after.</summary>
    public void Assume(T item) => _assumed[ObjectKey.Of(item)] = item;

    /// <summary>It is not going to be written. Nothing if it was, or if another has taken its place.</summary>
    public void Forget(T item)
    {
        if (_assumed.TryGetValue(ObjectKey.Of(item), out var assumed) && ReferenceEquals(assumed, item))
            _assumed.TryRemove(KeyValuePair.Create(ObjectKey.Of(item), item));
    }

    private static long VersionOf(T item) => ResourceVersions.Parse(item.Metadata.ResourceVersion);
}
