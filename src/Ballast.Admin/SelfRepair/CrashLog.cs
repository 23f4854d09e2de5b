using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// Tells from etcd's last words whether it died of its data. Its exit code does not: a wrong flag and a damaged database both give 2.
/// A death that is not known here is left to a person.
/// </summary>
internal static partial class CrashLog
{
    /// <summary>A fault prints the stack of every goroutine.</summary>
    private const int MostBytes = 1 << 20;

    /// <summary>Words of etcd 3.4 to 3.7.</summary>
    private static readonly (string Damage, string[] Words)[] Known =
    [
        (
            "its write-ahead log is damaged",
            [
                "crc mismatch",
                "wal: max entry size limit exceeded",
                "wal: snapshot not found",
                "wal: snapshot mismatch",
                "wal: file not found",
                "wal: file sequence numbers",
                "wal: conflicting metadata found",
                "wal: slice bounds out of range",
                "cannot use none as id",
                "illegal tag",
                "illegal wireType",
                "wrong wireType",
                "cannot parse invalid wire-format data",
                "unexpected block type",
            ]
        ),
        ("it has lost entries that it had acknowledged", ["Was the raft log corrupted, truncated, or lost?"]),
        ("its database is missing or too old", ["failed to find database snapshot file"]),
        (
            "its database is damaged",
            [
                "invalid database",
                "checksum error",
                "file size too small",
                "freepages: failed to get all reachable pages",
                "Page expected to be",
                "invalid page type",
                "invalid freelist page",
                "already freed",
                "cannot unmarshal event",
                "failed to unmarshal mvccpb.KeyValue",
                "range failed to find revision pair",
                "range cannot find rev",
            ]
        ),
    ];

    /// <summary>Faults of the host, and not of the data. A new member would fail in the same way.</summary>
    private static readonly string[] OfTheHost =
    [
        "no space left on device",
        "disk quota exceeded",
        "input/output error",
        "read-only file system",
        "permission denied",
        "too many open files",
        "cannot allocate memory",
    ];

    /// <summary>
    /// The damage that etcd last died of; null unless the start before died of damage too. One death is not enough, because etcd repairs a
    /// torn write by itself at the next start.
    /// </summary>
    public static string? DamageOn(Host host)
    {
        // A container's logs are named by its restart count: 0.log, 1.log, and so on.
        var last = ComponentLog.OfPod(host.Paths, "etcd", host.Name);
        if (last is null || !int.TryParse(Path.GetFileNameWithoutExtension(last), CultureInfo.InvariantCulture, out var attempt))
            return null;

        var previous = Path.Combine(Path.GetDirectoryName(last)!, $"{attempt - 1}.log");
        if (DamageIn(Tail(previous)) is null)
            return null;
        return DamageIn(Tail(last));
    }

    /// <summary>Only lines that end the process count. Others may quote a key, which any client chooses.</summary>
    internal static string? DamageIn(string log)
    {
        var fatalLines = string.Join('\n', LastWords().Matches(log).Select(line => line.Value));
        if (HasAny(fatalLines, OfTheHost))
            return null;
        foreach (var (damage, phrases) in Known)
        {
            if (HasAny(fatalLines, phrases))
                return damage;
        }
        return FaultInDatabase().IsMatch(log) ? "its database is damaged" : null;
    }

    private static bool HasAny(string text, string[] phrases) => phrases.Any(phrase => text.Contains(phrase, StringComparison.Ordinal));

    private static string Tail(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            file.Position = Math.Max(0, file.Length - MostBytes);
            using var reader = new StreamReader(file, Encoding.UTF8);
            return reader.ReadToEnd();
        }
        catch (Exception gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return "";
        }
    }

    /// <summary>Go's panic, a fatal line of either of etcd's loggers, or the bare error of a program that embeds etcd.</summary>
    /// <remarks>In half of all builds, Go's protobuf puts a no-break space after <c>proto:</c>.</remarks>
    [GeneratedRegex(
        """^(panic: |\{"level":"(fatal|panic)"|\S+ \S+ C \| |walpb: |wal: |proto:\s).*""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex LastWords();

    /// <summary>The database is mapped into memory, so a page beyond its end, or a wild offset, is a fault in bbolt's code.</summary>
    [GeneratedRegex(
        @"^(fatal error: fault|panic: runtime error: (index|slice bounds) out of range).*\n(.+\n)*\ngoroutine .*\n"
            + @"((runtime[./]|panic\(|bytes\.|internal/|\t).*\n)*go\.etcd\.io/bbolt",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking
    )]
    private static partial Regex FaultInDatabase();
}
