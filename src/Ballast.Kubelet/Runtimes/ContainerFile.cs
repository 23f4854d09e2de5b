using System.Runtime.InteropServices;
using Ballast.ComponentBase.Linux;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Kubelet.Runtimes;

/// <summary>
/// Opens files that containers have too. .NET's own methods fail if a container holds a lock, and block for 45 s if it holds a lease.
/// </summary>
internal static class ContainerFile
{
    private const int O_WRONLY = 1;
    private const int O_CREAT = 0x40;
    private const int O_NONBLOCK = 0x800;
    private const int O_CLOEXEC = 0x80000;

    /// <summary>Null if the file cannot be opened at once.</summary>
    public static SafeFileHandle? TryOpenRead(string path) => TryOpen(path, 0);

    /// <summary>Null if the file cannot be opened at once; <see cref="Marshal.GetLastPInvokeError"/> then says why.</summary>
    public static SafeFileHandle? TryOpenWrite(string path) => TryOpen(path, O_WRONLY);

    /// <summary>Creates the file, or replaces its content in place.</summary>
    /// <exception cref="IOException">It cannot be opened at once.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        using var file = TryOpen(path, O_WRONLY | O_CREAT) ?? throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
        // Truncating first would show a running container an empty file.
        RandomAccess.Write(file, content, 0);
        RandomAccess.SetLength(file, content.Length);
    }

    private static SafeFileHandle? TryOpen(string path, int flags) =>
        Libc.Open(path, flags | O_NONBLOCK | O_CLOEXEC, 0b110_100_100) is >= 0 and var descriptor
            ? new(descriptor, ownsHandle: true)
            : null;
}
