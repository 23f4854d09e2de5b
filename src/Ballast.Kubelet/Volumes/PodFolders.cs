namespace Ballast.Kubelet.Volumes;

/// <summary>Where the kubelet keeps what belongs to a pod, in upstream's layout: <c>ROOT/pods/UID</c>.</summary>
internal sealed class PodFolders(string root)
{
    public string Root => root;

    /// <summary>A volume's place in its pod's folder.</summary>
    public static string Volume(string podFolder, string kind, string name) =>
        Path.Combine(podFolder, "volumes", "kubernetes.io~" + kind, name);

    public string Of(string podUid) => Path.Combine(root, "pods", podUid);

    /// <summary>Takes the mounts away, then the files. What is mounted from elsewhere is never touched.</summary>
    /// <exception cref="Runtimes.RuntimeException">A mount cannot be taken away; all files are left.</exception>
    public void Remove(string podUid)
    {
        var folder = Of(podUid);
        if (!Directory.Exists(folder))
            return;
        Mounts.RemoveBelow(folder);
        Directory.Delete(folder, recursive: true);
    }
}
