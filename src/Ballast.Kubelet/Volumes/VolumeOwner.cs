using System.Runtime.InteropServices;

namespace Ballast.Kubelet.Volumes;

/// <summary>Lets the group that a pod names as <c>fsGroup</c> into a volume.</summary>
internal static partial class VolumeOwner
{
    private const UnixFileMode Read = UnixFileMode.UserRead | UnixFileMode.GroupRead;
    private const UnixFileMode Write = UnixFileMode.UserWrite | UnixFileMode.GroupWrite;
    private const UnixFileMode Enter = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.SetGroup;

    /// <summary>What is made in the folder later belongs to the group too.</summary>
    public static void Give(string folder, long group, bool writable)
    {
        var more = writable ? Read | Write : Read;
        Change(folder, group, more | Enter);
        foreach (var info in new DirectoryInfo(folder).EnumerateFileSystemInfos("*", SearchOption.AllDirectories))
        {
            if (info.LinkTarget is null)
                Change(info.FullName, group, info is DirectoryInfo ? more | Enter : more);
        }
    }

    private static void Change(string path, long group, UnixFileMode more)
    {
        const uint Same = uint.MaxValue;
        if (ChangeOwner(path, Same, (uint)group) != 0)
            throw new IOException($"{path} cannot be given to the group {group}: {Marshal.GetLastPInvokeErrorMessage()}");
        // After the chown, which clears the setgid bit.
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | more);
    }

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
