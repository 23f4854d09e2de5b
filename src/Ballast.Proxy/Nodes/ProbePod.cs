using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Linux;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Peers;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// A network namespace on the pods' bridge, plugged in as a pod's is. Its packets are forwarded and filtered like those of pods, which the
/// node's own are not. It accepts connections on one port and closes them. It has no name, so it ends with this process.
/// </summary>
internal sealed class ProbePod : IDisposable
{
    public const int Port = NodeProber.ProxyPort;

    /// <summary>For nft. Nothing listens on the second, so no backlog keeps the kernel from refusing.</summary>
    public static readonly string Ports = $"{{ {Port}, {ClosedPort} }}";

    private const int ClosedPort = 9;

    /// <summary>Named like the interfaces of pods, which network managers and firewalls know by their prefix.</summary>
    private const string Device = "veth-ballast";
    private const string InnerDevice = "veth-probe";

    private const int Backlog = 4096;

    private readonly SafeFileHandle _namespace = NewNamespace();
    private readonly List<Socket> _listeners = [];

    private static SafeFileHandle NewNamespace()
    {
        try
        {
            return NetworkNamespaces.Create();
        }
        catch (IOException failure)
        {
            throw new KernelException($"cannot create a network namespace: {failure.Message}");
        }
    }

    /// <summary>An address of the range that no pod gets; null if there is none that this kernel can use.</summary>
    /// <remarks>Before Linux 5.14, the first IPv4 address was one for broadcasts. The first IPv6 address is the router's.</remarks>
    public static IPAddress? AddressIn(IPNetwork range)
    {
        if (IPFamily.V4.Has(range))
            return range.PrefixLength <= 30 && Environment.OSVersion.Version >= new Version(5, 14) ? range.BaseAddress : null;
        return range.PrefixLength <= 96 ? new([.. range.BaseAddress.GetAddressBytes()[..12], 0xff, 0xff, 0xff, 0xff]) : null;
    }

    /// <summary>Makes the gateway's port a Service with the probe as its only endpoint, so that one node can try its forwarding.</summary>
    public static IEnumerable<NftObject> Rules(IEnumerable<IPNetwork> ranges, string masquerade) =>
        from range in ranges.DistinctBy(range => range.BaseAddress.AddressFamily)
        let ip = IPFamily.Of(range.BaseAddress)
        let probe = AddressIn(range)?.InRule
        where probe is not null
        let match = $"{ip} saddr {probe} {ip} daddr {PodRoute.GatewayOf(range).InRule} tcp dport {Ports}"
        select new NftChain(ip, "pod-probe", $"{match} {masquerade} dnat to {probe}") { Hook = "nat hook prerouting priority -110" };

