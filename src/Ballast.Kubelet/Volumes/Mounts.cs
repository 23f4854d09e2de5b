using System.Globalization;
using System.Runtime.InteropServices;
using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Volumes;

/// <summary>The mounts that volumes need of the kernel.</summary>
internal static partial class Mounts
{
    private const ulong MS_BIND = 4096;
    private const int MNT_DETACH = 2;
    private const int O_PATH = 0x200000;
    private const int O_CLOEXEC = 0x80000;
    private const int AT_FDCWD = -100;
    private const ulong Beneath = 8 | 2; // RESOLVE_BENEATH, RESOLVE_NO_MAGICLINKS
    private const long SysOpenat2 = 437; // The same number on every architecture.

    /// <summary>Every mount point of this process, outer ones first.</summary>
    public static IReadOnlyList<string> All => [.. File.ReadLines("/proc/self/mountinfo").Select(line => Unescape(line.Split(' ')[4]))];

    /// <summary>A file system in memory; nothing of it is ever on a disk. Nothing happens if there is one.</summary>
    /// <param name="size">In bytes; null for the kernel's default.</param>
    public static void Memory(string folder, long? size)
    {
        if (!All.Contains(folder))
            Check(
                Mount("tmpfs", folder, "tmpfs", 0, size is { } limit ? string.Create(CultureInfo.InvariantCulture, $"size={limit}") : null),
                folder
            );
    }

    /// <summary>
    /// Bind-mounts <paramref name="path"/> below <paramref name="folder"/> at <paramref name="target"/>, creating a directory if nothing is
    /// there. Anyone who can write to the folder may plant symlinks at any time; nothing outside it is ever mounted.
    /// </summary>
    /// <exception cref="RuntimeException">The path leads out of the folder.</exception>
    public static void BindBeneath(string folder, string path, string target)
    {
        using var root = Open(AT_FDCWD, folder, 0);
        using var found = OpenOrMake(root, path, File.GetUnixFileMode(folder));
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        if (Directory.Exists(found.Path))
            Directory.CreateDirectory(target);
        else
            File.Create(target).Dispose();
        Check(Mount(found.Path, target, null, MS_BIND, null), target);
    }

    /// <summary>Takes away every mount at <paramref name="folder"/> and below it.</summary>
    public static void RemoveBelow(string folder)
    {
        foreach (var mount in All.Reverse().Where(m => m == folder || m.StartsWith(folder + "/", StringComparison.Ordinal)))
            Check(Unmount(mount, MNT_DETACH), mount);
    }

    private static Descriptor OpenOrMake(Descriptor root, string path, UnixFileMode mode)
    {
        var made = "";
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            using var parent = Open(root.Number, made.Length == 0 ? "." : made, Beneath);
            made = Path.Combine(made, part);
            if (MakeFolder(parent.Number, part, 0b111_101_101) != 0)
                continue; // It is there, or opening it says what is wrong.
            using var folder = Open(root.Number, made, Beneath);
            File.SetUnixFileMode(folder.Path, mode);
        }
        return Open(root.Number, made.Length == 0 ? "." : made, Beneath);
    }

    private static unsafe Descriptor Open(int folder, string path, ulong resolve)
    {
        var how = stackalloc ulong[3]; // flags, mode, resolve
        (how[0], how[1], how[2]) = (O_PATH | O_CLOEXEC, 0, resolve);
        var number = (int)OpenAt2(SysOpenat2, folder, path, how, 3 * sizeof(ulong));
        return number >= 0 ? new Descriptor(number) : throw new RuntimeException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Holds a file or a folder, whatever becomes of its name.</summary>
    private readonly struct Descriptor(int number) : IDisposable
    {
        public int Number => number;

        public string Path => string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{number}");

        public void Dispose() => _ = Close(number);
    }

    private static void Check(int result, string path)
    {
        if (result != 0)
            throw new RuntimeException($"mount {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Spaces and the like are octal there.</summary>
    private static string Unescape(string path) =>
        path.Contains('\\', StringComparison.Ordinal)
            ? path.Replace(@"\040", " ", StringComparison.Ordinal)
                .Replace(@"\011", "\t", StringComparison.Ordinal)
                .Replace(@"\012", "\n", StringComparison.Ordinal)
                .Replace(@"\134", @"\", StringComparison.Ordinal)
            : path;

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string? type, ulong flags, string? data);

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);

    [LibraryImport("libc", EntryPoint = "mkdirat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int MakeFolder(int folder, string name, uint mode);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial long OpenAt2(long number, int folder, string path, ulong* how, nuint size);
}
