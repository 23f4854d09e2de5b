using System.Collections.Concurrent;

namespace Ballast.ComponentBase.Waiting;

/// <summary>
/// For how long this process has known of something, by the monotonic clock. It is at least that old, whatever the wall clock says, so
/// this is the age by which to delete. After a restart the count begins again, and things are only kept for longer.
/// </summary>
public sealed class ObservedAges<TKey>(TimeProvider time)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, long> _firstSeen = [];

    /// <summary>Zero at the first call.</summary>
    public TimeSpan Of(TKey key) => time.GetElapsedTime(_firstSeen.GetOrAdd(key, time.GetTimestamp()));

    public void Forget(Func<TKey, bool> which)
    {
        foreach (var key in _firstSeen.Keys.Where(which))
            _firstSeen.TryRemove(key, out _);
    }
}
