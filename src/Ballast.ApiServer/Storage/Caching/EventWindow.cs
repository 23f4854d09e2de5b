namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// The last changes of one resource, in a ring buffer, for watches that start in the past. Changes beyond the last 100 are dropped
/// after 75 s, or when all together take more than 12 MiB. A revision is always dropped whole. Guarded by its owner.
/// </summary>
internal sealed class EventWindow(TimeProvider time)
{
    public const int Fewest = 100;
    private const long MostBytes = 12 << 20;
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(75);

    private Entry[] _ring = new Entry[Fewest];
    private int _first;
    private int _count;
    private long _bytes;

    /// <summary>Changes after this revision are all here.</summary>
    public long Floor { get; private set; }

    public int Capacity => _ring.Length;

    /// <summary>Drops all changes. The next to be added is the first after <paramref name="floor"/>.</summary>
    public void Restart(long floor)
    {
        _ring = new Entry[Fewest];
        _first = 0;
        _count = 0;
        _bytes = 0;
        Floor = floor;
    }

    /// <param name="change">The newest.</param>
    /// <param name="byNode">Whether <see cref="After"/> will be asked for one node's changes.</param>
    public void Add(Change change, bool byNode = false)
    {
        var now = time.GetTimestamp();
        DropOld(now, keep: Fewest - 1);
        if (_count == _ring.Length)
            Resize(_ring.Length * 2);
        var entry = new Entry(change, now);
        if (byNode)
            entry = entry with { Node = HashOf(change.Object.NodeName), NodeBefore = HashOf(change.Previous?.NodeName) };
        _ring[(_first + _count) % _ring.Length] = entry;
        _count++;
        _bytes += change.Object.Json.Length;
    }

    /// <summary>Drops old changes. Otherwise only <see cref="Add"/> does, so a resource that has gone quiet would keep them.</summary>
    public void Expire()
    {
        DropOld(time.GetTimestamp(), keep: Fewest);
        if (_ring.Length > 4 * Math.Max(_count, Fewest))
            Resize(Math.Max(_count, Fewest));
    }

    /// <summary>The changes after <paramref name="version"/>, which must not be below <see cref="Floor"/>.</summary>
    /// <remarks>With a node, those of other nodes are left out, unless their names have the same hash.</remarks>
    public List<Change> After(long version, string? node = null)
    {
        var first = IndexOfFirstAfter(version);
        var changes = new List<Change>(capacity: node is null ? _count - first : 0);
        var hash = HashOf(node);
        for (var i = first; i < _count; i++)
        {
            var entry = At(i);
            if (node is null || entry.Node == hash || entry.NodeBefore == hash)
                changes.Add(entry.Change);
        }
        return changes;
    }

    private int IndexOfFirstAfter(long version)
    {
        var low = 0;
        var high = _count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (At(middle).Change.Version <= version)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    private static int HashOf(string? node) => node?.GetHashCode(StringComparison.Ordinal) ?? 0;

    private Entry At(int index) => _ring[(_first + index) % _ring.Length];

    private void DropOld(long now, int keep)
    {
        while (_count > keep && (_bytes > MostBytes || time.GetElapsedTime(_ring[_first].At, now) > Kept))
            DropOldest();
    }

    /// <summary>Whole revisions only: half a transaction would be a gap.</summary>
    private void DropOldest()
    {
        Floor = _ring[_first].Change.Version;
        while (_count > 0 && _ring[_first].Change.Version == Floor)
        {
            _bytes -= _ring[_first].Change.Object.Json.Length;
            _ring[_first] = default;
            _first = (_first + 1) % _ring.Length;
            _count--;
        }
    }

    private void Resize(int capacity)
    {
        var ring = new Entry[capacity];
        for (var i = 0; i < _count; i++)
            ring[i] = _ring[(_first + i) % _ring.Length];
        _ring = ring;
        _first = 0;
    }

    /// <remarks>
    /// When a server dies, the kubelets that it served all resume their watches at once. With the hashes of the nodes' names in the ring,
    /// each finds its own pods' changes without touching the other pods.
    /// </remarks>
    private readonly record struct Entry(Change Change, long At, int Node = 0, int NodeBefore = 0);
}
