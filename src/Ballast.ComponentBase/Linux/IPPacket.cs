using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Ballast.ComponentBase.Linux;

/// <summary>Packets for a raw socket, with their IP header.</summary>
public static class IPPacket
{
    private const byte Hops = 64;

    /// <param name="checksumAt">Where the payload gets a checksum that covers the addresses too; null if it needs none.</param>
    public static byte[] Of(IPAddress from, IPAddress to, byte protocol, byte[] payload, int? checksumAt)
    {
        byte[] addresses = [.. from.GetAddressBytes(), .. to.GetAddressBytes()];
        byte[] length = [(byte)(payload.Length >> 8), (byte)payload.Length];
        if (checksumAt is { } at)
            BinaryPrimitives.WriteUInt16BigEndian(payload.AsSpan(at), Checksum([.. addresses, 0, protocol, .. length, .. payload]));
        // The kernel fills in the length and the checksum of an IPv4 header.
        byte[] header =
            from.AddressFamily == AddressFamily.InterNetwork
                ? [0x45, .. new byte[7], Hops, protocol, 0, 0]
                : [0x60, 0, 0, 0, .. length, protocol, Hops];
        return [.. header, .. addresses, .. payload];
    }

    /// <summary>RFC 1071.</summary>
    public static ushort Checksum(ReadOnlySpan<byte> bytes)
    {
        var sum = 0;
        for (var at = 0; at < bytes.Length; at++)
            sum += at % 2 == 0 ? bytes[at] << 8 : bytes[at];
        while (sum > ushort.MaxValue)
            sum = (sum & ushort.MaxValue) + (sum >> 16);
        return (ushort)~sum;
    }
}
