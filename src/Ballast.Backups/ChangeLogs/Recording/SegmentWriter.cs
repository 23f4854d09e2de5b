using Ballast.Backups.Targets;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>
/// Makes a segment of what was added since the last. Every few minutes it writes all those once more as one, which replaces them: a day is
/// then hundreds of files, and not 17,000. Not safe for concurrent use.
/// </summary>
/// <param name="after">The revision before the first.</param>
internal sealed class SegmentWriter(IBackupTarget spool, string cluster, BackupKey key, long after) : IDisposable
{
    private const int FullAt = 1 << 20;
    private static readonly TimeSpan MergeAfter = TimeSpan.FromMinutes(5);

    /// <summary>An empty segment shows that nothing has changed, and that the log lives.</summary>
    private static readonly TimeSpan EmptyAfter = TimeSpan.FromSeconds(25);

    private readonly ChangeBlock _block = new();

    // Those of the unmerged segments, and after them those of the open one.
    private readonly BinaryWriter _blocks = new(new MemoryStream());
    private readonly List<Segment> _unmerged = [];
    private BackupKey _key = key;
    private int _openAt;
    private Segment? _open;

    /// <summary>The last revision that is in a segment.</summary>
    public long Written { get; private set; } = after;

    public bool IsFull => Blocks.Length - _openAt >= FullAt;

    private ReadOnlyMemory<byte> Blocks => ((MemoryStream)_blocks.BaseStream).GetBuffer().AsMemory(0, (int)_blocks.BaseStream.Length);

    /// <param name="changes">All that are logged up to <paramref name="revision"/>; there may be none.</param>
    public void Add(IEnumerable<Change> changes, long revision, DateTimeOffset now)
    {
        foreach (var change in changes)
        {
            _block.Add(change);
            if (_block.IsFull)
                _block.MoveTo(_blocks);
        }
        var added = new Segment(cluster, _key.Id, Written + 1, revision, now, now);
        _open = _open is null ? added : Joined(_open, added);
    }

    /// <returns>False if there was nothing to write.</returns>
    public async Task<bool> FlushAsync(DateTimeOffset now, CancellationToken cancel)
    {
        _block.MoveTo(_blocks);
        if (_open is not { } open || (Blocks.Length == _openAt && (now - open.From).Duration() < EmptyAfter))
            return false;
        if (_unmerged.Append(open).Aggregate(Joined) is var all && (Blocks.Length >= FullAt || all.Until - all.From >= MergeAfter))
        {
            await WriteAsync(all, Blocks, cancel);
            // They are still there only while the target is away.
            foreach (var part in _unmerged)
                await spool.DeleteAsync(part.Name, cancel);
            _unmerged.Clear();
            _blocks.BaseStream.SetLength(0);
        }
        else
        {
            await WriteAsync(open, Blocks[_openAt..], cancel);
            _unmerged.Add(open);
        }
        Written = open.Last;
        _open = null;
        _openAt = Blocks.Length;
        return true;
    }

    /// <summary>Only right after a flush. Segments of two keys are never merged, so each key keeps opening what it did.</summary>
    public void Use(BackupKey next)
    {
        if (next.Id == _key.Id)
            return;
        _unmerged.Clear();
        _blocks.BaseStream.SetLength(0);
        (_key, _open, _openAt) = (next, _open is null ? null : _open with { Key = next.Id }, 0);
    }

    public void Dispose()
    {
        _block.Dispose();
        _blocks.Dispose();
    }

    // The clock may have been set back in between.
    private static Segment Joined(Segment first, Segment second) =>
        first with
        {
            Last = second.Last,
            From = first.From < second.From ? first.From : second.From,
            Until = first.Until > second.Until ? first.Until : second.Until,
        };

    private async Task WriteAsync(Segment segment, ReadOnlyMemory<byte> blocks, CancellationToken cancel)
    {
        using var file = segment.Seal(blocks.Span, _key);
        await spool.WriteAsync(segment.Name, file, cancel);
    }
}
