using k8s;
using k8s.Models;

namespace Ballast.Client.Informers;

/// <summary>
/// The objects of one kind, as last seen, with indexes over them. Readers may be on any thread; one writer. Objects are shared: copy one
/// before changing it (<c>with { … }</c>).
/// </summary>
public sealed class Store<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly Lock _lock = new(); // guards the items and every index's buckets; held for dictionary work only
    private readonly Dictionary<ObjectKey, T> _items = [];
    private readonly Dictionary<string, Index> _indexes = [];
    private readonly Index _byNamespace;

    internal Store() => _byNamespace = (Index)AddIndex("namespace", item => [item.Metadata.NamespaceProperty ?? ""]);

    public int Count
    {
        get
        {
            lock (_lock)
                return _items.Count;
        }
    }

    public T? Get(ObjectKey key)
    {
        lock (_lock)
            return _items.GetValueOrDefault(key);
    }

    public T? Get(string ns, string name) => Get(new ObjectKey(ns, name));

    public IReadOnlyList<T> List()
    {
        lock (_lock)
            return [.. _items.Values];
    }

    public IReadOnlyList<T> InNamespace(string ns) => _byNamespace[ns];

    /// <summary>
    /// Groups the objects by the values that <paramref name="values"/> gives for each. An index of the same name is created once:
    /// controllers that share an informer share it. An object that <paramref name="values"/> throws for is left out of the store.
    /// </summary>
    public IIndex<T> AddIndex(string name, Func<T, IEnumerable<string>> values)
    {
        lock (_lock)
        {
            if (_indexes.TryGetValue(name, out var known))
                return known;
            var index = new Index(_lock, values);
            foreach (var item in _items.Values)
                index.Put(null, item, index.ValuesOf(item));
            _indexes[name] = index;
            return index;
        }
    }

    /// <returns>The previous object.</returns>
    /// <remarks>If an index throws, it does so before anything changes.</remarks>
    internal T? Set(T item)
    {
        var key = ObjectKey.Of(item);
        lock (_lock)
        {
            var values = _indexes.Values.Select(index => index.ValuesOf(item)).ToList();
            var old = _items.GetValueOrDefault(key);
            _items[key] = item;
            foreach (var (index, its) in _indexes.Values.Zip(values))
                index.Put(old, item, its);
            return old;
        }
    }

    /// <returns>The removed object; null if there was none.</returns>
    internal T? Remove(ObjectKey key)
    {
        lock (_lock)
        {
            if (!_items.Remove(key, out var old))
                return null;
            foreach (var index in _indexes.Values)
                index.Put(old, null, []);
            return old;
        }
    }

    private sealed class Index(Lock storeLock, Func<T, IEnumerable<string>> values) : IIndex<T>
    {
        private readonly Dictionary<string, HashSet<T>> _buckets = [];

        public IReadOnlyList<T> this[string value]
        {
            get
            {
                lock (storeLock)
                    return _buckets.TryGetValue(value, out var bucket) ? [.. bucket] : [];
            }
        }

        public int Count(string value)
        {
            lock (storeLock)
                return _buckets.TryGetValue(value, out var bucket) ? bucket.Count : 0;
        }

        public IReadOnlyList<string> ValuesOf(T item) => [.. values(item)];

        public void Put(T? old, T? now, IReadOnlyList<string> nowValues)
        {
            if (old is not null)
            {
                foreach (var value in values(old))
                {
                    if (_buckets.TryGetValue(value, out var bucket) && bucket.Remove(old) && bucket.Count == 0)
                        _buckets.Remove(value);
                }
            }
            if (now is null)
                return;
            foreach (var value in nowValues)
            {
                if (!_buckets.TryGetValue(value, out var bucket))
                    _buckets[value] = bucket = new(ReferenceEqualityComparer.Instance);
                bucket.Add(now);
            }
        }
    }
}
