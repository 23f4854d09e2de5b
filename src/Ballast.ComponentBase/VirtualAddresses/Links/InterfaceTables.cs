using System.Net;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>What the kernel has for one interface and IP family, by rtnetlink(7).</summary>
/// <remarks>Each call throws a <see cref="UsageException"/> if the kernel refuses.</remarks>
internal sealed class InterfaceTables(InterfaceFacts link) : IDisposable
{
    private const int RTM_GETLINK = 18;
    private const int RTM_GETADDR = 22;
    private const int RTM_GETROUTE = 26;
    private const int RTM_GETNEIGH = 30;

    private readonly Netlink _netlink = new(Netlink.RouteProtocol, error => new UsageException(
        $"cannot read {link.Name}: {Marshal.GetPInvokeErrorMessage(error)}"
    ));

    public (int Mtu, long Hardware) Link()
    {
        const int Header = 16,
            IFLA_ADDRESS = 1,
            IFLA_MTU = 4;
        var answer = _netlink.Ask(RTM_GETLINK, [0, 0, 0, 0, .. BitConverter.GetBytes(link.Index), .. new byte[8]])[0];
        return (BitConverter.ToInt32(answer.Attribute(IFLA_MTU, Header)), BigEndian.Number(answer.Attribute(IFLA_ADDRESS, Header)));
    }

    /// <summary>The host's own first: virtual ones have a short lifetime, and link-local ones cannot be routed.</summary>
    public List<(IPAddress Address, int PrefixLength, bool IsLasting)> Addresses()
    {
        const int Header = 8,
            IFA_ADDRESS = 1,
            IFA_LOCAL = 2,
            IFA_CACHEINFO = 6;
        return
        [
            .. from entry in Dump(RTM_GETADDR, Header)
            where BitConverter.ToInt32(entry.Body, 4) == link.Index
            let address = new IPAddress(entry.Attribute(link.IsIPv6 ? IFA_ADDRESS : IFA_LOCAL, Header))
            let isLasting = BitConverter.ToUInt32(entry.Attribute(IFA_CACHEINFO, Header)[4..]) > RestartGrace.Period.TotalSeconds
            orderby address.IsIPv6LinkLocal, entry.Body[1] == 8 * link.AddressLength
            select (address, (int)entry.Body[1], isLasting),
        ];
    }

    /// <summary>The gateway of a default route through the interface.</summary>
    public IPAddress? Router()
    {
        const int Header = 12,
            RTA_OIF = 4,
            RTA_GATEWAY = 5;
        return (
            from route in Dump(RTM_GETROUTE, Header)
            where route.Body[1] == 0 && route.Attribute(RTA_OIF, Header).SequenceEqual(BitConverter.GetBytes(link.Index))
            where route.Attribute(RTA_GATEWAY, Header).Length == link.AddressLength
            select new IPAddress(route.Attribute(RTA_GATEWAY, Header))
        ).FirstOrDefault();
    }

    /// <summary>Those that are reachable first.</summary>
    public IEnumerable<IPAddress> Neighbours()
    {
        const int Header = 12,
            NDA_DST = 1,
            NUD_REACHABLE = 0x02,
            Resolved = 0x9e;
        return from entry in Dump(RTM_GETNEIGH, Header)
            let state = BitConverter.ToUInt16(entry.Body, 8)
            where BitConverter.ToInt32(entry.Body, 4) == link.Index && (state & Resolved) != 0
            let address = new IPAddress(entry.Attribute(NDA_DST, Header))
            orderby address.IsIPv6LinkLocal, state != NUD_REACHABLE
            select address;
    }

    public void Dispose() => _netlink.Dispose();

    private List<NetlinkMessage> Dump(int type, int header) =>
        _netlink.Ask(type, [(byte)(link.IsIPv6 ? 10 : 2), .. new byte[header - 1]], Netlink.Dump);
}
