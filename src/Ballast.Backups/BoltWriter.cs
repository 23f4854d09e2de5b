using System.Buffers.Binary;
using System.Text;
using Ballast.ComponentBase.Bolt;

namespace Ballast.Backups;

/// <summary>
/// Writes a new database in the form that <see cref="BoltFile"/> describes, from the leaves up. Buckets and their entries must come in the
/// order of their keys. Like etcd's own, it stores no list of free pages.
/// </summary>
internal sealed class BoltWriter(Stream file)
{
    private const int PageBytes = 4096;
    private const int ChildrenPerBranch = 100;

    private readonly List<Entry> _buckets = [];
    private readonly List<Entry> _leaf = [];
    private readonly List<Child> _leaves = [];
    private int _leafBytes;

    // The first two are the meta pages.
    private long _nextPage = 2;

    public void Add(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        var bytes = BoltFile.ElementBytes + key.Length + value.Length;
        if (_leaf.Count >= 2 && BoltMeta.HeaderBytes + _leafBytes + bytes > PageBytes)
            EndLeaf();
        _leaf.Add(new(key, value));
        _leafBytes += bytes;
    }

    /// <summary>Makes a bucket of what was added since the last one.</summary>
    public void EndBucket(string name)
    {
        EndLeaf();
        var level = _leaves.ToArray();
        while (level.Length > 1)
        {
            // Evenly, because bbolt panics on a branch with a single child.
            var children = level.LongLength;
            var branches = (level.Length + ChildrenPerBranch - 1) / ChildrenPerBranch;
            level = [.. level.Index().GroupBy(c => c.Index * (long)branches / children, c => c.Item).Select(c => WriteBranch([.. c]))];
        }
        var root = new byte[BoltFile.BucketBytes];
        BinaryPrimitives.WriteInt64LittleEndian(root, level[0].Page);
        _buckets.Add(new(Encoding.UTF8.GetBytes(name), root));
        _leaves.Clear();
    }

    public void Finish()
    {
        var root = WriteLeaf(_buckets, BoltFile.BucketFlag).Page;
        file.Position = 0;
        foreach (var transaction in (ulong[])[0, 1])
            file.Write(new BoltMeta(PageBytes, root, _nextPage, transaction).ToPage());
    }

    private void EndLeaf()
    {
        _leaves.Add(WriteLeaf(_leaf, flags: 0));
        _leaf.Clear();
        _leafBytes = 0;
    }

    private Child WriteLeaf(List<Entry> entries, uint flags) => WritePage(BoltFile.LeafFlag, entries, (element, index, keyAt) =>
        {
            BinaryPrimitives.WriteUInt32LittleEndian(element, flags);
            BinaryPrimitives.WriteInt32LittleEndian(element[4..], keyAt);
            BinaryPrimitives.WriteInt32LittleEndian(element[8..], entries[index].Key.Length);
            BinaryPrimitives.WriteInt32LittleEndian(element[12..], entries[index].Value.Length);
        });

    private Child WriteBranch(List<Child> children) =>
        WritePage(BoltFile.BranchFlag, children.ConvertAll(child => new Entry(child.FirstKey, default)), (element, index, keyAt) =>
        {
            BinaryPrimitives.WriteInt32LittleEndian(element, keyAt);
            BinaryPrimitives.WriteInt32LittleEndian(element[4..], children[index].FirstKey.Length);
            BinaryPrimitives.WriteInt64LittleEndian(element[8..], children[index].Page);
        });

    private Child WritePage(ushort kind, List<Entry> entries, Action<Span<byte>, int, int> writeElement)
    {
        var dataAt = BoltMeta.HeaderBytes + entries.Count * BoltFile.ElementBytes;
        var pages = (dataAt + entries.Sum(entry => entry.Key.Length + entry.Value.Length) + PageBytes - 1) / PageBytes;
        var id = _nextPage;
        var page = new byte[pages * PageBytes];
        BinaryPrimitives.WriteInt64LittleEndian(page, id);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(8), kind);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(10), (ushort)entries.Count);
        BinaryPrimitives.WriteInt32LittleEndian(page.AsSpan(12), pages - 1);
        foreach (var (index, (key, value)) in entries.Index())
        {
            var elementAt = BoltMeta.HeaderBytes + index * BoltFile.ElementBytes;
            writeElement(page.AsSpan(elementAt), index, dataAt - elementAt);
            key.CopyTo(page.AsMemory(dataAt));
            value.CopyTo(page.AsMemory(dataAt + key.Length));
            dataAt += key.Length + value.Length;
        }
        file.Position = id * PageBytes;
        file.Write(page);
        _nextPage += pages;
        return new(entries.FirstOrDefault().Key.ToArray(), id);
    }

    private readonly record struct Entry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

    private readonly record struct Child(byte[] FirstKey, long Page);
}
