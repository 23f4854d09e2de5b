using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Linux;

namespace Ballast.Testing;

/// <summary>The Ethernet frames on all interfaces of a network namespace.</summary>
public sealed class PacketCapture : IDisposable
{
    private const int AF_PACKET = 17;
    private const int SOCK_RAW = 3;
    private const short ETH_P_ALL = 3;
    private const int SOL_SOCKET = 1;
    private const int SO_RCVBUFFORCE = 33;

    private readonly Socket _socket;

    /// <param name="path">That of the namespace.</param>
    public PacketCapture(string path)
    {
        using var space = File.OpenHandle(path);
        var descriptor = NetworkNamespaces.Call(space, () =>
            Libc.Socket(AF_PACKET, SOCK_RAW | Libc.O_CLOEXEC, IPAddress.HostToNetworkOrder(ETH_P_ALL))
        );
        _socket = new(new SafeSocketHandle(descriptor, ownsHandle: true));
        _socket.SetRawSocketOption(SOL_SOCKET, SO_RCVBUFFORCE, BitConverter.GetBytes(64 << 20));
    }

    /// <summary>Whether a frame since the last call has this text.</summary>
    /// <param name="mac">Only frames from or to this address count.</param>
    public bool HasSeen(string marker, string mac)
    {
        var (text, address) = (
            System.Text.Encoding.ASCII.GetBytes(marker),
            Convert.FromHexString(mac.Replace(":", "", StringComparison.Ordinal))
        );
        var (buffer, hasSeen) = (new byte[70_000], false);
        while (_socket.Available > 0)
        {
            var frame = buffer.AsSpan(0, _socket.Receive(buffer));
            hasSeen |= frame[..12].IndexOf(address) >= 0 && frame.IndexOf(text) >= 0;
        }
        return hasSeen;
    }

    public void Dispose() => _socket.Dispose();
}
