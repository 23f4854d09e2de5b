using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>ICMP echo on one interface: pings of full size, and heartbeats inside requests, which most firewalls let in.</summary>
internal sealed class EchoSocket(InterfaceFacts link) : IDisposable
{
    public const int HeaderLength = 8;

    private readonly RawSocket _icmp = new(link.IsIPv6 ? ProtocolType.IcmpV6 : ProtocolType.Icmp, link);

    /// <summary>With an IP header of our own, the kernel takes the address that it is sent to as the next hop.</summary>
    private readonly RawSocket _routed = new(ProtocolType.Raw, link);

    /// <summary>The identifier and sequence number of all our pings. A late answer is as good as any.</summary>
    private readonly byte[] _id = BigEndian.Bytes(Random.Shared.Next(), 4);

    /// <summary>An address of this host that a ping has just gone to, as after another process has taken a neighbour's.</summary>
    private IPAddress? _looped;

    private (byte Request, byte Reply, byte Protocol) Icmp => IcmpOf(link);

    private static (byte Request, byte Reply, byte Protocol) IcmpOf(InterfaceFacts link) =>
        link.IsIPv6 ? ((byte)128, (byte)129, (byte)58) : ((byte)8, (byte)0, (byte)1);

    /// <summary>Jumbo frames are left out, because a neighbour that takes none is served all the same.</summary>
    public static int FullPayload(int mtu, IPAddress to) =>
        Math.Min(mtu, 1500) - HeaderLength - (to.AddressFamily == AddressFamily.InterNetworkV6 ? 40 : 20);

    public void Ping(IPAddress to, int mtu) => _icmp.Send(Request(link, _id, new byte[FullPayload(mtu, to)]), to);

    public void Relay(byte[] heartbeat, IPAddress from, IPAddress to, IPAddress via)
    {
        var request = Request(link, [.. _id.Select(part => (byte)~part)], heartbeat);
        _routed.Send(IPPacket.Of(from, to, Icmp.Protocol, request, checksumAt: link.IsIPv6 ? 2 : null), via);
    }

    public List<Packet> Receive() => _icmp.Receive(Read);

    public void Dispose()
    {
        _icmp.Dispose();
        _routed.Dispose();
    }

    public static byte[] Request(InterfaceFacts link, byte[] id, byte[] payload)
    {
        byte[] request = [IcmpOf(link).Request, 0, 0, 0, .. id, .. payload];
        if (!link.IsIPv6)
            BigEndian.Bytes(IPPacket.Checksum(request), 2).CopyTo(request, 2);
        return request;
    }

    private Packet? Read(ReadOnlySpan<byte> icmp, IPAddress from, IPAddress to)
    {
        if (icmp.Length < HeaderLength || icmp[4..].StartsWith(HeartbeatGroup.EchoId))
            return null;
        if (!icmp[4..HeaderLength].SequenceEqual(_id))
            return icmp[0] == Icmp.Request ? HeartbeatFormat.Read(icmp[HeaderLength..], link.AddressLength, isRelayed: true) : null;
        (var looped, _looped) = (_looped, icmp[0] == Icmp.Request ? to : null);
        return icmp[0] == Icmp.Reply && !from.Equals(looped) ? new EchoReply(from) : null;
    }
}
