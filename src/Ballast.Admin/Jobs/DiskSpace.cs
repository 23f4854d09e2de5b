using Ballast.Admin.Files;

namespace Ballast.Admin.Jobs;

/// <summary>Keeps jobs from filling a disk, which may be etcd's.</summary>
internal static class DiskSpace
{
    /// <summary>etcd reserves two files of 64 MiB for its log.</summary>
    public const long Reserve = 256L << 20;

    /// <summary>Some file systems, such as ramfs and many of FUSE, report no size at all.</summary>
    public static long FreeOn(string mount) => new DriveInfo(mount) is { TotalSize: > 0 } disk ? disk.AvailableFreeSpace : long.MaxValue;

    /// <param name="freeOn">As <see cref="FreeOn"/>.</param>
    /// <exception cref="JobDeferredException">The job would eat into the reserve.</exception>
    public static void Require(Job job, Func<string, long> freeOn)
    {
        var disks = job.Disk.GroupBy(need => MountPoints.Of(need.Folder), need => need.Bytes);
        foreach (var disk in disks.IntersectBy(job.Guarded.Select(MountPoints.Of), disk => disk.Key))
        {
            if (freeOn(disk.Key) is var free && free < disk.Sum() + Reserve)
                throw new JobDeferredException(
                    $"it needs {disk.Sum() >> 20}Mi on {disk.Key} and leaves a reserve of {Reserve >> 20}Mi, but only {free >> 20}Mi "
                        + "are free",
                    $"free some space: df -h {disk.Key}"
                );
        }
    }
}
