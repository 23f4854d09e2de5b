using System.Net;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>RFC 826, with the probes and announcements of RFC 5227.</summary>
internal sealed class Arp(InterfaceFacts link) : INeighbourProtocol
{
    private const ushort EtherType = 0x0806;
    private const byte Ethernet = 1;
    private const byte ExperimentalHardware = 36;
    private const byte Request = 1;
    private const byte Reply = 2;

    private readonly PacketSocket _socket = new(EtherType, link);

    /// <summary>A neighbour that has just answered is asked again without a broadcast.</summary>
    private NeighbourReply? _answered;

    public void Announce(IPAddress address, bool isFit, bool quietly) =>
        _socket.Send(PacketSocket.Everybody, Write(new Announcement(address, link.Hardware, isFit, quietly)));

    public void Solicit(IPAddress neighbour, IPAddress own)
    {
        var to = neighbour.Equals(_answered?.Address) ? _answered.Sender : PacketSocket.Everybody;
        _socket.Send(to, Write(Ethernet, Request, link.Hardware, own, 0, neighbour));
        _answered = null;
    }

    /// <summary>Without a sender's address, so that no neighbour learns anything from it.</summary>
    public void Probe(IPAddress address, long? holder) =>
        _socket.Send(holder ?? PacketSocket.Everybody, Write(Ethernet, Request, link.Hardware, IPAddress.Any, 0, address));

    public List<Packet> Receive()
    {
        var packets = _socket.Receive(packet => Read(packet, link.Hardware));
        _answered ??= packets.OfType<NeighbourReply>().FirstOrDefault();
        return packets;
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>
    /// Neighbours take a request and a reply alike; here a reply says that the host is not fit. A quiet one has a hardware type for
    /// experiments (RFC 5494), which neighbours ignore.
    /// </summary>
    internal static byte[] Write(Announcement own) =>
        Write(own.IsQuiet ? ExperimentalHardware : Ethernet, own.IsFit ? Request : Reply, own.Sender, own.Address, own.Sender, own.Address);

    internal static Packet? Read(ReadOnlySpan<byte> packet, long own)
    {
        if (packet.Length < 28 || packet is not [0, var hardware, 0x08, 0x00, 6, 4, 0, var operation, ..])
            return null;
        var sender = BigEndian.Number(packet[8..14]);
        var from = new IPAddress(packet[14..18]);
        var to = new IPAddress(packet[24..28]);
        return sender == own ? null
            : from.Equals(to) ? new Announcement(from, sender, operation == Request, IsQuiet: hardware == ExperimentalHardware)
            : operation == Reply ? (BigEndian.Number(packet[18..24]) == own ? new NeighbourReply(from, sender) : null)
            : from.Equals(IPAddress.Any) ? new AddressProbe(to, sender)
            : new NeighbourRequest(to, from);
    }

    private static byte[] Write(byte hardware, byte operation, long sender, IPAddress from, long target, IPAddress to)
    {
        byte[] header = [0, hardware, 0x08, 0x00, 6, 4, 0, operation];
        return
        [
            .. header,
            .. BigEndian.Bytes(sender, 6),
            .. from.GetAddressBytes(),
            .. BigEndian.Bytes(target, 6),
            .. to.GetAddressBytes(),
        ];
    }
}
