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
/// <param name="network">The nodes, and what is between them.</param>
/// <param name="routes">The routes through the tunnel; at least one.</param>
internal sealed class Tunnel(IPAddress local, NodeNetwork network, IReadOnlyList<PodRoute> routes)
{
    public const string Device = "ballast.vxlan";
    public const int Port = 4789;

    /// <summary>Not that of Flannel (1) or Calico (4096).</summary>
    public const int Vni = 178;

    private const int UdpVxlanAndEthernet = 8 + 8 + 14;

    public IEnumerable<NftObject> Rules => TunnelRules.Of(local, Peers, network.ClusterCidrs);

    private IEnumerable<IPAddress> Peers => routes.Select(route => route.Address).Distinct();

    /// <summary>Null if no route needs it.</summary>
    public static Tunnel? Of(NodeNetwork network) =>
        network.Routes.Where(route => route.Way == PodWay.Vxlan).ToList() is [_, ..] routes
            ? new(network.TunnelEndOf(network.Own)!, network, routes)
            : null;

    /// <summary>No packet goes to this address. It only leads the kernel to the node's MAC address.</summary>
    public static IPAddress NextHopOf(PodRoute route) =>
        IPFamily.V4.Has(route.Range) ? route.Range.BaseAddress : new([0xfe, 0x80, .. new byte[8], .. MacBytesOf(route.Address)]);

    /// <summary>Creates or repairs the tunnel. What is right already stays, so that traffic goes on.</summary>
    /// <returns>Whether its interface or its neighbours had to be changed.</returns>
    /// <exception cref="KernelException">The kernel refused a part of it.</exception>
    public async Task<bool> SetAsync(NetworkTools tools, CancellationToken cancel)
    {
        var device = DeviceChanges().ToList();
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
    public static async Task RemoveAsync(Underlay underlay, NetworkTools tools, CancellationToken cancel)
    {
        if (underlay.Interface(Device) is not null)
            await tools.RunAsync(["ip", "link", "delete", Device], cancel);
    }

    private IEnumerable<string> DeviceChanges()
    {
        var device = network.Underlay.Interface(Device);
        if (device is not null && !CanStay(device))
        {
            yield return $"link delete {Device}";
            device = null;
        }
        if (device is null)
            yield return $"link add {Device} address {MacOf(local)} type vxlan id {Vni} local {local} dstport {Port} nolearning";
        foreach (var change in TunnelLink.Changes(Device, device, network.TunnelMtu(Peers, UdpVxlanAndEthernet), network.Gateways))
            yield return change;
    }

    /// <summary>Not after the node has got another address, or other ranges.</summary>
    private bool CanStay(JsonNode device) =>
        (string?)device["address"] == MacOf(local) && !Underlay.AddressesOf(device).Except(network.Gateways).Any();

    private static List<string> Changes(IEnumerable<string> present, IEnumerable<string> wanted, Func<string, string, string> command)
    {
        var have = present.ToList();
        var want = wanted.ToList();
        return [.. have.Except(want).Select(entry => command("delete", entry)), .. want.Except(have).Select(e => command("replace", e))];
    }

    private static string MacOf(IPAddress node) => string.Join(':', MacBytesOf(node).Select(part => $"{part:x2}"));

    /// <summary>Locally administered. Every build must arrive at the same one.</summary>
    private static byte[] MacBytesOf(IPAddress node) => [0x02, .. SHA256.HashData(node.GetAddressBytes())[..5]];
}
