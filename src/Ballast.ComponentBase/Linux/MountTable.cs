using System.Runtime.InteropServices;

namespace Ballast.ComponentBase.Linux;

/// <summary>The mounts that this process sees.</summary>
public static partial class MountTable
{
    private const int MNT_DETACH = 2;
    private const int ENOENT = 2;
    private const int EINVAL = 22;

    /// <summary>Every mount point, outer ones first.</summary>
    public static IReadOnlyList<string> All => [.. Read().Select(fields => Unescape(fields[4]))];

    /// <summary>The fields of each mount, as proc_pid_mountinfo(5) describes them.</summary>
    /// <remarks>Only a line feed ends a line. The kernel does not escape a carriage return, and a pod's subPath may have one.</remarks>
    public static string[][] Read(string table = "/proc/self/mountinfo") =>
        [.. File.ReadAllText(table).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' '))];

    /// <summary>Unmounts everything below a folder, so that deleting it cannot reach into another file system.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void UnmountBelow(string folder)
    {
        // The table has no symbolic links in it.
        if (RealPath(folder, 0) is not { } real)
            return;
        foreach (var mount in All.Reverse().Where(m => m.StartsWith(real + "/", StringComparison.Ordinal)))
            Unmount(mount);
    }

    public static bool Contains(string path) => RealPath(path, 0) is { } real && All.Contains(real);

    /// <summary>Does nothing if nothing is mounted there.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void Unmount(string path)
    {
        if (Unmount(path, MNT_DETACH) != 0 && Marshal.GetLastPInvokeError() is not (ENOENT or EINVAL))
            throw new IOException($"cannot unmount {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Spaces and the like are octal there.</summary>
    private static string Unescape(string path) =>
        path.Replace(@"\040", " ", StringComparison.Ordinal)
            .Replace(@"\011", "\t", StringComparison.Ordinal)
            .Replace(@"\012", "\n", StringComparison.Ordinal)
            .Replace(@"\134", @"\", StringComparison.Ordinal);

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static partial string? RealPath(string path, nint buffer);

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);
}
