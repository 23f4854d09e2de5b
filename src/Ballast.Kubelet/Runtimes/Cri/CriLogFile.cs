using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.Kubelet.Runtimes.Logs;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>
/// A container's log as runtimes write it: <c>TIME stdout|stderr F|P TEXT</c>. A line that is too long comes in parts, marked P but for
/// the last.
/// </summary>
internal sealed record CriLogFile(string Path)
{
    private const int MostInMemory = 64 * 1024;

    private static readonly TimeSpan FollowInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Followers that wait at the same place of a log share one poll.</summary>
    private static readonly ConcurrentDictionary<(string Path, (long, DateTime) Stamp), Lazy<Task>> Polls = new();

    /// <summary>The parts that were rotated away, oldest first.</summary>
    public IReadOnlyList<string> Rotated => RotatedLogs.Of(Path);

    private string? Newest => Rotated is [.., var newest] ? newest : null;

    /// <summary>Changes with every write and every rotation.</summary>
    private (long, DateTime) Stamp => new FileInfo(Path) is { Exists: true } file ? (file.Length, file.LastWriteTimeUtc) : default;

    /// <summary>The number after those of all logs in a container's folder.</summary>
    public static int NextAttempt(string folder) =>
        (Directory.Exists(folder) ? Directory.GetFiles(folder, "*.log*") : [])
            .Select(file =>
                int.TryParse(System.IO.Path.GetFileName(file).Split('.')[0], CultureInfo.InvariantCulture, out var n) ? n + 1 : 0
            )
            .DefaultIfEmpty()
            .Max();

    public void Delete()
    {
        if (!Directory.Exists(System.IO.Path.GetDirectoryName(Path)))
            return;
        foreach (var rotated in Rotated)
            File.Delete(rotated);
        File.Delete(Path);
    }

    /// <summary>The text of the last lines.</summary>
    public string Last(int lines, int bytes)
    {
        if (!File.Exists(Path))
            return "";
        using var file = Open(Path);
        file.Position = Tail(file, lines);
        // Very long lines are cut to their last part.
        const int LongestPrefix = 64;
        var most = bytes + (lines * LongestPrefix);
        if (file.Length - file.Position > most)
            file.Position = file.Length - most;
        var text = new StringBuilder();
        using var reader = new StreamReader(file);
        while (reader.ReadLine() is { } line)
        {
            if (LogLine.TryParse(Encoding.UTF8.GetBytes(line), out var entry))
                text.Append(Encoding.UTF8.GetString(entry.Text.Span)).Append(entry.IsFullLine ? "\n" : "");
        }
        return text.Length > bytes ? text.ToString(text.Length - bytes, bytes) : text.ToString();
    }

    /// <summary>
    /// Writes what <paramref name="options"/> select. Following ends with the last line after <paramref name="hasEnded"/>.
    /// </summary>
    public async Task WriteAsync(LogOptions options, Func<bool> hasEnded, Stream output, TimeProvider time, CancellationToken cancel)
    {
        if (!File.Exists(Path))
            return;
        var writer = new Selection(options, output);
        var (file, rotated) = OpenNewest();
        try
        {
            if (options.TailLines is { } lines)
                file.Position = Tail(file, lines);
            while (true)
            {
                // A read that starts after the exit was seen gets the complete file.
                var last = !options.Follow || hasEnded();
                var stamp = Stamp;
                await CopyAsync(file, writer, cancel);
                await output.FlushAsync(cancel);
                if (last || writer.IsFull)
                    return;
                if (Newest != rotated && File.Exists(Path))
                {
                    // Copy anything written between the last read and the rename.
                    await CopyAsync(file, writer, cancel);
                    await file.DisposeAsync();
                    (file, rotated) = OpenNewest();
                    continue;
                }
                do await Polls.GetOrAdd((Path, stamp), _ => new(() => PollAsync(stamp, hasEnded, time))).Value.WaitAsync(cancel);
                while (Stamp == stamp && !hasEnded());
            }
        }
        finally
        {
            await file.DisposeAsync();
        }
    }

