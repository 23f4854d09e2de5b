namespace Ballast.Etcd;

/// <param name="Key">The whole key.</param>
/// <param name="Value">Null to delete the key.</param>
/// <param name="Lease">0 for none.</param>
internal readonly record struct KeyChange(string Key, byte[]? Value, long Lease = 0);

/// <summary>Every key at every revision since the last compaction. Not safe for concurrent use.</summary>
internal sealed class RevisionHistory
{
    private readonly SortedList<string, List<EtcdEvent>> _byKey = new(StringComparer.Ordinal);

    /// <summary>The changes of each revision; the last entry is that of <see cref="Revision"/>.</summary>
    private readonly List<EtcdEvent[]> _byRevision =
    [
        [],
    ];
    private long _compacted;

    /// <summary>An empty etcd is at 1.</summary>
    public long Revision { get; private set; } = 1;

    public EtcdKeyValue? Get(string key) => _byKey.GetValueOrDefault(key) is [.., { IsDelete: false } last] ? last.KeyValue : null;

    /// <summary>The keys as they were at <paramref name="revision"/>, or now if it is 0.</summary>
    public List<EtcdKeyValue> Range(KeyRange range, long revision)
    {
        if (revision == 0)
            revision = Revision;
        Require(revision, _compacted);
        List<EtcdKeyValue> found = [];
        for (var i = FirstFrom(range.Start); i < _byKey.Count && Contains(range, _byKey.GetKeyAtIndex(i)); i++)
        {
            if (_byKey.GetValueAtIndex(i).FindLast(change => change.KeyValue.ModRevision <= revision) is { IsDelete: false } then)
                found.Add(then.KeyValue);
        }
        return found;
    }

    /// <summary>The changes from <paramref name="revision"/> on, which may be yet to come.</summary>
    public IEnumerable<EtcdEvent> Since(long revision, KeyRange range)
    {
        Require(Math.Min(revision, Revision), _compacted);
        return _byRevision
            .TakeLast((int)Math.Max(0, Revision - revision + 1))
            .SelectMany(changes => changes)
            .Where(change => Contains(range, change.KeyValue.Key));
    }

    /// <summary>Makes one revision of all changes, or none if they change nothing.</summary>
    public void Commit(KeyChange[] changes)
    {
        EtcdEvent[] events = [.. changes.Select(EventOf).OfType<EtcdEvent>()];
        if (events.Length == 0)
            return;
        Revision++;
        _byRevision.Add(events);
        foreach (var change in events)
        {
            if (!_byKey.TryAdd(change.KeyValue.Key, [change]))
                _byKey[change.KeyValue.Key].Add(change);
        }
    }

    /// <summary>Forgets what was superseded by <paramref name="revision"/>, and returns it.</summary>
    public long Compact(long revision)
    {
        Require(revision, _compacted + 1);
        _byRevision.RemoveRange(0, _byRevision.Count - (int)(Revision - revision + 1));
        for (var i = _byKey.Count - 1; i >= 0; i--)
        {
            var changes = _byKey.GetValueAtIndex(i);
            if (changes.FindLastIndex(change => change.KeyValue.ModRevision <= revision) is >= 0 and var then)
                changes.RemoveRange(0, changes[then].IsDelete ? then + 1 : then);
            if (changes.Count == 0)
                _byKey.RemoveAt(i);
        }
        return _compacted = revision;
    }

    private EtcdEvent? EventOf(KeyChange change)
    {
        var before = Get(change.Key);
        var at = Revision + 1;
        if (change.Value is null)
            return before is null ? null : new(true, new(change.Key, default, at, 0, 0, 0), before);
        return new(
            false,
            new(change.Key, change.Value, at, before?.CreateRevision ?? at, (before?.Version ?? 0) + 1, change.Lease),
            before
        );
    }

    private void Require(long revision, long oldest)
    {
        if (revision < oldest)
            throw new EtcdException(EtcdError.Compacted, "mvcc: required revision has been compacted") { CompactRevision = _compacted };
        if (revision > Revision)
            throw new EtcdException(EtcdError.FutureRevision, "mvcc: required revision is a future revision");
    }

    private int FirstFrom(string key)
    {
        var low = 0;
        var high = _byKey.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = string.CompareOrdinal(_byKey.GetKeyAtIndex(middle), key) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    private static bool Contains(KeyRange range, string key) =>
        range.End.Length == 0
            ? key == range.Start
            : string.CompareOrdinal(key, range.Start) >= 0 && (range.End == "\0" || string.CompareOrdinal(key, range.End) < 0);
}
