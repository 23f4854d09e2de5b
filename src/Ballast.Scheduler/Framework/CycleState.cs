namespace Ballast.Scheduler.Framework;

/// <summary>What plugins compute once for a pod and read for every node; one per scheduling attempt, keyed by the data's type.</summary>
public sealed class CycleState
{
    private static int _slots;
    private ICycleData?[] _data;

    public CycleState() => (_data, SkipFilter, SkipScore) = (new ICycleData?[Math.Max(8, _slots)], [], []);

    private CycleState(CycleState other)
    {
        _data = new ICycleData?[other._data.Length];
        for (var i = 0; i < _data.Length; i++)
            _data[i] = other._data[i]?.Copy();
        SkipFilter = other.SkipFilter;
        SkipScore = other.SkipScore;
        Filters = other.Filters;
        Candidates = other.Candidates;
        RestrictedBy = other.RestrictedBy;
    }

    /// <summary>Plugins whose Filter has nothing to say about this pod.</summary>
    public HashSet<string> SkipFilter { get; }

    public HashSet<string> SkipScore { get; }

    /// <summary>The only feasible nodes, if a plugin knows them; null for any. Some may not exist.</summary>
    public IReadOnlySet<string>? Candidates { get; private set; }

    /// <summary>The plugins that restricted the candidates.</summary>
    public IReadOnlyList<string> RestrictedBy { get; private set; } = [];

    /// <summary>The profile's filters but the skipped ones; null before PreFilter has run.</summary>
    internal IFilterPlugin[]? Filters { get; set; }

    /// <summary>Whether all of <see cref="Filters"/> are node-local. False in a clone, because a simulation changes its nodes.</summary>
    internal bool SharesFilterResults { get; set; }

    /// <summary>How often each of <see cref="Filters"/> was called.</summary>
    internal long[] FilterCalls { get; set; } = [];

    /// <summary>Called in PreFilter to rule out all other nodes, which are then not evaluated.</summary>
    public void RestrictTo(string plugin, IReadOnlySet<string> nodes)
    {
        Candidates = Candidates is null ? nodes : Candidates.Intersect(nodes).ToHashSet();
        RestrictedBy = [.. RestrictedBy.Append(plugin).Order(StringComparer.Ordinal)];
    }

    public void Write<T>(T data)
        where T : class, ICycleData
    {
        if (Slot<T>.Index >= _data.Length)
            Array.Resize(ref _data, Slot<T>.Index + 8);
        _data[Slot<T>.Index] = data;
    }

    /// <exception cref="KeyNotFoundException">It was never written: the plugin's first call was left out.</exception>
    public T Read<T>()
        where T : class, ICycleData => Find<T>() ?? throw new KeyNotFoundException($"{typeof(T).Name} was not written");

    public T? Find<T>()
        where T : class, ICycleData => Slot<T>.Index < _data.Length ? (T?)_data[Slot<T>.Index] : null;

    /// <summary>For a simulation: changes to the clone do not reach this one.</summary>
    public CycleState Clone() => new(this);

    // Read for every node: an index costs less than a lookup.
    private static class Slot<T>
    {
        public static readonly int Index = Interlocked.Increment(ref _slots) - 1;
    }
}

/// <summary>A plugin's data in the <see cref="CycleState"/>.</summary>
public interface ICycleData
{
    /// <summary>Itself if it never changes after it was written.</summary>
    ICycleData Copy();
}
