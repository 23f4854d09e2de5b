using System.Buffers.Binary;
using System.Net;
using Ballast.ComponentBase.Linux;

namespace Ballast.Proxy.ApiServers;

/// <summary>Packets for a raw socket, with their IP header.</summary>
internal static class TcpSegment
{
    private const byte Tcp = 6;
    private const byte Length = 20;

    /// <summary>With the ACK bit, conntrack takes it for no new connection, and so translates neither its address nor its port.</summary>
    public static byte[] SynAck(IPEndPoint from, IPEndPoint to)
    {
        const byte SynAndAck = 0x12;
        var segment = new byte[Length];
        BinaryPrimitives.WriteUInt16BigEndian(segment, (ushort)from.Port);
        BinaryPrimitives.WriteUInt16BigEndian(segment.AsSpan(2), (ushort)to.Port);
        (segment[12], segment[13]) = (Length / 4 << 4, SynAndAck);
        return IPPacket.Of(from.Address, to.Address, Tcp, segment, checksumAt: 16);
    }
}
