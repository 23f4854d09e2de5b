using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>The nftables objects that go with the <see cref="Tunnel"/>.</summary>
internal static class TunnelRules
{
    /// <summary>All rules of <see cref="PodRoutes"/> are in it, so that an older build removes them.</summary>
    public const string Table = "kube-proxy-tunnel";

    /// <summary>Pods keep their MTU. This way TCP fits from its first packet, even if a client ignores "packet too big".</summary>
    public const string ClampMssTo = "tcp flags & syn == syn tcp option maxseg size set";

    /// <summary>The VNI follows the UDP header and four bytes of flags. Another plugin's VXLAN on this port is left alone.</summary>
    private static readonly string IsOurs = $"udp dport {Tunnel.Port} @th,96,24 {Tunnel.Vni}";

    public static IEnumerable<NftObject> Of(IPAddress local, IEnumerable<IPAddress> peers, IEnumerable<IPNetwork> clusterCidrs) =>
        [.. OnlyNodesMaySend(local, peers), .. clusterCidrs.Select(Clamp)];

    /// <summary>Whoever can send into the tunnel chooses the source address inside, and network policies trust that.</summary>
    private static IEnumerable<NftObject> OnlyNodesMaySend(IPAddress local, IEnumerable<IPAddress> peers)
    {
        var ip = IPFamily.Of(local);
        yield return new NftSet(ip, "peers", $"type {ip.AddressType}");
        foreach (var peer in peers)
            yield return new NftElement(ip, "peers", peer.InRule);
        string[] input = [$"{IsOurs} {ip} saddr @peers {ip} daddr {local.InRule} ct status & dnat == 0 accept", $"{IsOurs} drop"];
        yield return new NftChain(ip, "input", input) { Hook = "filter hook input priority -10" };
        // A pod's packet would be masqueraded, and arrive with this node's address.
        yield return new NftChain(ip, "forward", $"{IsOurs} {ip} daddr @peers drop") { Hook = "filter hook forward priority -10" };
    }

    private static NftChain Clamp(IPNetwork pods) =>
        new(IPFamily.Of(pods.BaseAddress), "clamp", $"oifname \"{Tunnel.Device}\" {ClampMssTo} rt mtu")
        {
            Hook = "filter hook forward priority -150",
        };
}
