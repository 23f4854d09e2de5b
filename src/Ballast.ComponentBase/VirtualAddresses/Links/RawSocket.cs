using System.Net;
using System.Net.Sockets;
using System.Text;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>The IP packets of one protocol on one interface, by raw(7). It never waits. Link-local addresses need no scope.</summary>
internal sealed class RawSocket : IDisposable
{
    private const int SOL_SOCKET = 1;
    private const int SO_BINDTODEVICE = 25;

    private readonly Socket _socket;
    private readonly bool _isIPv6;

    /// <exception cref="UsageException">The kernel refuses; most likely this process lacks CAP_NET_RAW.</exception>
    public RawSocket(ProtocolType protocol, InterfaceFacts link, IPAddress? group = null)
    {
        _isIPv6 = link.IsIPv6;
        try
        {
            _socket = new(_isIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork, SocketType.Raw, protocol)
            {
                Blocking = false,
            };
            _socket.SetRawSocketOption(SOL_SOCKET, SO_BINDTODEVICE, Encoding.UTF8.GetBytes(link.Name));
            if (group is not null)
                Join(group, link.Index);
            if (!_isIPv6)
                return;
            _socket.SetSocketOption(SocketOptionLevel.IPv6, SocketOptionName.PacketInformation, true);
            // Neighbours reject any packet that may have come through a router.
            _socket.SetSocketOption(SocketOptionLevel.IPv6, SocketOptionName.MulticastTimeToLive, 255);
            _socket.MulticastLoopback = false;
        }
        catch (SocketException refused)
        {
            _socket?.Dispose();
            throw new UsageException($"cannot announce the address: {refused.Message}");
        }
    }

    /// <param name="payload">Without the IP header.</param>
    public delegate Packet? Parser(ReadOnlySpan<byte> payload, IPAddress from, IPAddress to);

    public void Send(byte[] packet, IPAddress to)
    {
        try
        {
            _socket.SendTo(packet, new IPEndPoint(to, 0));
        }
        catch (SocketException)
        {
            // No route, a full queue or the firewall: the missing answer is how the election learns of it.
        }
    }

    /// <summary>By recvmsg(2), because .NET's own call sets an IPv4 option that a raw IPv6 socket refuses.</summary>
    public unsafe List<Packet> Receive(Parser parse)
    {
        // sockaddr_in6 has the source at byte 8, and the control message IPV6_PKTINFO the destination at byte 16.
        const int NameLength = 28,
            ControlLength = 40,
            MostBytes = 2048;
        var name = stackalloc byte[NameLength];
        var control = stackalloc byte[ControlLength];
        var buffer = stackalloc byte[MostBytes];
        var vector = stackalloc nint[] { (nint)buffer, MostBytes };
        List<Packet> packets = [];
        for (var read = 0; read < PacketSocket.MostAtOnce; read++)
        {
            var length = Libc.ReceiveMessage(
                (int)_socket.Handle,
                [(nint)name, NameLength, (nint)vector, 1, (nint)control, ControlLength, 0],
                0
            );
            if (length <= 0)
                break;
            var bytes = new ReadOnlySpan<byte>(buffer, (int)length);
            var packet = _isIPv6
                ? parse(bytes, new(new ReadOnlySpan<byte>(name + 8, 16)), new(new ReadOnlySpan<byte>(control + 16, 16)))
                : parse(bytes[(4 * (bytes[0] & 0xf))..], new(bytes[12..16]), new(bytes[16..20]));
            if (packet is not null)
                packets.Add(packet);
        }
        return packets;
    }

    public void Dispose() => _socket.Dispose();

    private void Join(IPAddress group, int link)
    {
        _socket.MulticastLoopback = false;
        if (_isIPv6)
            _socket.SetSocketOption(SocketOptionLevel.IPv6, SocketOptionName.AddMembership, new IPv6MulticastOption(group, link));
        else
            _socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.AddMembership, new MulticastOption(group, link));
    }
}
