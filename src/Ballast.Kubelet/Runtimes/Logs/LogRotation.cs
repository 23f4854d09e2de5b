using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Runtimes.Logs;

/// <summary>
/// Keeps the logs of running containers within bounds: 10 MiB per file, five files per container, upstream's defaults. The writer holds the
/// file open for as long as it lives, so the content is copied away and the file cut to nothing; what is written between the last copied
/// byte and the cut, a few microseconds, is lost.
/// </summary>
internal sealed class LogRotation(TimeProvider time, ILogger logger, long maxSize = 10 << 20, int maxFiles = 5)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, long> _seen = [];

    public async Task RunAsync(Func<IEnumerable<LogFile>> logs, CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await Ticker.NextAsync(Interval, time, cancel);
                Check(logs());
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Stopped.
        }
    }

    /// <summary>Notes the growth of each log, and rotates those that are full.</summary>
    public void Check(IEnumerable<LogFile> logs)
    {
        var running = logs.ToList();
        foreach (var ended in _seen.Keys.Except(running.Select(log => log.Path)).ToList())
            _seen.Remove(ended);
        foreach (var log in running)
        {
            try
            {
                var length = log.Length;
                // Not both: a note needs room on the disk, and the rotation would delete it.
                if (length >= maxSize)
                    Rotate(log);
                else
                    Note(log, length);
            }
            catch (IOException e)
            {
                logger.LogError(e, "Failed to rotate log {Path}", log.Path);
            }
        }
    }

    private void Note(LogFile log, long length)
    {
        var before = _seen.TryGetValue(log.Path, out var known) ? known : LastNoted(log);
        if (length > before)
            LogTimes.Append(log.TimesPath, before, time.GetUtcNow());
        _seen[log.Path] = length;
    }

    /// <summary>After a restart: the last growth on record began before what is there now.</summary>
    private static long LastNoted(LogFile log) => File.Exists(log.TimesPath) ? log.Length : 0;

    private void Rotate(LogFile log)
    {
        var part = RotatedLogs.PathAt(log.Path, time.GetUtcNow());
        if (File.Exists(part))
            return; // Once a second will do.
        // First, because the disk may be full.
        foreach (var old in log.Rotated.SkipLast(maxFiles - 2))
            File.Delete(old);
        // The copy must not fill the disk, which etcd may share. Some file systems report no size.
        var room = new DriveInfo(log.Path) is { TotalSize: > 0 } disk ? disk.TotalFreeSpace / 2 : long.MaxValue;
        var dropped = log.Length is var length && length > room ? length - Math.Min(room, maxSize) : 0;
        if (room == 0)
            File.WriteAllBytes(log.Path, []);
        else
            CopyAndTruncate(log.Path, dropped, part);
        if (dropped > 0)
            logger.LogWarning("The disk has no room for a copy of {Path}, so its first {Bytes} bytes are dropped", log.Path, dropped);
        File.Delete(log.TimesPath);
        _seen[log.Path] = 0;
    }

    private static void CopyAndTruncate(string path, long from, string part)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = File.GetUnixFileMode(path),
            BufferSize = 0, // A full disk must show before the log is truncated.
        };
        using var source = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        using var copy = new FileStream(part, options);
        try
        {
            source.Position = from;
            source.CopyTo(copy);
        }
        catch (IOException)
        {
            // It would keep the disk full, and displace a complete part.
            File.Delete(part);
            throw;
        }
        source.SetLength(0);
    }
}
