using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Volumes;

/// <summary>
/// Enforces <c>ReadWriteOncePod</c> where the scheduler cannot: for a pod that names its node, and while a force-deleted one still runs.
/// </summary>
internal sealed class SinglePodVolumes(PodFolders folders)
{
    private readonly Lock _gate = new();

    /// <summary>A volume belongs to the pod that has a folder for it. That outlasts the kubelet, and goes with the pod's release.</summary>
    /// <param name="podRuns">A pod that runs is never refused: it has the volume already.</param>
    /// <exception cref="RuntimeException">Another pod has it.</exception>
    public void Take(string podUid, string kind, string volume, bool podRuns)
    {
        lock (_gate)
        {
            if (!podRuns && !Has(podUid) && folders.Uids.Any(Has))
                throw new RuntimeException("volume uses the ReadWriteOncePod access mode and is already in use by another pod");
            if (!Has(podUid))
                Directory.CreateDirectory(folders.Volume(podUid, kind, volume));
        }

        // Lists the parent, because a look at the folder itself would hang with its NFS server.
        bool Has(string uid) => folders.Volumes(uid, kind).Contains(folders.Volume(uid, kind, volume));
    }
}