    /// <exception cref="KernelException">The kernel refuses.</exception>
    public async Task PlugAsync(PodBridge bridge, NetworkTools tools, CancellationToken cancel)
    {
        // The kernel takes its time to remove that of a namespace that has ended.
        if ((await tools.ListAsync("ip", "link show type veth", cancel)).Exists(link => (string?)link["ifname"] == Device))
            await ((Task)tools.RunAsync(["ip", "link", "delete", Device], cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A bridge may take the lowest MAC address of its ports. The inner one stays the same for the node's neighbour table.
        var path = NetworkNamespaces.PathOf(_namespace);
        var outer = "fe:ff:ff:ff:ff:ff";
        var inner = "02:ba:11:a5:70:01";
        string[] outside =
        [
            $"link add {Device} address {outer} mtu {bridge.Mtu} type veth peer name {InnerDevice} address {inner}",
            $"link set {Device} master {bridge.Name} up",
            $"link set {Device} type bridge_slave hairpin on",
        ];
        await tools.RunScriptAsync(["ip", "-batch"], outside, cancel);
        MoveInside(tools);
        await new NetworkTools("nsenter", $"--net={path}").BatchAsync(
            "ip",
            [$"link set {InnerDevice} up", .. bridge.Ranges.SelectMany(Inside)],
            cancel
        );
        foreach (var range in bridge.Ranges)
            Listen(new(AddressIn(range)!, Port));
    }

    /// <summary>Whether a new connection is accepted. A refusal may be a firewall's, so it does not count.</summary>
    public async Task<bool> ReachesAsync(IPAddress address, int port, TimeProvider time, CancellationToken cancel) =>
        await ConnectAsync(new(address, port), milliseconds: 900, time, cancel) == ConnectResult.Accepted;

    /// <summary>The same for a probe pod. Any pod can fill its backlog, so after a timeout its closed port is tried too.</summary>
    public async Task<bool> ReachesProbeAsync(IPAddress address, TimeProvider time, CancellationToken cancel)
    {
        var result = await ConnectAsync(new(address, Port), milliseconds: 900, time, cancel);
        if (result != ConnectResult.Dropped)
            return result == ConnectResult.Accepted;
        // Twice, because a firewall that rejects seems to drop packets while it has used up its one ICMP message a second.
        return await RefusesAsync() && await RefusesAsync();

        async Task<bool> RefusesAsync() =>
            await ConnectAsync(new(address, ClosedPort), milliseconds: 600, time, cancel) == ConnectResult.Refused;
    }

    /// <summary>Closes the connections that have arrived. The kernel accepts them by itself, however busy this process is.</summary>
    public void CloseAccepted()
    {
        try
        {
            foreach (var listener in _listeners)
            {
                for (var left = Backlog; left > 0 && listener.Poll(0, SelectMode.SelectRead); left--)
                    listener.Accept().Dispose();
            }
        }
        catch (SocketException failure)
        {
            throw new KernelException($"accept: {failure.Message}");
        }
    }

    public void Dispose()
    {
        _listeners.ForEach(listener => listener.Dispose());
        _namespace.Dispose();
    }

    /// <summary>Not with <c>ip</c>: SELinux does not let that open the namespace of another process.</summary>
    private void MoveInside(NetworkTools tools)
    {
        const int RTM_SETLINK = 19;
        const int IFLA_IFNAME = 3;
        const int IFLA_NET_NS_FD = 28;
        const int HeaderLength = 16;
        using var netlink = tools.Inside(() => new Netlink(Netlink.RouteProtocol, KernelException.OfNetlink));
        var target = Netlink.Attribute(IFLA_NET_NS_FD, BitConverter.GetBytes((int)_namespace.DangerousGetHandle()));
        netlink.Ask(RTM_SETLINK, [.. new byte[HeaderLength], .. Netlink.Attribute(IFLA_IFNAME, InnerDevice), .. target]);
    }

    private Task<ConnectResult> ConnectAsync(IPEndPoint target, int milliseconds, TimeProvider time, CancellationToken cancel) =>
        TcpProbe.ConnectAsync(
            () => NamespacedSocket.Open(_namespace, target.AddressFamily, SocketType.Stream),
            target,
            TimeSpan.FromMilliseconds(milliseconds),
            time,
            cancel
        );

    private static IEnumerable<string> Inside(IPNetwork range) =>
        [
            $"address add {AddressIn(range)}/{range.PrefixLength} dev {InnerDevice}{(IPFamily.V6.Has(range) ? " nodad" : "")}",
            $"route add {(IPFamily.V6.Has(range) ? "::/0" : "0.0.0.0/0")} via {PodRoute.GatewayOf(range)}",
        ];

    private void Listen(IPEndPoint at)
    {
        try
        {
            _listeners.Add(NamespacedSocket.Open(_namespace, at.AddressFamily, SocketType.Stream));
            _listeners[^1].Bind(at);
            _listeners[^1].Listen(Backlog);
            _listeners[^1].Blocking = false;
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            throw new KernelException($"cannot listen on {at}: {failure.Message}");
        }
    }
}
