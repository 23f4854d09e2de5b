using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Files;

/// <summary>Where a folder is, or would be if it were made.</summary>
internal static class MountPoints
{
    /// <summary>The mount point of its file system.</summary>
    public static string Of(string folder)
    {
        var real = RealPath(folder);
        return MountTable.All.Where(mount => Holds(mount, real)).MaxBy(mount => mount.Length) ?? "/";
    }

    /// <summary>Whether the folder is this one, or below it.</summary>
    public static bool Holds(string outer, string folder) => $"{folder}/".StartsWith(outer.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>Without symbolic links, as the kernel lists mounts.</summary>
    public static string RealPath(string folder)
    {
        var full = Path.GetFullPath(folder);
        var existing = Nearest(folder);
        return Path.GetFullPath(Path.GetRelativePath(existing, full), Libc.RealPath(existing, 0) ?? existing);
    }

    /// <summary>The folder itself, or the nearest above it that exists.</summary>
    public static string Nearest(string folder)
    {
        var existing = Path.GetFullPath(folder);
        while (!Directory.Exists(existing))
            existing = Path.GetDirectoryName(existing)!;
        return existing;
    }
}
