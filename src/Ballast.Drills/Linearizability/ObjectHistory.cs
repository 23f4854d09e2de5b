using System.Collections.Concurrent;

namespace Ballast.Drills.Linearizability;

/// <summary>Records client requests and responses, with a separate history for each object. Thread-safe.</summary>
internal sealed class ObjectHistory(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, ConcurrentQueue<Operation>> _objects = new();
    private readonly long _started = time.GetTimestamp();
    private int _unanswered;

    /// <summary>The clock that all clients share.</summary>
    public TimeSpan Now => time.GetElapsedTime(_started);

    public int Count => _objects.Values.Sum(o => o.Count);

    /// <summary>Writes whose outcome is unknown. Each one doubles the orders that the checker may have to try for its object.</summary>
    public int Unanswered => _unanswered;

    public void Add(string name, Operation operation)
    {
        _objects.GetOrAdd(name, _ => new()).Enqueue(operation);
        if (operation is { Answer: null, TellsSomething: true })
            Interlocked.Increment(ref _unanswered);
    }

    /// <summary>The objects whose history no order explains, and why.</summary>
    /// <param name="rewoundAt">When the store was taken back to a backup. Objects from before are only checked until then.</param>
    public IEnumerable<(string Name, Violation Violation)> Violations(TimeSpan? rewoundAt = null) =>
        from history in _objects.OrderBy(o => o.Key, StringComparer.Ordinal)
        let end = history.Value.Any(o => o.Start < rewoundAt) ? rewoundAt : null
        let violation = LinearizabilityChecker.Check(history.Value.Select(o => o.End > end ? o with { Answer = null } : o))
        where violation is not null
        select (history.Key, violation);
}
