using Ballast.Admin.Files;
using Ballast.Admin.Jobs;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.SelfRepair;

/// <summary>The file system of a member's data folder, which itself may be gone.</summary>
internal sealed class DataDisk(string folder)
{
    public string MountPoint => MountPoints.Of(folder);

    private string Nearest => MountPoints.Nearest(folder);

    /// <exception cref="ClusterException">It has no room for another database of this size, or cannot be written.</exception>
    public void RequireRoomFor(long databaseBytes)
    {
        if (new DriveInfo(Nearest).AvailableFreeSpace < databaseBytes + DiskSpace.Reserve)
            throw new ClusterException($"the disk of {folder} has no room for another copy of the database") { Hint = $"df -h {Nearest}" };
        var probe = Path.Combine(Nearest, ".ballast-probe");
        try
        {
            AtomicFile.Write(probe, "probe", AtomicFile.Secret);
            File.Delete(probe);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"the disk of {folder} cannot be written") { Hint = "look for its errors: dmesg" };
        }
    }
}
