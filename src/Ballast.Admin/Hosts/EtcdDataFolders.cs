using System.Globalization;
using Ballast.Admin.Files;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>
/// Where staged and old etcd data is kept: in suffixed siblings of the host's data directory, or inside it if it is a mount point, because
/// moves must stay on one file system. Only etcd's <c>member</c> directory is moved.
/// </summary>
public static class EtcdDataFolders
{
    private const string Member = "member";
    private const string Inside = "etcd";

    /// <param name="what"><c>before-20261125T060000000Z</c>.</param>
    public static string Beside(HostPaths host, string what) =>
        (IsMountPoint(host.EtcdData) ? Path.Combine(host.EtcdData, Inside) : host.EtcdData) + "." + what;

    /// <summary>The time, as it is in the folders' names.</summary>
    public static string Moment(TimeProvider time) => time.GetUtcNow().ToString("yyyyMMdd'T'HHmmssfff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Whether there is any data.</summary>
    public static bool HasData(string folder) => Directory.Exists(Path.Combine(folder, Member));

    /// <summary>What is in etcd's folder, but for what is there only because the folder is a disk of its own.</summary>
    internal static IEnumerable<FileSystemInfo> ContentOf(string folder) =>
        from entry in Directory.Exists(folder) ? new DirectoryInfo(folder).GetFileSystemInfos() : []
        where entry is not DirectoryInfo || !(entry.Name == "lost+found" || entry.Name.StartsWith($"{Inside}.", StringComparison.Ordinal))
        select entry;

    /// <summary>The data itself.</summary>
    public static string DataIn(string folder) => Path.Combine(folder, Member);

    /// <summary>Moves the data atomically. Does nothing if there is none.</summary>
    public static void Move(string from, string to)
    {
        if (!HasData(from))
            return;
        AtomicFile.Folder(to);
        Directory.Move(DataIn(from), DataIn(to));
        FolderSync.After(DataIn(to));
        FolderSync.After(DataIn(from));
    }

    /// <summary>Also if it is a link to another disk.</summary>
    private static bool IsMountPoint(string folder) => MountPoints.Of(folder) != MountPoints.Of(Path.GetDirectoryName(folder)!);
}
