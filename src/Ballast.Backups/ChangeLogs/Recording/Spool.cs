using System.Threading.Channels;
using Ballast.Admin;
using Ballast.Backups.Targets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>
/// Segments wait on this host's disk until the target has them, because etcd forgets its history within minutes. They are sent also after
/// a restart and by a standby: a segment is true whoever writes it.
/// </summary>
internal sealed class Spool(string folder, IBackupTarget target, TimeProvider time, ILogger logger) : IDisposable
{
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);

    public IBackupTarget Files { get; } = new FolderTarget(folder, mount: null);

    public long MaxBytes { get; init; } = 1L << 30;

    public Backoff Retry { get; init; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    /// <summary>Called for each segment that the target has taken.</summary>
    public event Action<Segment>? Sent;

    public void Added() => _added.Writer.TryWrite(true);

    /// <summary>etcd is usually on the same disk, so it takes at most a tenth of what is free.</summary>
    /// <exception cref="ClusterException">It is full.</exception>
    public async Task RequireRoomAsync(CancellationToken cancel)
    {
        AtomicFile.Folder(folder);
        var bytes = (await Files.ListAsync(cancel)).Sum(file => file.Bytes);
        ChangeLogMetrics.Spooled.Set(bytes);
        if (bytes > Math.Min(MaxBytes, new DriveInfo(folder).AvailableFreeSpace / 10))
            throw new ClusterException($"{folder} is full: {bytes >> 20}Mi of changes wait for {target.Description}");
    }

    /// <summary>Sends what there is, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        // Only once: after a jump of the clock, the file that is being written would look old.
        var leftovers = (DateTimeOffset?)time.GetUtcNow().AddHours(-1);
        for (var retry = TimeSpan.Zero; ; )
        {
            try
            {
                if (leftovers is { } before)
                    await Files.RemoveUnfinishedAsync(before, cancel);
                leftovers = null;
                foreach (var segment in Segment.Among(await Files.ListAsync(cancel)))
                    await SendAsync(segment, cancel);
                retry = TimeSpan.Zero;
                await _added.Reader.ReadAsync(cancel);
            }
            catch (ClusterException away)
            {
                logger.LogWarning("Failed to send the change log, which waits in {Folder}: {Reason}", folder, away.Message);
                await Task.Delay(retry = Retry.Next(retry), time, cancel);
            }
        }
    }

    public void Dispose() => Files.Dispose();

    private async Task SendAsync(Segment segment, CancellationToken cancel)
    {
        using var content = new MemoryStream((int)segment.Bytes);
        if (!await Files.ReadAsync(segment.Name, content, cancel))
            return; // A merged one has replaced it.
        content.Position = 0;
        await target.WriteAsync(segment.Name, content, cancel);
        await Files.DeleteAsync(segment.Name, cancel);
        Sent?.Invoke(segment);
    }
}
