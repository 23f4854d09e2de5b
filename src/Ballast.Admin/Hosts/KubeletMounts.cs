using Ballast.Admin.Files;
using Ballast.Client;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>The mounts in the kubelet's folder. Those at and below the folder of <c>local-path</c> are the operator's disks.</summary>
internal sealed class KubeletMounts(HostPaths paths)
{
    /// <summary>Has applications' data, which no command deletes.</summary>
    public string LocalVolumes => Path.Combine(paths.KubeletData, LocalPath.Folder);

    public bool HasDisks => MountTable.Below(paths.KubeletData).Any(IsDisk);

    /// <exception cref="IOException">The kernel refuses.</exception>
    public void UnmountAllButDisks()
    {
        foreach (var mount in MountTable.Below(paths.KubeletData).Where(mount => !IsDisk(mount)).Reverse())
            MountTable.Unmount(mount);
    }

    private bool IsDisk(string mount) =>
        $"{mount}/".StartsWith($"{MountPoints.RealPath(paths.KubeletData)}/{LocalPath.Folder}/", StringComparison.Ordinal);
}
