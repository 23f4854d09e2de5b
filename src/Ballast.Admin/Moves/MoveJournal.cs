using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Moves;

/// <summary>A move that has begun. With it, a later run can finish the move, or take the host to yet another address.</summary>
/// <param name="Id">Names the copy of etcd's data.</param>
/// <param name="Addresses">All that the host's files, or etcd, may name for it.</param>
/// <param name="StartedAt">The address at which its kubelet has been started; null before that.</param>
internal sealed record MoveJournal(string Id, IReadOnlyList<string> Addresses, string? StartedAt)
{
    public static MoveJournal? Find(HostPaths paths) => JsonFile.Find<MoveJournal>(FileOn(paths));

    public static void Close(HostPaths paths) => AtomicFile.Delete(FileOn(paths));

    public void KeepOn(HostPaths paths) => JsonFile.Keep(FileOn(paths), this);

    private static string FileOn(HostPaths paths) => Path.Combine(paths.Settings, "move.json");
}
