using System.Buffers.Binary;
using System.Text;
using Ballast.Admin;
using Google.Protobuf;
using Mvccpb;

namespace Ballast.Backups;

/// <summary>
/// What a snapshot holds, read from its bytes alone, so that what etcd makes of it can be compared with it. Every change is an entry of the
/// bucket <c>key</c>, under its revision (8 bytes, <c>_</c>, 8 bytes for its place in the transaction, and a <c>t</c> if it is a deletion).
/// </summary>
internal sealed class SnapshotContents
{
    public const string Keys = "key";
    public const string Meta = "meta";
    private const int DeletionBytes = 18;

    private readonly string _path;

    // The newest revision of every live key.
    private readonly SortedDictionary<string, byte[]> _revisions;

    private SnapshotContents(string path, long revision, SortedDictionary<string, byte[]> revisions)
    {
        _path = path;
        Revision = revision;
        _revisions = revisions;
    }

    /// <summary>The store's revision.</summary>
    public long Revision { get; }

    /// <summary>How many keys there are at that revision.</summary>
    public int Count => _revisions.Count;

    /// <summary>Their names, in the order of their bytes, a character for each: another program's keys need not be text.</summary>
    public IReadOnlyCollection<string> Names => _revisions.Keys;

    /// <param name="path">A file that <see cref="SnapshotFile.CheckAsync"/> takes.</param>
    /// <exception cref="ClusterException">It is not an etcd database.</exception>
    public static SnapshotContents Read(string path, CancellationToken cancel)
    {
        var revisions = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        long newest = 1;
        OnDatabase(path, file =>
        {
            foreach (var entry in file.Entries(Keys))
            {
                cancel.ThrowIfCancellationRequested();
                newest = Math.Max(newest, BinaryPrimitives.ReadInt64BigEndian(entry.Key.Span));
                var key = NameOf(KeyValue.Parser.ParseFrom(entry.Value.Span).Key.Span);
                // No key is empty. `etcdutl snapshot restore --bump-revision` leaves such an entry, only to record its revision.
                if (entry.Key.Length == DeletionBytes || key.Length == 0)
                    revisions.Remove(key);
                else
                    revisions[key] = entry.Key.ToArray();
            }
            // If the newest changes were deletions and were compacted, only this records their revision.
            foreach (var entry in file.Entries(Meta).Where(e => e.Key.Span.SequenceEqual("finishedCompactRev"u8)))
                newest = Math.Max(newest, BinaryPrimitives.ReadInt64BigEndian(entry.Value.Span));
        });
        return new(path, newest, revisions);
    }

    /// <summary>
    /// The values of these keys and the revisions of their last change, those that are attached to leases left out: they
    /// may be gone at any moment.
    /// </summary>
    public IReadOnlyDictionary<string, (ReadOnlyMemory<byte> Value, long ModRevision)> ValuesOf(IEnumerable<string> names)
    {
        var wanted = names.Select(n => Convert.ToHexString(_revisions[n])).ToHashSet();
        var found = new Dictionary<string, (ReadOnlyMemory<byte>, long)>();
        OnDatabase(_path, file =>
        {
            foreach (var stored in file.Entries(Keys).Where(e => wanted.Contains(Convert.ToHexString(e.Key.Span))))
            {
                var entry = KeyValue.Parser.ParseFrom(stored.Value.Span);
                if (entry.Lease == 0)
                    found[NameOf(entry.Key.Span)] = (entry.Value.Memory, entry.ModRevision);
            }
        });
        return found;
    }

    /// <summary>The names of the keys that the current values below <paramref name="prefix"/> are encrypted with.</summary>
    public IReadOnlyCollection<string> EncryptionKeysBelow(string prefix)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var below = prefix.TrimEnd('/') + "/";
        Visit(
            (key, value) =>
            {
                if (StoredValue.KeyNameOf(value.Span) is { } name && key.StartsWith(below, StringComparison.Ordinal))
                    names.Add(name);
            }
        );
        return names;
    }

    /// <summary>Each key that exists, with its current value.</summary>
    public void Visit(Action<string, ReadOnlyMemory<byte>> visit) => VisitEntries((name, _, value) => visit(name, value));

    /// <summary>The same with its entry in the database, in the order of those.</summary>
    public void VisitEntries(Action<string, BoltEntry, ReadOnlyMemory<byte>> visit) => OnDatabase(_path, file =>
        {
            foreach (var stored in file.Entries(Keys))
            {
                var entry = KeyValue.Parser.ParseFrom(stored.Value.Span);
                if (NameOf(entry.Key.Span) is var name && stored.Key.Span.SequenceEqual(_revisions.GetValueOrDefault(name)))
                    visit(name, stored, entry.Value.Memory);
            }
        });

    /// <summary>0 if there is no such key.</summary>
    public long ModRevisionOf(string name) => _revisions.TryGetValue(name, out var at) ? BinaryPrimitives.ReadInt64BigEndian(at) : 0;

    public static string NameOf(ReadOnlySpan<byte> key) => Encoding.Latin1.GetString(key);

    private static void OnDatabase(string path, Action<BoltFile> read)
    {
        try
        {
            using var file = BoltFile.Open(path);
            read(file);
        }
        catch (Exception damaged)
            when (damaged is InvalidDataException or InvalidProtocolBufferException or ArgumentOutOfRangeException or OverflowException)
        {
            throw SnapshotFile.Damaged(path, $"it is not an etcd database: {damaged.Message}");
        }
    }
}
