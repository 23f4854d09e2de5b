using System.Collections.Concurrent;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Volumes;

namespace Ballast.Kubelet.Stats;

/// <summary>The figures of a volume; null where it has none, as a block device has only a size.</summary>
internal record VolumeFigures(long? CapacityBytes, long? AvailableBytes, long? UsedBytes, long? Inodes, long? InodesFree, long? InodesUsed);

/// <summary>Measures the volumes that have a size of their own. Safe for concurrent use.</summary>
internal sealed class VolumeUsage(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>A dead network file system never answers. It may block one thread, but not one for each scrape.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Task<VolumeFigures>>> _measuring = new();

    /// <summary>For <see cref="MountedVolume.Measure"/>.</summary>
    public static Func<Task<VolumeFigures>> OfFileSystem(string path) =>
        () =>
        {
            var fs = MachineUsage.FileSystem(path, default);
            return Task.FromResult(
                new VolumeFigures(fs.CapacityBytes, fs.AvailableBytes, fs.UsedBytes, fs.Inodes, fs.InodesFree, fs.Inodes - fs.InodesFree)
            );
        };

    /// <summary>A volume that does not answer in time is left out.</summary>
    public async Task<IReadOnlyList<VolumeStats>> OfAsync(PodWorker pod)
    {
        var all = pod.Volumes.Where(v => v.Value.Measure is not null).OrderBy(v => v.Key, StringComparer.Ordinal);
        return
        [
            .. (await Task.WhenAll(all.Select(v => OfAsync(pod.Pod.Metadata.NamespaceProperty, v.Key, v.Value)))).OfType<VolumeStats>(),
        ];
    }

    private async Task<VolumeStats?> OfAsync(string ns, string name, MountedVolume volume)
    {
        var usage = _measuring.GetOrAdd(volume.Path, _ => new(() => Task.Run(volume.Measure!))).Value;
        await ((Task)usage.WaitAsync(Timeout, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (usage.IsCompleted)
            _measuring.TryRemove(volume.Path, out _);
        if (usage.IsCompletedSuccessfully)
            return new(name, time.GetUtcNow().UtcDateTime, await usage) { PvcRef = volume.Claim is { } claim ? new(claim.Name, ns) : null };
        logger.LogWarning(
            "Cannot measure the volume {Path}: {Error}",
            volume.Path,
            usage.Exception?.InnerException?.Message ?? "no answer"
        );
        return null;
    }
}
