using System.Net;
using System.Net.Sockets;
using System.Text;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Proxy.WireGuard;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Proxy.Tests.WireGuard;

/// <summary>A lab with strict reverse path filters that heed packet marks, whose stage a test changes as <c>apply</c> does.</summary>
public abstract class WireGuardTest<TLab>(TLab lab) : LabTest<TLab>(lab)
    where TLab : Lab
{
    protected const string Marker = "not for the switch to read";

    private const string FirewalldFilter = """
        table ip6 rpfilter { chain c { type filter hook prerouting priority 10
            icmpv6 type nd-neighbor-solicit accept; fib saddr . mark . iif oif missing drop; }; }
        """;

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected static string[] Nodes => ["node-1", "node-2"];

    protected async Task ReachAsync(WireGuardStage target)
    {
        foreach (var node in Nodes)
        {
            Lab[node].Set("1", "ipv4/conf/all/rp_filter", "ipv4/conf/all/src_valid_mark");
            await Lab[node].RunAsync("nft", FirewalldFilter);
        }
        var map = await Api.Client.Resources<V1ConfigMap>().FindAsync("kube-system", "kubeadm-config", Cancel);
        var stage = WireGuardApi.StageIn(map?.Data) ?? WireGuardStage.Off;
        do
        {
            stage += Math.Sign(target - stage);
            await StoreAsync($"{stage}");
            foreach (var node in Nodes)
                await ReportsAsync(node, new WireGuardStatus(stage).Annotation);
            // If two handshakes cross, wireguard-go can report a session that carries nothing until the next one, 15 s later.
            if (stage == WireGuardStage.Send && target == WireGuardStage.Require)
                await Eventually.TrueAsync(async () => (await Lab["a"].AskAsync("10.244.2.2:8080", 1)).StartsWith('c'), "a working tunnel");
        } while (stage != target);
    }

    protected Task StoreAsync(string stage) =>
        Api.PutAsync<V1ConfigMap>("kubeadm-config", $"data: {{{WireGuardApi.StageKey}: '{stage}'}}", "kube-system");

    protected Task ReportsAsync(string node, string? status)
    {
        string? last = null;
        return Eventually.TrueAsync(
            async () => (last = await AnnotationAsync(node, WireGuardApi.StatusAnnotation)) == status,
            () => $"{node} says {status}, and not {last},"
        );
    }

    protected async Task<string?> AnnotationAsync(string node, string name) =>
        (await Api.Client.Resources<V1Node>().GetAsync(null, node, Cancel)).GetAnnotation(name);

    protected async Task<string> DeviceAsync(string node) =>
        $"{WireGuardDevice.In(await Underlay.ReadAsync(Lab[node].Tools, Cancel))?["ifname"]}";

    /// <summary>Whether the switch sees the marker on its way from or to a node.</summary>
    protected async Task<bool> ShowsAsync(Func<Task> traffic, string node = "node-2")
    {
        var mac = (string)(await Lab[node].Tools.ListAsync("ip", "link show eth0", Cancel))[0]["address"]!;
        using var capture = new PacketCapture(Lab["outside"].Path);
        await traffic();
        return capture.HasSeen(Marker, mac);
    }

    protected async Task<Socket> ConnectAsync(string from, string target, SocketType type = SocketType.Stream)
    {
        var socket = Lab[from].Socket(type);
        await socket.ConnectAsync(IPEndPoint.Parse(target), Cancel).AsTask().WaitAsync(Patience.Seconds(5), Cancel);
        return socket;
    }

    /// <summary>Sends the marker once, and fails unless it comes back.</summary>
    protected static async Task EchoAsync(Socket socket, int size = 100)
    {
        try
        {
            await socket.SendAsync(Encoding.ASCII.GetBytes(Marker.PadRight(size)), Cancel);
            for (int left = size, received; left > 0; left -= received)
                Assert.NotEqual(
                    0,
                    received = await socket.ReceiveAsync(new byte[left], Cancel).AsTask().WaitAsync(Patience.Seconds(5), Cancel)
                );
        }
        catch (Exception failure) when (failure is TimeoutException or SocketException)
        {
            Assert.Fail($"{socket.SocketType} from {socket.LocalEndPoint} to {socket.RemoteEndPoint}: {failure.Message}");
        }
    }

    protected async Task EchoAsync(string from, string target, SocketType type = SocketType.Stream, int size = 100)
    {
        using var socket = await ConnectAsync(from, target, type);
        await EchoAsync(socket, size);
    }
}
