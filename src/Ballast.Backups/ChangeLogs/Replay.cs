using System.Buffers.Binary;
using System.Text;
using Ballast.Admin;
using Google.Protobuf;
using Mvccpb;

namespace Ballast.Backups.ChangeLogs;

/// <summary>
/// Makes the snapshot that etcd would have given at a later revision, if it had just compacted. The file is written directly: that needs
/// no etcd on this machine, and each object keeps its resourceVersion. The log is read twice, so that only keys are held in memory.
/// </summary>
internal sealed class Replay(ChangeLog log, BackupKey key, LoggedKeys keys)
{
    /// <summary>A watch does not tell a lease's time. Of what is logged only Events have one, and this is their default.</summary>
    private const long LeaseSeconds = 3600;

    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>The last revision of each key that has changed, by its name in <see cref="SnapshotContents"/>; 0 if it is gone.</summary>
    private readonly Dictionary<string, long> _changed = [];
    private readonly HashSet<long> _leases = [];

    /// <param name="from">The revision that the snapshot should have. The log must have no gap from there on.</param>
    /// <exception cref="ClusterException">The log is damaged, or is not that of the snapshot.</exception>
    public async Task RunAsync(string snapshot, long from, long until, string path, CancellationToken cancel)
    {
        var contents = SnapshotContents.Read(snapshot, cancel);
        if (contents.Revision != from)
            throw SnapshotFile.Damaged("the backup", $"its snapshot is at revision {contents.Revision}, but its manifest says {from}");
        await foreach (var change in log.ReadAsync(from, until, key, cancel))
            Follow(change, contents);

        using (var source = BoltFile.Open(snapshot))
        await using (var file = PrivateFile.Create(path))
        {
            var database = new BoltWriter(file);
            // In the order of their names, so the keys' leases are known in time.
            foreach (var bucket in source.Buckets)
            {
                if (bucket == SnapshotContents.Keys)
                    await WriteKeysAsync(contents, until, database, cancel);
                else
                    Copy(source, bucket, until, database);
                database.EndBucket(bucket);
            }
            database.Finish();
        }
        await SnapshotFile.RehashAsync(path, cancel);
    }

    /// <summary>Each change names the one before it, so a change that is missing or of another history shows.</summary>
    private void Follow(Change change, SnapshotContents contents)
    {
        var name = NameOf(change);
        var known = _changed.TryGetValue(name, out var last) ? last : contents.ModRevisionOf(name);
        var isExact = change.Version == 1 || (change.PreviousRevision > 0 && !LoggedKeys.IsLease(change.Key));
        if (isExact ? known != change.PreviousRevision : known == 0)
            throw SnapshotFile.Damaged(
                "the change log",
                $"revision {change.Revision} changes {change.Key} as of revision {change.PreviousRevision}, but it is at {known} by then",
                "use a backup as it is: --backup NAME, without --to"
            );
        _changed[name] = change.IsDelete ? 0 : change.Revision;
    }

    private async Task WriteKeysAsync(SnapshotContents contents, long until, BoltWriter database, CancellationToken cancel)
    {
        contents.VisitEntries(
            (name, entry, _) =>
            {
                if (!_changed.ContainsKey(name))
                    database.Add(entry.Key, entry.Value);
            }
        );
        var revision = 0L;
        var place = 0L;
        await foreach (var change in log.ReadAsync(contents.Revision, until, key, cancel).Where(c => _changed[NameOf(c)] == c.Revision))
        {
            (revision, place) = (change.Revision, change.Revision == revision ? place + 1 : 0);
            var stored = new KeyValue
            {
                Key = ByteString.CopyFromUtf8(keys.Registry + change.Key),
                CreateRevision = change.CreateRevision,
                ModRevision = change.Revision,
                Version = change.Version,
                Value = UnsafeByteOperations.UnsafeWrap(change.Values().Current),
                Lease = change.Lease,
            };
            database.Add(RevisionBytes(revision, place), stored.ToByteArray());
            if (change.Lease != 0)
                _leases.Add(change.Lease);
        }
    }

    private void Copy(BoltFile source, string bucket, long revision, BoltWriter database)
    {
        var entries = new SortedDictionary<byte[], ReadOnlyMemory<byte>>(ByBytes);
        foreach (var entry in source.Entries(bucket))
            entries[entry.Key.ToArray()] = entry.Value;
        if (bucket == SnapshotContents.Meta)
            entries["finishedCompactRev"u8.ToArray()] = entries["scheduledCompactRev"u8.ToArray()] = RevisionBytes(revision, 0);
        foreach (var lease in bucket == "lease" ? _leases : [])
            entries.TryAdd(BigEndian(lease), LeaseBytes(lease));
        foreach (var (name, value) in entries)
            database.Add(name, value);
    }

    private string NameOf(Change change) => SnapshotContents.NameOf(Encoding.UTF8.GetBytes(keys.Registry + change.Key));

    private static byte[] RevisionBytes(long revision, long place) => [.. BigEndian(revision), (byte)'_', .. BigEndian(place)];

    /// <summary>etcd's message <c>leasepb.Lease</c>.</summary>
    private static byte[] LeaseBytes(long id)
    {
        using var bytes = new MemoryStream();
        using (var message = new CodedOutputStream(bytes))
        {
            message.WriteTag(1, WireFormat.WireType.Varint);
            message.WriteInt64(id);
            message.WriteTag(2, WireFormat.WireType.Varint);
            message.WriteInt64(LeaseSeconds);
        }
        return bytes.ToArray();
    }

    private static byte[] BigEndian(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}
