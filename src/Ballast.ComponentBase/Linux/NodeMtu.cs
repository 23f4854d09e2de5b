using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Ballast.ComponentBase.Linux;

/// <summary>The largest packet that a node's network carries, and so the MTU of its pods.</summary>
public static class NodeMtu
{
    /// <summary>On a Node, it overrules what the node finds.</summary>
    public const string Label = "ballast.dev/mtu";

    public const int Ethernet = 1500;

    /// <summary>With less, an interface loses IPv6.</summary>
    public const int Least = 1280;

    public const int Most = 9216;

    /// <summary>Null unless it is a valid value of the label.</summary>
    public static int? Parse(string? label) =>
        int.TryParse(label, NumberStyles.None, CultureInfo.InvariantCulture, out var mtu) && mtu is >= Least and <= Most ? mtu : null;

    /// <summary>
    /// The smaller of those of the node's interface and of its default route. Jumbo frames need the label: they often end at the first
    /// router, and running pods would drop them.
    /// </summary>
    public static int Detect(IPAddress node) => Math.Min(Math.Min(OfInterface(node), OfDefaultRoute(node.AddressFamily)), Ethernet);

    private static int OfInterface(IPAddress node) =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .Select(link => link.GetIPProperties())
            .FirstOrDefault(link => link.UnicastAddresses.Any(own => own.Address.Equals(node)))
            ?.GetIPv4Properties()
            .Mtu
            is > 0
                and var mtu
            ? mtu
            : Ethernet;

    /// <summary>To connect a UDP socket only looks up the route. The addresses are those for documentation.</summary>
    private static int OfDefaultRoute(AddressFamily family)
    {
        const int SOL_IP = 0,
            IP_MTU = 14,
            SOL_IPV6 = 41,
            IPV6_MTU = 24;
        var (anywhere, level, option) =
            family == AddressFamily.InterNetwork ? ("198.51.100.1", SOL_IP, IP_MTU) : ("2001:db8:ffff::1", SOL_IPV6, IPV6_MTU);
        try
        {
            using var socket = new Socket(family, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(IPAddress.Parse(anywhere), 9);
            var mtu = new byte[sizeof(int)];
            socket.GetRawSocketOption(level, option, mtu);
            return BitConverter.ToInt32(mtu);
        }
        catch (SocketException)
        {
            return Ethernet; // It has none.
        }
    }
}
