using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>Neighbor solicitations and advertisements (RFC 4861). The kernel puts in their checksums.</summary>
internal sealed class NeighborDiscovery(InterfaceFacts link) : INeighbourProtocol
{
    private const byte Solicitation = 135;
    private const byte Advertisement = 136;
    private const byte Solicited = 0x40;
    private const byte Override = 0x20;

    public static readonly IPAddress AllNodes = IPAddress.Parse("ff02::1");

    private static readonly byte[] SolicitedNodes = IPAddress.Parse("ff02::1:ff00:0").GetAddressBytes()[..13];

    private readonly RawSocket _socket = new(ProtocolType.IcmpV6, link);

    public void Announce(IPAddress address, bool isFit, bool quietly) =>
        _socket.Send(Write(new(address, link.Hardware, isFit, quietly)), AllNodes);

    public void Solicit(IPAddress neighbour, IPAddress own) =>
        Ask(neighbour, new([.. SolicitedNodes, .. neighbour.GetAddressBytes()[13..]]));

    /// <summary>No kernel sends a solicitation to all nodes, so that marks it as a candidate's.</summary>
    public void Probe(IPAddress address, long? holder) => Ask(address, AllNodes);

    public List<Packet> Receive() => _socket.Receive((packet, from, to) => Read(packet, from, to, link.Hardware));

    public void Dispose() => _socket.Dispose();

    /// <summary>It overrides what neighbours know, unless it is quiet. The last reserved bit says that the host is not fit.</summary>
    internal static byte[] Write(Announcement own)
    {
        byte[] header = [Advertisement, 0, 0, 0, (byte)(own.IsQuiet ? 0 : Override), 0, 0, (byte)(own.IsFit ? 0 : 1)];
        return [.. header, .. own.Address.GetAddressBytes(), 2, 1, .. BigEndian.Bytes(own.Sender, 6)];
    }

    /// <summary>Only those that name their sender's MAC address, as all answers to ours do.</summary>
    internal static Packet? Read(ReadOnlySpan<byte> packet, IPAddress from, IPAddress to, long own)
    {
        if (packet.Length < 32 || packet[0] is not (Solicitation or Advertisement) || packet[24..26] is not [1 or 2, 1])
            return null;
        var address = new IPAddress(packet[8..24]);
        var sender = BigEndian.Number(packet[26..32]);
        return sender == own ? null
            : packet[0] == Solicitation ? (to.Equals(AllNodes) ? new AddressProbe(address, sender) : new NeighbourRequest(address, from))
            : (packet[4] & Solicited) != 0 ? new NeighbourReply(address, sender)
            : packet[4] is Override or 0 && to.Equals(AllNodes) ? new Announcement(address, sender, packet[7] == 0, IsQuiet: packet[4] == 0)
            : null;
    }

    private void Ask(IPAddress address, IPAddress group) =>
        _socket.Send([Solicitation, .. new byte[7], .. address.GetAddressBytes(), 1, 1, .. BigEndian.Bytes(link.Hardware, 6)], group);
}
