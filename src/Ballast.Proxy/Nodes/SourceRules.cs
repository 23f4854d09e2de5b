using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>Chooses the source address of what is masqueraded on its way to another node or its pods, for one IP family.</summary>
/// <remarks>
/// With <c>snat</c>, because <c>masquerade</c> forgets a connection as soon as it leaves through another interface. Turning WireGuard on or
/// off would end every connection through a node port.
/// </remarks>
/// <param name="Pods">The range of all pods.</param>
/// <param name="MasqueradeBit">The bit of the packet mark by which the rules of Services ask for it.</param>
/// <param name="Own">This node's address, and the interface that has it.</param>
/// <param name="Gateway">Its address among its pods.</param>
/// <param name="FromGateway">The pod ranges that see that address.</param>
/// <param name="Others">The other nodes' addresses.</param>
internal sealed record SourceRules(
    IPNetwork Pods,
    int MasqueradeBit,
    (IPAddress Address, string Uplink)? Own,
    IPAddress? Gateway,
    IReadOnlyList<IPNetwork> FromGateway,
    IReadOnlyList<IPAddress> Others
)
{
    /// <summary>The set of <see cref="Others"/>.</summary>
    public const string Nodes = "nodes";

    private const string InTunnel = $"oifname \"{TunnelLink.Prefix}*\"";

    private readonly IPFamily _ip = IPFamily.Of(Pods.BaseAddress);

    public static IEnumerable<NftObject> Of(NodeNetwork network, int masqueradeBit) =>
        from pods in network.ClusterCidrs
        let ip = IPFamily.Of(pods.BaseAddress)
        let own = network.OwnAddressIn(ip)
        let gateway = network.GatewayIn(ip)
        from item in new SourceRules(
            pods,
            masqueradeBit,
            own is null ? null : (own, (string)network.Underlay.HolderOf(own)!["ifname"]!),
            gateway,
            [.. network.Routes.Where(route => gateway?.Equals(route.Source) == true).Select(route => route.Range)],
            [.. network.Others.SelectMany(other => network.PeerAddressesOf(other.Node)).Where(ip.Has)]
        ).Objects()
        select item;

    public IEnumerable<NftObject> Objects()
    {
        yield return new NftSet(_ip, Nodes, $"type {_ip.AddressType}");
        foreach (var address in Others)
            yield return new NftElement(_ip, Nodes, address.InRule);
        List<string> rules = [];
        if (Gateway is not null && FromGateway is not [])
        {
            yield return Translation("as-gateway", Gateway);
            rules.Add($"{InTunnel} {_ip} daddr {{ {string.Join(", ", FromGateway.Select(range => range.InRule))} }} goto as-gateway");
        }
        if ((Own?.Address ?? Gateway) is { } usual)
        {
            yield return Translation("as-node", usual);
            rules.Add($"{InTunnel} goto as-node");
        }
        // What another plugin routes through an interface of its own is left to masquerade.
        if (Own is var (_, uplink))
            rules.AddRange(new[] { Pods.InRule, $"@{Nodes}" }.Select(target => $"oifname \"{uplink}\" {_ip} daddr {target} goto as-node"));
        yield return new NftChain(_ip, "sources", rules) { Hook = "nat hook postrouting priority 99" };
    }

    private NftChain Translation(string name, IPAddress source)
    {
        var mark = $"0x{1u << MasqueradeBit:x}";
        var snat = $"snat to {source.InRule} fully-random";
        return new(
            _ip,
            name,
            [
                $"meta mark & {mark} != 0 meta mark set meta mark ^ {mark} {snat}",
                $"{_ip} saddr {Pods.InRule} {_ip} daddr != {Pods.InRule} {snat}",
                // No answer to any other address comes back through a tunnel.
                $"{InTunnel} {_ip} saddr != {Pods.InRule} {_ip} saddr != {source.InRule} {snat}",
            ]
        );
    }
}
