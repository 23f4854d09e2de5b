using System.Runtime.InteropServices;

namespace Ballast.ComponentBase.Linux;

/// <summary>
/// Changes that are atomic, and survive a power cut once they return: a temporary file next to the target is synced and renamed, and then
/// its folder is synced.
/// </summary>
public static class AtomicFile
{
    /// <summary>Owner-only access, for keys and files that contain them.</summary>
    public const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>World-readable.</summary>
    public const UnixFileMode Public = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Makes missing folders (0700 below one made here) and replaces the file.</summary>
    /// <param name="syncs">False for a file that changes often, and whose reader can do without it after a power cut.</param>
    public static void Write(string path, string text, UnixFileMode mode, bool syncs = true)
    {
        using var content = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text));
        Write(path, content, mode, syncs);
    }

    /// <inheritdoc cref="Write(string, string, UnixFileMode, bool)"/>
    public static void Write(string path, Stream content, UnixFileMode mode, bool syncs = true)
    {
        var folder = Path.GetDirectoryName(path)!;
        Folder(folder);
        var temporary = Path.Combine(folder, $".{Path.GetFileName(path)}.{Environment.ProcessId}.tmp");
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            // The clusters in a test's process also run on Windows.
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = mode;
            using (var stream = new FileStream(temporary, options))
            {
                content.CopyTo(stream);
                stream.Flush(flushToDisk: syncs);
            }
            // The mode of a new file is cut by the umask.
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(temporary, mode);
            File.Move(temporary, path, overwrite: true);
            if (syncs)
                FolderSync.After(path);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <summary>Deletes the temporary files that killed writers of a path have left. Nobody may be writing it.</summary>
    /// <param name="path">Its last part may have wildcards.</param>
    public static void DeleteUnfinished(string path)
    {
        if (Path.GetDirectoryName(path) is not { } folder || !Directory.Exists(folder))
            return;
        foreach (var file in Directory.GetFiles(folder, $".{Path.GetFileName(path)}.*.tmp").Where(HasProcessId))
            File.Delete(file);

        static bool HasProcessId(string file) => uint.TryParse(file.Split('.')[^2], out _);
    }

    /// <summary>Makes the path a symbolic link to <paramref name="target"/>, in place of the file or link that is there.</summary>
    public static void Link(string path, string target)
    {
        var temporary = Path.Combine(Path.GetDirectoryName(path)!, $".{Path.GetFileName(path)}.{Environment.ProcessId}.link");
        File.Delete(temporary);
        File.CreateSymbolicLink(temporary, target);
        // File.Move follows a link to a folder.
        if (Libc.Rename(temporary, path) != 0)
            throw new IOException($"{path} cannot be made a link: {Marshal.GetLastPInvokeErrorMessage()}");
        FolderSync.After(path);
    }

    /// <summary>Renames a file whose content is synced.</summary>
    public static void Move(string from, string to, bool overwrite = true)
    {
        File.Move(from, to, overwrite);
        FolderSync.After(to);
    }

    /// <summary>A file that is not there is no error.</summary>
    public static void Delete(string path)
    {
        if (!File.Exists(path))
            return;
        File.Delete(path);
        FolderSync.After(path);
    }

    /// <summary>With its folder, unless that holds anything else.</summary>
    public static void DeleteWithFolder(string path)
    {
        Delete(path);
        if (new FileInfo(path).Directory is { Exists: true, LinkTarget: null } folder && !folder.EnumerateFileSystemInfos().Any())
            folder.Delete();
    }

    /// <summary>Creates a folder that only its owner may enter, if it is not there yet.</summary>
    public static void Folder(string path)
    {
        List<string> missing = [];
        for (var folder = Path.GetFullPath(path); !Directory.Exists(folder); folder = Path.GetDirectoryName(folder)!)
            missing.Add(folder);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        missing.ForEach(FolderSync.After);
    }

    /// <summary>Flushes all pending writes on the machine to disk, including directories.</summary>
    public static void SyncAll() => Libc.Sync();
}
