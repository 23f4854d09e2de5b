using System.Net;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>Whether the BGP peers of a <see cref="ClusterFile"/> fit its hosts and addresses.</summary>
internal sealed class BgpChecks(ConfigurationField peers, ClusterFile file)
{
    private IEnumerable<IPAddress> Pool =>
        file.Cluster.LoadBalancerServices is { Enabled: true } services ? services.Pool.Select(range => range.First) : [];

    public void Run()
    {
        // While a peer is mistyped, hosts would seem to lack one.
        if (file.Cluster.Bgp is not { Peers: [_, ..] } bgp || bgp.Peers.Count != peers.Items().Count)
            return;
        foreach (var (peer, entry) in bgp.Peers.Zip(peers.Items()))
        {
            if (IsOurs(peer.Address))
                entry["address"].Refuse($"{peer.Address} is an address of the cluster, and not a router's");
            if (peer.Zone is not null && file.Hosts.Count > 0 && file.Hosts.All(host => file.SettingsOf(host).Zone != peer.Zone))
                entry["zone"].Warn("has no effect: no host is in that zone");
        }
        foreach (var (index, host) in file.Hosts.Index().Where(host => host.Item.IsNode))
            Check(host, $"hosts[{index}]", bgp.PeersIn(file.SettingsOf(host).Zone));
    }

    private void Check(ClusterFileHost host, string path, IReadOnlyList<BgpPeer> own)
    {
        var isControlPlane = host.Role == ClusterFileRole.ControlPlane;
        if (isControlPlane && own.Count == 0)
            peers.Refuse($"none is for the control plane {path}: add a router of its zone, or one without a zone");
        else if (isControlPlane && file.VirtualAddress is { } address && !Carries(address))
            peers.Refuse($"none of those for {path} is of the IP family of virtualAddress, so it could not announce that");
        else if (Pool.FirstOrDefault(first => !Carries(first)) is { } first)
            peers.Warn($"{path} has none in the IP family of {first}, so it does not announce that part of the pool");

        bool Carries(IPAddress announced) => own.Any(peer => peer.Address.AddressFamily == announced.AddressFamily);
    }

    private bool IsOurs(IPAddress address) =>
        address.Equals(file.VirtualAddress)
        || file.Hosts.Any(host => host.Address.Equals(address))
        || file.Cluster.LoadBalancerServices?.Pool.Any(range => range.Contains(address)) == true;
}