    /// <summary>Ends when the log changes, and after a while in any case, because its followers may have left.</summary>
    private async Task PollAsync((long, DateTime) stamp, Func<bool> hasEnded, TimeProvider time)
    {
        var rounds = 100;
        do await Task.Delay(FollowInterval, time);
        while (--rounds > 0 && Stamp == stamp && !hasEnded());
        Polls.TryRemove((Path, stamp), out _);
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>With the part that was rotated away last: once there is another, the runtime writes into another file.</summary>
    private (FileStream File, string? Rotated) OpenNewest()
    {
        while (true)
        {
            var rotated = Newest;
            var file = Open(Path);
            if (Newest == rotated)
                return (file, rotated);
            file.Dispose();
        }
    }

    /// <summary>Copies whole lines; what is left of a line that is still being written is read again the next time.</summary>
    private static async Task CopyAsync(FileStream file, Selection writer, CancellationToken cancel)
    {
        using var rented = MemoryPool<byte>.Shared.Rent(MostInMemory);
        var buffer = rented.Memory;
        var held = 0;
        while (!writer.IsFull)
        {
            var read = await file.ReadAsync(buffer[held..], cancel);
            var available = held + read;
            var start = 0;
            while (buffer.Span[start..available].IndexOf((byte)'\n') is >= 0 and var length)
            {
                await writer.AddAsync(buffer.Slice(start, length), cancel);
                start += length + 1;
            }
            held = available - start;
            buffer.Slice(start, held).CopyTo(buffer);
            if (held == buffer.Length)
                held = 0; // No runtime writes such a line.
            if (read == 0)
                break;
        }
        file.Position -= held;
    }

    /// <summary>Where the last <paramref name="lines"/> lines begin. The parts of a line count as one.</summary>
    private static long Tail(FileStream file, long lines)
    {
        if (lines <= 0)
            return file.Length;
        var buffer = new byte[MostInMemory];
        var seen = 0L;
        var upTo = file.Length;
        var lineStart = -1L;
        while (upTo > 0)
        {
            var from = Math.Max(0, upTo - buffer.Length);
            var count = (int)(upTo - from);
            file.Position = from;
            file.ReadExactly(buffer, 0, count);
            for (var i = count - 1; i >= 0; i--)
            {
                if (buffer[i] != '\n')
                    continue;
                // What follows this newline is a line; it counts unless it is the first part of the one counted before.
                if (lineStart < 0)
                    lineStart = from + i + 1; // The end of the file.
                else if (IsFullLine(file, from + i + 1) && ++seen > lines)
                    return lineStart;
                else
                    lineStart = from + i + 1;
            }
            upTo = from;
        }
        return lineStart >= 0 && IsFullLine(file, 0) && ++seen > lines ? lineStart : 0;
    }

    private static bool IsFullLine(FileStream file, long lineStart)
    {
        // After the time and the stream's name: no more than this is needed.
        Span<byte> prefix = stackalloc byte[64];
        file.Position = lineStart;
        var read = file.ReadAtLeast(prefix, prefix.Length, throwOnEndOfStream: false);
        return LogLine.IsWholeLine(prefix[..read]);
    }

    /// <summary>The lines that the reader requested, and its remaining limit.</summary>
    private sealed class Selection(LogOptions options, Stream output)
    {
        private long _left = options.LimitBytes ?? long.MaxValue;
        private bool _continues;

        public bool IsFull => _left <= 0;

        public async Task AddAsync(ReadOnlyMemory<byte> line, CancellationToken cancel)
        {
            if (!LogLine.TryParse(line, out var entry))
                return;
            if (
                options.Since is { } since
                && KubernetesTime.TryParse(Encoding.ASCII.GetString(entry.Time.Span), out var time)
                && time < since
            )
                return;
            if (options.Timestamps && !_continues)
                await WriteAsync(Encoding.ASCII.GetBytes($"{FixedWidth(Encoding.ASCII.GetString(entry.Time.Span))} "), cancel);
            await WriteAsync(entry.Text, cancel);
            if (entry.IsFullLine)
                await WriteAsync("\n"u8.ToArray(), cancel);
            _continues = !entry.IsFullLine;
        }

        /// <summary>Runtimes drop the zeros at the end of a fraction. With them, lines can be sorted as text.</summary>
        private static string FixedWidth(string time)
        {
            const int Seconds = 19;
            if (time.Length <= Seconds || time.IndexOfAny(['Z', '+', '-'], Seconds) is not (>= 0 and var zone))
                return time;
            return $"{time[..Seconds]}.{time[Seconds..zone].TrimStart('.').PadRight(9, '0')}{time[zone..]}";
        }

        private async Task WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
        {
            if (bytes.Length > _left)
                bytes = bytes[..(int)_left];
            await output.WriteAsync(bytes, cancel);
            _left -= bytes.Length;
        }
    }
}

/// <param name="IsFullLine">False if the line continues in the next entry.</param>
internal readonly record struct LogLine(ReadOnlyMemory<byte> Time, ReadOnlyMemory<byte> Text, bool IsFullLine)
{
    public static bool TryParse(ReadOnlyMemory<byte> line, out LogLine entry)
    {
        entry = default;
        var afterTime = line.Span.IndexOf((byte)' ');
        if (afterTime < 0)
            return false;
        var afterStream = afterTime + 1 + line.Span[(afterTime + 1)..].IndexOf((byte)' ');
        if (afterStream <= afterTime || afterStream + 2 > line.Length)
            return false;
        var rest = line[(afterStream + 1)..];
        entry = new LogLine(line[..afterTime], rest.Length > 2 ? rest[2..] : default, rest.Span[0] != (byte)'P');
        return true;
    }

    /// <summary>As above, of the beginning of a line.</summary>
    public static bool IsWholeLine(ReadOnlySpan<byte> beginning)
    {
        var spaces = 0;
        for (var i = 0; i < beginning.Length - 1; i++)
        {
            if (beginning[i] == ' ' && ++spaces == 2)
                return beginning[i + 1] != 'P';
        }
        return true;
    }
}
