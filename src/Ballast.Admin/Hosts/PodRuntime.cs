namespace Ballast.Admin.Hosts;

/// <summary>What runs a host's ordinary pods.</summary>
public enum PodRuntime
{
    /// <summary>Nothing: pods only report status.</summary>
    Hollow,

    /// <summary>Containers: in the host's own containerd, unless the kubelet is given another CRI socket.</summary>
    Containerd,
}
