using System.Globalization;
using System.Text;
using Ballast.ComponentBase.Linux;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.WireGuard;

namespace Ballast.Proxy.Nodes;

/// <summary>Listens to what the kernel announces of routes and of the tunnels. Pods that come and go do not count.</summary>
internal sealed class RouteChanges : IDisposable
{
    private const int LinksAndNeighbours = 0x1 | 0x4;
    private const int AddressesAndRoutes = 0x10 | 0x40 | 0x100 | 0x400;
    private const int Rules = 0x80 | 0x40000;
    private const int RTM_NEWLINK = 16;
    private const int RTM_DELLINK = 17;
    private const int RTM_DELADDR = 21;
    private const int RTM_NEWROUTE = 24;
    private const int RTM_DELROUTE = 25;
    private const int RTM_DELNEIGH = 29;
    private const int RTM_DELRULE = 33;
    private const int RTPROT_STATIC = 4;
    private const int RTPROT_RA = 9;
    private const int RTPROT_DHCP = 16;
    private const int RTN_UNICAST = 1;
    private const int IFLA_IFNAME = 3;
    private const int FRA_PRIORITY = 6;
    private const int RTA_DST = 1;
    private const int RT_SCOPE_LINK = 253;

    private static readonly byte[] TunnelPrefix = Encoding.ASCII.GetBytes(TunnelLink.Prefix);
    private static readonly int Ours = int.Parse(PodRoutes.Protocol, CultureInfo.InvariantCulture);

    private readonly Netlink _netlink = new(
        Netlink.RouteProtocol,
        KernelException.OfNetlink,
        LinksAndNeighbours | AddressesAndRoutes | Rules
    );

    /// <summary>Whether anything since the last call may have touched the pod routes, or the network that they lead through.</summary>
    /// <param name="tunnel">The index of the tunnel's interface, or 0.</param>
    public bool Any(int tunnel) => _netlink.Drain()?.Exists(message => Matters(message, tunnel)) ?? true;

    public void Dispose() => _netlink.Dispose();

    /// <summary>IPv4 routes vanish unannounced with their link or address, but the link's own route is announced when it is back.</summary>
    private static bool Matters(NetlinkMessage message, int tunnel) =>
        message.Type switch
        {
            RTM_NEWLINK or RTM_DELLINK => message.Attribute(IFLA_IFNAME, headerLength: 16).StartsWith(TunnelPrefix),
            RTM_DELRULE => message.Attribute(FRA_PRIORITY, headerLength: 12).SequenceEqual(BitConverter.GetBytes(MarkRouting.Priority)),
            RTM_DELNEIGH => BitConverter.ToInt32(message.Body, 4) == tunnel,
            RTM_DELADDR => message.Body[3] != RT_SCOPE_LINK,
            RTM_NEWROUTE => IsOfUnderlay(message),
            RTM_DELROUTE => IsOfUnderlay(message) || message.Body[5] == Ours,
            _ => false,
        };

    /// <summary>Not those of a routing daemon, which may never rest, nor the link-local ones of each pod's interface.</summary>
    private static bool IsOfUnderlay(NetlinkMessage route) =>
        route.Body[5] is <= RTPROT_STATIC or RTPROT_RA or RTPROT_DHCP
        && route.Body[7] == RTN_UNICAST
        && route.Attribute(RTA_DST, headerLength: 12) is not ([0xfe, 0x80, ..] or [0xff, ..]);
}
