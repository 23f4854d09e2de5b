using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// Remembers values for a while. When it is full, the least recently used one goes. Keys are kept only as hashes, so they may be long or
/// secret. Safe for concurrent use.
/// </summary>
internal sealed class ExpiringCache<T>(int capacity, TimeProvider time)
{
    private readonly Lock _lock = new(); // guards both collections
    private readonly Dictionary<string, LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _byLastUse = [];

    public bool TryGet(string key, [MaybeNullWhen(false)] out T value)
    {
        var hash = Hash(key);
        value = default;
        lock (_lock)
        {
            if (!_entries.TryGetValue(hash, out var node) || time.GetElapsedTime(node.Value.Since) >= node.Value.Lifetime)
                return false;
            _byLastUse.Remove(node);
            _byLastUse.AddLast(node);
            value = node.Value.Value;
            return true;
        }
    }

    public void Set(string key, T value, TimeSpan lifetime)
    {
        var hash = Hash(key);
        lock (_lock)
        {
            if (
                _entries.Remove(hash, out var old) || (_entries.Count >= capacity && _entries.Remove(_byLastUse.First!.Value.Hash, out old))
            )
                _byLastUse.Remove(old);
            _entries[hash] = _byLastUse.AddLast(new Entry(hash, value, time.GetTimestamp(), lifetime));
        }
    }

    private static string Hash(string key) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    private readonly record struct Entry(string Hash, T Value, long Since, TimeSpan Lifetime);
}
