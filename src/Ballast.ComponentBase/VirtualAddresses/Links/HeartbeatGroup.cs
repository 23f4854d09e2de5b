using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>
/// Copies of the heartbeats, for a switch that passes only IP. They go to the link's multicast group for experiments (RFC 4727), which no
/// router forwards, in packets that firewalls already let in and that no kernel answers.
/// </summary>
internal sealed class HeartbeatGroup : IDisposable
{
    /// <summary>Always the same, so that a stateful firewall keeps one entry for a sender.</summary>
    internal static readonly byte[] EchoId = "BLST"u8.ToArray();

    /// <summary>A neighbour solicitation for the discard address 100::1, and the type of an option for experiments.</summary>
    private static readonly byte[] Solicitation = [135, .. new byte[7], .. IPAddress.Parse("100::1").GetAddressBytes(), 253];

    private readonly InterfaceFacts _link;
    private readonly IPAddress _group;
    private readonly RawSocket _socket;

    public HeartbeatGroup(InterfaceFacts link)
    {
        _link = link;
        _group = IPAddress.Parse(link.IsIPv6 ? "ff02::114" : "224.0.0.254");
        _socket = new(link.IsIPv6 ? ProtocolType.IcmpV6 : ProtocolType.Icmp, link, _group);
    }

    /// <summary>Kernels ignore an echo request to a group only in IPv4.</summary>
    public void Send(byte[] heartbeat) =>
        _socket.Send(_link.IsIPv6 ? InSolicitation(heartbeat) : EchoSocket.Request(_link, EchoId, heartbeat), _group);

    public List<Packet> Receive() => _socket.Receive(Read);

    public void Dispose() => _socket.Dispose();

    /// <summary>An option counts its length in eights of bytes.</summary>
    private static byte[] InSolicitation(byte[] heartbeat)
    {
        var length = (2 + heartbeat.Length + 7) / 8;
        return [.. Solicitation, (byte)length, .. heartbeat, .. new byte[8 * length - 2 - heartbeat.Length]];
    }

    private Heartbeat? Read(ReadOnlySpan<byte> icmp, IPAddress from, IPAddress to)
    {
        var header = _link.IsIPv6 ? Solicitation.Length + 1 : EchoSocket.HeaderLength;
        return to.Equals(_group) && icmp.Length > header
            ? HeartbeatFormat.Read(icmp[header..], _link.AddressLength, isRelayed: false)
            : null;
    }
}
