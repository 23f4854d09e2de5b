using Microsoft.Win32.SafeHandles;

namespace Ballast.ComponentBase.Linux;

/// <summary>A file's name survives a power cut only once the folder that lists it is synced. .NET opens no folders.</summary>
public static class FolderSync
{
    /// <summary>Call it after the path was made, renamed or deleted.</summary>
    public static void After(string path)
    {
        if (!OperatingSystem.IsLinux())
            return;
        var folder = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))!;
        var descriptor = Libc.Open(folder, Libc.O_RDONLY | Libc.O_CLOEXEC);
        if (descriptor < 0)
        {
            // A folder may let its user write, but not read.
            Libc.Sync();
            return;
        }
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.FlushToDisk(handle);
    }
}
