using Ballast.Admin;

namespace Ballast.Backups.Restore;

/// <summary>Checks for enough disk space before anything is written.</summary>
internal static class FreeSpace
{
    /// <summary>Space requirements add up for folders on the same file system.</summary>
    /// <exception cref="ClusterException">A file system is short of space. The message gives the numbers.</exception>
    public static void Require(IEnumerable<(string Folder, long Bytes)> needs)
    {
        var mounts = DriveInfo.GetDrives().Select(d => d.Name).OrderByDescending(m => m.Length).ToList();
        foreach (
            var disk in needs.GroupBy(n =>
                mounts.First(m => n.Folder == m || n.Folder.StartsWith(m.TrimEnd('/') + "/", StringComparison.Ordinal))
            )
        )
        {
            var needed = disk.Sum(n => n.Bytes);
            var free = new DriveInfo(disk.Key).AvailableFreeSpace;
            if (needed > free)
            {
                throw new ClusterException($"{disk.Key} has {free >> 20}Mi free, but {needed >> 20}Mi are needed; nothing was touched")
                {
                    Hint =
                        "free some space (earlier restores and replacements keep old data in the folders var/lib/etcd.* of the "
                        + "hosts), then run the command again",
                };
            }
        }
    }
}
