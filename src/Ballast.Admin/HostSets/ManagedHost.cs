using Ballast.Admin.Hosts;

namespace Ballast.Admin.HostSets;

/// <summary>A host that can be reached.</summary>
/// <param name="Daemon">What starts everything on it: the kubelet, or the load balancer.</param>
/// <param name="IsNode">False if it has no Node object.</param>
/// <param name="EtcdUrls">Its API server's etcd endpoints; null keeps the current ones.</param>
public sealed record ManagedHost(Host Host, Daemon Daemon, bool IsNode, IReadOnlyList<string>? EtcdUrls)
{
    public bool IsControlPlane => HostIdentity.IsControlPlane(Host.Paths);

    public bool HasEtcd => File.Exists(Host.Paths.Manifest("etcd"));
}
