using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>This node's end of the VXLAN that carries the pod traffic of both IP families to nodes on other links.</summary>
/// <remarks>
/// Nodes exchange nothing about it, because each one's MAC address follows from its IP address. Nothing is learned or flooded:
/// <code>
/// route       10.244.2.0/24      via 10.244.2.0 dev ballast.vxlan onlink
/// neighbour   10.244.2.0         lladdr 02:6f:1c:90:3a:77
/// forwarding  02:6f:1c:90:3a:77  dst 192.0.2.12
/// </code>
/// </remarks>
/// <param name="local">This node's address between the nodes.</param>
/// <param name="ownRanges">Its pod ranges.</param>
/// <param name="routes">The routes through the tunnel; at least one.</param>
internal sealed class Tunnel(IPAddress local, IReadOnlyList<IPNetwork> ownRanges, IReadOnlyList<PodRoute> routes)
{
    public const string Device = "ballast.vxlan";
    public const int Port = 4789;

    /// <summary>Not that of Flannel (1) or Calico (4096).</summary>
    public const int Vni = 178;

    private const int LeastIPv6Mtu = 1280;

    /// <summary>Of the network below it, by this node's label.</summary>
    public int? StatedMtu { get; init; }

    private IEnumerable<IPAddress> Peers => routes.Select(route => route.Address).Distinct();

    /// <summary>
    /// The node itself uses these towards the pods behind the tunnel. The answer to its usual address would take the network in between,
    /// which knows no pod addresses.
    /// </summary>
    private IEnumerable<IPAddress> Addresses => ownRanges.Select(PodRoute.GatewayOf);

    /// <summary>No packet goes to this address. It only leads the kernel to the node's MAC address.</summary>
    public static IPAddress NextHopOf(PodRoute route) =>
        IPFamily.V4.Has(route.Range) ? route.Range.BaseAddress : new([0xfe, 0x80, .. new byte[8], .. MacBytesOf(route.Address)]);

    /// <summary>Creates or repairs the tunnel. What is right already stays, so that traffic goes on.</summary>
    /// <returns>Whether its interface or its neighbours had to be changed.</returns>
    /// <exception cref="KernelException">The kernel refused a part of it.</exception>
    public async Task<bool> SetAsync(
        NftTable table,
        IReadOnlyList<IPNetwork> clusterCidrs,
        Underlay underlay,
        NetworkTools tools,
        CancellationToken cancel
    )
    {
        // First, so that the port is never open to all.
        table.Declare(Device, TunnelRules.Of(local, Peers, clusterCidrs));
        await table.CommitAsync(cancel);
        var device = DeviceChanges(underlay).ToList();
        await tools.BatchAsync("ip", device, cancel);

        var known = await tools.ListAsync("ip", $"neighbour show dev {Device} nud permanent", cancel);
        var neighbours = Changes(
            known.Select(entry => $"{entry["dst"]} lladdr {entry["lladdr"]}"),
            routes.Select(route => $"{route.NextHop} lladdr {MacOf(route.Address)}"),
            (verb, entry) => $"neighbour {verb} {entry} dev {Device} nud permanent"
        );
        await tools.BatchAsync("ip", neighbours, cancel);
        known = await tools.ListAsync("bridge", $"fdb show dev {Device}", cancel);
        var forwarding = Changes(
            known.Select(entry => $"{entry["mac"]} dst {Parsed.Address((string?)entry["dst"])}"),
            Peers.Select(peer => $"{MacOf(peer)} dst {peer}"),
            (verb, entry) => $"fdb {verb} {entry} dev {Device} self permanent"
        );
        await tools.BatchAsync("bridge", forwarding, cancel);
        return device.Count + neighbours.Count + forwarding.Count > 0;
    }

    /// <summary>Removes the tunnel, if there is one.</summary>
    public static async Task RemoveAsync(NftTable table, Underlay underlay, NetworkTools tools, CancellationToken cancel)
    {
        if (underlay.Interface(Device) is not null)
            await tools.RunAsync(["ip", "link", "delete", Device], cancel);
        await table.DeleteAsync(cancel);
    }

    private IEnumerable<string> DeviceChanges(Underlay underlay)
    {
        var (device, mtu) = (underlay.Interface(Device), Mtu(underlay));
        if (device is not null && !CanStay(device))
        {
            yield return $"link delete {Device}";
            device = null;
        }
        if (device is null)
            yield return $"link add {Device} address {MacOf(local)} type vxlan id {Vni} local {local} dstport {Port} nolearning";
        if ((int?)device?["mtu"] != mtu || !device["flags"]!.AsArray().GetValues<string>().Contains("UP"))
            yield return $"link set {Device} mtu {mtu} up";
        foreach (var address in Addresses.Except(Underlay.AddressesOf(device)))
            yield return $"address replace {address} dev {Device}{(IPFamily.V6.Has(address) ? " nodad" : "")}";
    }

    /// <summary>Not after the node has got another address, or other ranges.</summary>
    private bool CanStay(JsonNode device) =>
        (string?)device["address"] == MacOf(local) && !Underlay.AddressesOf(device).Except(Addresses).Any();

    /// <summary>Below 1280 the kernel would take IPv6 off the device. It splits the outer packets then.</summary>
    private int Mtu(Underlay underlay)
    {
        const int UdpVxlanAndEthernet = 8 + 8 + 14;
        var room =
            Math.Min(Peers.Min(underlay.MtuTo), StatedMtu ?? int.MaxValue) - (IPFamily.V4.Has(local) ? 20 : 40) - UdpVxlanAndEthernet;
        return Math.Clamp(room, ownRanges.Any(IPFamily.V6.Has) ? LeastIPv6Mtu : 0, ushort.MaxValue);
    }

    private static List<string> Changes(IEnumerable<string> present, IEnumerable<string> wanted, Func<string, string, string> command)
    {
        var (have, want) = (present.ToList(), wanted.ToList());
        return [.. have.Except(want).Select(entry => command("delete", entry)), .. want.Except(have).Select(e => command("replace", e))];
    }

    private static string MacOf(IPAddress node) => string.Join(':', MacBytesOf(node).Select(part => $"{part:x2}"));

    /// <summary>Locally administered. Every build must arrive at the same one.</summary>
    private static byte[] MacBytesOf(IPAddress node) => [0x02, .. SHA256.HashData(node.GetAddressBytes())[..5]];
}
