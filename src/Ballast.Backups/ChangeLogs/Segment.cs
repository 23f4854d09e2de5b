using System.Globalization;
using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Backups.Targets;

namespace Ballast.Backups.ChangeLogs;

/// <summary>
/// A file with all changes of a range of revisions. Its name says which, so a list of the target shows what the log covers. Segments may
/// overlap: whoever records a revision records the same.
/// </summary>
/// <param name="Cluster">The start of its <see cref="BackupOwner.Uid"/>.</param>
/// <param name="Key">The <see cref="BackupKey.Id"/>.</param>
internal sealed partial record Segment(string Cluster, string Key, long First, long Last, DateTimeOffset From, DateTimeOffset Until)
{
    public const string Prefix = "changes-";

    private const byte Version = 1;
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'";

    public long Bytes { get; init; }

    public string Name =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Cluster}-{Text(From)}-{Text(Until)}-{First}-{Last}-{Key}.age");

    public static string ClusterOf(string uid) => uid[..Math.Min(8, uid.Length)];

    /// <summary>By their first revision.</summary>
    public static IReadOnlyList<Segment> Among(IEnumerable<BackupFile> files) =>
        [.. files.Select(Of).OfType<Segment>().OrderBy(s => s.First).ThenByDescending(s => s.Last)];

    /// <summary>The file. It has its own name inside, so that none can stand in for another.</summary>
    public MemoryStream Seal(ReadOnlySpan<byte> blocks, BackupKey key)
    {
        using var plain = new BinaryWriter(new MemoryStream(blocks.Length + 256));
        plain.Write(Version);
        plain.Write(Name);
        plain.Write(blocks);
        plain.BaseStream.Position = 0;
        var file = new MemoryStream(blocks.Length + 4096);
        key.Encrypt(plain.BaseStream, file, CancellationToken.None);
        file.Position = 0;
        return file;
    }

    /// <exception cref="ClusterException">It is missing, damaged, or not what its name says.</exception>
    public async Task<List<Change>> ReadAsync(IBackupTarget target, BackupKey key, CancellationToken cancel)
    {
        var called = $"{Name} in {target.Description}";
        var expected = (int)Math.Min(Bytes, 64 << 20);
        using var file = new MemoryStream(expected);
        if (!await target.ReadAsync(Name, file, cancel))
            throw Damaged("it is gone");
        using var plain = new BinaryReader(new MemoryStream(expected));
        try
        {
            file.Position = 0;
            if (!key.TryDecrypt(file, plain.BaseStream, cancel))
                throw key.Opens(Key)
                    ? Damaged("it was not encrypted with the key that its name has")
                    : new ClusterException(BackupKey.Wrong(called).Message)
                    {
                        Hint = $"add that key to the key file as a further line, or stop before it with --to rev:{First - 1}",
                    };
            plain.BaseStream.Position = 0;
            if (plain.ReadByte() is var version and not Version)
                throw Damaged($"it is of version {version}, but this program reads version {Version}");
            return plain.ReadString() is var name && name == Name ? [.. ChangeBlock.Read(plain)] : throw Damaged($"it is really {name}");
        }
        catch (Exception damage) when (damage is InvalidDataException or EndOfStreamException)
        {
            throw Damaged(damage.Message);
        }

        ClusterException Damaged(string reason) =>
            SnapshotFile.Damaged(called, reason, $"go back to before it with --to rev:{First - 1}, or to after the next backup");
    }

    public static Segment? Of(BackupFile file) =>
        FileName().Match(file.Name) is { Success: true, Groups: var parts } && Time(parts[2]) is { } from && Time(parts[3]) is { } until
            ? new(parts[1].Value, parts[6].Value, Number(parts[4]), Number(parts[5]), from, until) { Bytes = file.Bytes }
            : null;

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static long Number(Group part) => long.Parse(part.ValueSpan, CultureInfo.InvariantCulture);

    private static DateTimeOffset? Time(Group part) =>
        DateTimeOffset.TryParseExact(part.ValueSpan, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    [GeneratedRegex(@"^changes-(.{1,8})-([0-9T.]{19}Z)-([0-9T.]{19}Z)-([1-9][0-9]{0,17})-([1-9][0-9]{0,17})-([0-9a-f]{8})\.age$")]
    private static partial Regex FileName();
}
