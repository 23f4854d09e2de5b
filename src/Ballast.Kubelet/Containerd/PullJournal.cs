using System.Globalization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// The pulls whose layers may not be on the disk yet: a file for each, named after its start. containerd 1.6 and <c>ctr</c> record a layer
/// as complete without syncing it, and a later pull would reuse what a power cut has left of it.
/// </summary>
/// <param name="root">containerd's.</param>
internal sealed class PullJournal(string root)
{
    private readonly string _folder = Path.Combine(root, "ballast-pulls");

    /// <summary>Notes a pull. The note is locked until it is disposed, and stays until it is deleted.</summary>
    public FileStream Begin(DateTimeOffset now)
    {
        Directory.CreateDirectory(_folder);
        var note = File.Open(Path.Combine(_folder, $"{now.ToUnixTimeSeconds()}-{Guid.NewGuid():N}"), FileMode.CreateNew);
        FolderSync.After(note.Name);
        FolderSync.After(_folder);
        return note;
    }

    /// <summary>The notes that nobody holds any more, with their starts in Unix seconds.</summary>
    public List<(string File, long Start)> Interrupted() =>
        [
            .. from file in Directory.Exists(_folder) ? Directory.GetFiles(_folder) : []
            let start = long.TryParse(Path.GetFileName(file).Split('-')[0], CultureInfo.InvariantCulture, out var seconds) ? seconds : 0
            where start > 0 && !IsHeld(file)
            select (file, start),
        ];

    private static bool IsHeld(string file)
    {
        try
        {
            File.Open(file, FileMode.Open).Dispose();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }
}
