using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Ballast.ComponentBase.Caching;

/// <summary>
/// Remembers values for a while. When it is full, the least recently used one goes. Keys are kept only as hashes, so they may be long or
/// secret. Safe for concurrent use.
/// </summary>
public sealed class ExpiringCache<T>(int capacity, TimeProvider time)
{
    private readonly Lock _lock = new(); // guards _entries
    private readonly LruCache<string, Entry> _entries = new(capacity);

    public bool TryGet(string key, [MaybeNullWhen(false)] out T value) => TryGetLast(key, out value, out var isExpired) && !isExpired;

    /// <summary>The value that was set last, also after it has expired.</summary>
    public bool TryGetLast(string key, [MaybeNullWhen(false)] out T value, out bool isExpired)
    {
        var hash = Hash(key);
        lock (_lock)
        {
            var isKnown = _entries.TryGet(hash, out var entry);
            value = entry.Value;
            isExpired = isKnown && time.GetElapsedTime(entry.Since) >= entry.Lifetime;
            return isKnown;
        }
    }

    public void Set(string key, T value, TimeSpan lifetime)
    {
        var hash = Hash(key);
        lock (_lock)
            _entries.Set(hash, new(value, time.GetTimestamp(), lifetime));
    }

    public void Remove(string key)
    {
        var hash = Hash(key);
        lock (_lock)
            _entries.Remove(hash);
    }

    private static string Hash(string key) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    private readonly record struct Entry(T Value, long Since, TimeSpan Lifetime);
}
