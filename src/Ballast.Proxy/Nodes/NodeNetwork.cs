using System.Net;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>The nodes and the network between them at one moment, and the way to each pod range that follows from that.</summary>
internal sealed class NodeNetwork
{
    private const int LeastIPv6Mtu = 1280;

    private readonly Dictionary<IPFamily, IPAddress> _ownAddresses;
    private readonly ILogger _log;

    public NodeNetwork(
        IReadOnlyList<IPNetwork> clusterCidrs,
        V1Node? own,
        IEnumerable<V1Node> others,
        Underlay underlay,
        WireGuardStage stage,
        ILogger log
    )
    {
        ClusterCidrs = clusterCidrs;
        Own = own;
        Underlay = underlay;
        Stage = stage;
        _log = log;
        _ownAddresses = ClusterNodes.AddressesOf(own).Where(address => underlay.HolderOf(address) is not null).ToDictionary(IPFamily.Of);
        OwnRanges = [.. ClusterNodes.PodRangesOf(own)];
        Others =
        [
            .. Ranges(others)
                .GroupBy(other => other.Node.Name(), (_, same) => (same.First().Node, same.Select(other => other.Range).ToArray())),
        ];
        Routes = [.. Others.SelectMany(other => other.Ranges.Select(range => RouteTo(other.Node, range))).OfType<PodRoute>()];
    }

    public IReadOnlyList<IPNetwork> ClusterCidrs { get; }

    public V1Node? Own { get; }

    public Underlay Underlay { get; }

    public WireGuardStage Stage { get; }

    public IReadOnlyList<IPNetwork> OwnRanges { get; }

    /// <summary>The nodes that have a pod range, the oldest first.</summary>
    public IReadOnlyList<(V1Node Node, IPNetwork[] Ranges)> Others { get; }

    public IReadOnlyList<PodRoute> Routes { get; }

    /// <summary>This node's addresses among its pods.</summary>
    public IReadOnlyList<IPAddress> Gateways => [.. OwnRanges.Select(PodRoute.GatewayOf)];

    public IPNetwork? OwnRangeIn(IPFamily family) => OwnRanges.Where(family.Has).Cast<IPNetwork?>().FirstOrDefault();

    public IPAddress? GatewayIn(IPFamily family) => Gateways.FirstOrDefault(family.Has);

    /// <summary>That of its Node, if an interface has it.</summary>
    public IPAddress? OwnAddressIn(IPFamily family) => _ownAddresses.GetValueOrDefault(family);

    /// <summary>Those of another node that pods can connect to. It cannot claim a pod's, or this node's.</summary>
    public IEnumerable<IPAddress> PeerAddressesOf(V1Node node) =>
        ClusterNodes
            .AddressesOf(node)
            .Where(address =>
                ClusterCidrs.Any(pods => IPFamily.Of(address).Has(pods) && !pods.Contains(address))
                && !IPAddress.IsLoopback(address)
                && Underlay.HolderOf(address) is null
            );

    /// <summary>Tunnels run between the nodes' addresses of the cluster's first IP family.</summary>
    public IPAddress? TunnelEndOf(V1Node? node) =>
        ClusterNodes.AddressesOf(node).FirstOrDefault(IPFamily.Of(ClusterCidrs[0].BaseAddress).Has);

    /// <summary>Below 1280 the kernel would take IPv6 off the device. It splits the outer packets then.</summary>
    /// <param name="headers">The tunnel's, without that of IP.</param>
    public int TunnelMtu(IEnumerable<IPAddress> peers, int headers)
    {
        var outer = Math.Min(peers.Select(Underlay.MtuTo).DefaultIfEmpty(NodeMtu.Ethernet).Min(), ClusterNodes.MtuOf(Own) ?? int.MaxValue);
        var room = outer - (IPFamily.V4.Has(ClusterCidrs[0]) ? 20 : 40) - headers;
        return Math.Clamp(room, ClusterCidrs.Any(IPFamily.V6.Has) ? LeastIPv6Mtu : 0, ushort.MaxValue);
    }

    /// <summary>WireGuard changes no address, so that connections and network policies outlast turning it on or off.</summary>
    private PodRoute? RouteTo(V1Node node, IPNetwork range)
    {
        var plain = PlainRouteTo(node, range);
        if (plain is null || Stage < WireGuardStage.Send)
            return plain;
        return plain with { Way = Stage == WireGuardStage.Require ? PodWay.WireGuard : plain.Way, IsEncrypted = true };
    }

    /// <summary>Both nodes must come to the same choice, so each condition is one that holds for both or for neither.</summary>
    private PodRoute? PlainRouteTo(V1Node node, IPNetwork range)
    {
        var family = IPFamily.Of(range.BaseAddress);
        var neighbour = ClusterNodes.AddressesOf(node).Where(family.Has).FirstOrDefault(Underlay.IsOnLink);
        var direct = neighbour is null ? null : new PodRoute(node, range, neighbour, PodWay.Direct, OwnAddressIn(family));
        if (TunnelEndOf(Own) is null || TunnelEndOf(node) is not { } end || GatewayIn(family) is not { } gateway)
            return direct;
        var isTunnelWanted = ClusterNodes.WantsTunnel(Own) || ClusterNodes.WantsTunnel(node);
        if (direct is not null && ClusterNodes.AddressesOf(Own).Any(family.Has) && !isTunnelWanted)
            return direct;
        // The answer to the node's usual address would take the network in between, which knows no pod addresses.
        if (Underlay.Reaches(end))
            return new(node, range, end, PodWay.Vxlan, gateway);
        _log.LogWarning("No route to {Range} of {Node}: this node has no route to {Address}", range, node.Name(), end);
        return null;
    }

    /// <summary>A node can register with any range. It gets neither addresses outside the cluster's nor those of an older node.</summary>
    private IEnumerable<(V1Node Node, IPNetwork Range)> Ranges(IEnumerable<V1Node> others)
    {
        var taken = OwnRanges.ToHashSet();
        var lengths = taken.Select(range => range.PrefixLength).ToHashSet();
        foreach (var node in others.OrderBy(n => n.CreationTimestamp()).ThenBy(n => n.Name(), StringComparer.Ordinal))
        {
            foreach (var range in ClusterNodes.PodRangesOf(node))
            {
                if (
                    !ClusterCidrs.Any(all => Covers(all, range))
                    || lengths.Any(length => length <= range.PrefixLength && taken.Contains(new(range.BaseAddress, length)))
                )
                {
                    _log.LogWarning(
                        "No route to {Range} of {Node}: it is outside --cluster-cidr, or another node has it",
                        range,
                        node.Name()
                    );
                    continue;
                }
                taken.Add(range);
                lengths.Add(range.PrefixLength);
                yield return (node, range);
            }
        }
    }

    private static bool Covers(IPNetwork outer, IPNetwork inner) =>
        outer.PrefixLength <= inner.PrefixLength && outer.Contains(inner.BaseAddress);
}
