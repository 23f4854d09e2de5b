namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// The last changes of one resource, for watches that start in the past. Holds the last <see cref="Kept"/>, but never fewer than
/// <see cref="Fewest"/>, and beyond those never more than <see cref="MostBytes"/>. Guarded by its owner.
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

    /// <summary>Empty, from <paramref name="floor"/> on.</summary>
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
        _ring[(_first + _count) % _ring.Length] = byNode
            ? new(change, now, HashOf(change.Object.NodeName), HashOf(change.Previous?.NodeName))
            : new(change, now);
        _count++;
        _bytes += change.Object.Json.Length;
    }

    /// <summary>For a resource that no longer changes, which would keep what its last burst left.</summary>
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
        int low = 0,
            high = _count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (At(middle).Change.Version <= version)
                low = middle + 1;
            else
                high = middle;
        }
        var changes = new List<Change>(node is null ? _count - low : 0);
        var hash = HashOf(node);
        for (var i = low; i < _count; i++)
        {
            var entry = At(i);
            if (node is null || entry.Node == hash || entry.NodeBefore == hash)
                changes.Add(entry.Change);
        }
        return changes;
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

    /// <remarks>After a server's death, all its nodes search the ring at once. With the hashes, none reads another's pods.</remarks>
    private readonly record struct Entry(Change Change, long At, int Node = 0, int NodeBefore = 0);
}
