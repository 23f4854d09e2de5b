using System.IO.Compression;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes.Logs;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>
/// Keeps the logs of running containers within bounds. A full file is renamed, and the runtime is asked to begin another: no line is
/// lost. The newest rotated file stays as it is, because log shippers may still read it. The older ones are compressed.
/// </summary>
internal sealed class CriLogRotation(TimeProvider time, ILogger logger, long maxSize = 10 << 20, int maxFiles = 5)
{
    private const string Compressed = ".gz";
    private const string Unfinished = ".tmp";

    /// <param name="reopen">Asks the runtime to begin a new file for a container.</param>
    public async Task CheckAsync(
        IEnumerable<(string ContainerId, CriLogFile Log)> logs,
        Func<string, CancellationToken, Task> reopen,
        CancellationToken cancel
    )
    {
        foreach (var (containerId, log) in logs)
        {
            try
            {
                if (await RotateAsync(log, () => reopen(containerId, cancel)))
                    await ShrinkAsync(log, cancel);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                logger.LogError("Failed to rotate log {Path}: {Error}", log.Path, e.Message);
            }
        }
    }

    /// <returns>False if it was not due.</returns>
    private async Task<bool> RotateAsync(CriLogFile log, Func<Task> reopen)
    {
        var file = new FileInfo(log.Path);
        // Somebody has deleted it, or a kubelet died after the rename below. The runtime writes where nobody reads.
        if (!file.Exists)
            await reopen();
        if (!file.Exists || file.Length < maxSize)
            return false;
        var part = RotatedLogs.PathAt(log.Path, time.GetUtcNow());
        if (File.Exists(part))
            return false; // Once a second will do.
        File.Move(log.Path, part);
        try
        {
            await reopen();
            return true;
        }
        catch (RuntimeException)
        {
            // The runtime still writes into the old file: it gets its name back, and is retried.
            File.Move(part, log.Path);
            throw;
        }
    }

    /// <summary>Deletes first, because the disk may be full.</summary>
    private async Task ShrinkAsync(CriLogFile log, CancellationToken cancel)
    {
        var rotated = log.Rotated;
        var kept = rotated
            .Where(file => Path.GetExtension(file) != Unfinished && !rotated.Contains(file + Compressed))
            .TakeLast(maxFiles - 1)
            .ToList();
        foreach (var file in rotated.Except(kept))
            File.Delete(file);
        foreach (var file in kept.SkipLast(1).Where(file => Path.GetExtension(file) != Compressed))
            await CompressAsync(file, cancel);
    }

    private static async Task CompressAsync(string file, CancellationToken cancel)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            UnixCreateMode = File.GetUnixFileMode(file),
        };
        await using (var plain = File.OpenRead(file))
        await using (var packed = new FileStream(file + Unfinished, options))
        {
            await using (var gzip = new GZipStream(packed, CompressionLevel.Optimal, leaveOpen: true))
                await plain.CopyToAsync(gzip, cancel);
            packed.Flush(flushToDisk: true);
        }
        File.Move(file + Unfinished, file + Compressed);
        // Otherwise a power cut could keep the deletion and lose the copy.
        FolderSync.After(file + Compressed);
        File.Delete(file);
    }
}
