using System.Runtime.InteropServices;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>The Ethernet frames of one type on one interface, by packet(7). It never waits.</summary>
internal sealed class PacketSocket : IDisposable
{
    public const long Everybody = 0xffff_ffff_ffff;

    /// <summary>Read limit per call, so that a flood cannot keep this host from sending.</summary>
    public const int MostAtOnce = 1000;

    private const int AF_PACKET = 17;
    private const int SOCK_RAW = 3;
    private const int MSG_DONTWAIT = 0x40;
    private const int ENXIO = 6;
    private const int ENODEV = 19;
    private const int HeaderLength = 14;

    private readonly byte[] _buffer = new byte[2048];
    private readonly long _hardware;
    private readonly ushort _type;
    private readonly int _socket;

    /// <exception cref="UsageException">The kernel refuses; most likely this process lacks CAP_NET_RAW.</exception>
    public PacketSocket(ushort etherType, InterfaceFacts link)
    {
        _type = etherType;
        _hardware = link.Hardware;
        // sockaddr_ll: family, protocol, interface, and nothing of the hardware address.
        byte[] here =
        [
            .. BitConverter.GetBytes((ushort)AF_PACKET),
            .. BigEndian.Bytes(etherType, 2),
            .. BitConverter.GetBytes(link.Index),
            .. new byte[12],
        ];
        _socket = Libc.Socket(AF_PACKET, SOCK_RAW | Libc.O_CLOEXEC, 0);
        if (_socket < 0 || Libc.Bind(_socket, here, here.Length) != 0)
        {
            var failure = Failure();
            Dispose();
            throw failure;
        }
    }

    /// <exception cref="UsageException">The interface is gone. One that is down or congested only loses the frame.</exception>
    public void Send(long to, byte[] payload)
    {
        byte[] frame = [.. BigEndian.Bytes(to, 6), .. BigEndian.Bytes(_hardware, 6), .. BigEndian.Bytes(_type, 2), .. payload];
        if (Libc.Send(_socket, frame, (nuint)frame.Length, MSG_DONTWAIT) < 0 && Marshal.GetLastPInvokeError() is ENXIO or ENODEV)
            throw Failure();
    }

    /// <summary>What other hosts have sent to this one, or to all. A switch may flood more than that.</summary>
    public List<Packet> Receive(Func<ReadOnlySpan<byte>, Packet?> parse)
    {
        List<Packet> packets = [];
        for (var read = 0; read < MostAtOnce; read++)
        {
            var length = (int)Libc.Receive(_socket, _buffer, (nuint)_buffer.Length, MSG_DONTWAIT);
            if (length < HeaderLength)
                break;
            var to = BigEndian.Number(_buffer.AsSpan(0, 6));
            var from = BigEndian.Number(_buffer.AsSpan(6, 6));
            if (from != _hardware && (to == _hardware || to == Everybody) && parse(_buffer.AsSpan(HeaderLength..length)) is { } packet)
                packets.Add(packet);
        }
        return packets;
    }

    public void Dispose() => _ = Libc.Close(_socket);

    private static UsageException Failure() => new($"cannot announce the address: {Marshal.GetLastPInvokeErrorMessage()}");
}
