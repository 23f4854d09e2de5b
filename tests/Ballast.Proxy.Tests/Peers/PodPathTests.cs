using System.Net;
using System.Net.Sockets;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;

namespace Ballast.Proxy.Tests.Peers;

/// <summary>Node-2 answers at its own address in all of these. The Service has an endpoint on each node.</summary>
public sealed class PodPathTests(RoutedLab lab) : LabTest<RoutedLab>(lab), IAsyncLifetime
{
    private const string Pair = "10.96.0.2:80";
    private const string Broken = "True VXLANDropped: cannot reach the pods of node-2 through VXLAN";
    private const string DropTunnel = "hook input priority 0; udp dport 4789 drop";
    private const string DropProbes = "hook input priority 0; ip daddr 10.244.2.1 drop";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Lab.HasProbePods = true;
        await Api.ServeAsync("pair", "10.96.0.2", $"{B}, {C}");
        await UsesAsync(Pair, "b c");
        await KnowsAsync("ProbePodHasAnswered");
    }

    public override async ValueTask DisposeAsync()
    {
        await OpenAsync();
        (Lab.Silent, Lab.HasPathBack, Lab.ProbePodServer) = ([], true, null);
        await base.DisposeAsync();
    }

    [Fact]
    public async Task No_new_connection_fails_when_the_tunnel_is_dropped_and_the_verdict_outlasts_a_restart()
    {
        await WallAsync(DropTunnel, "10.244.2.1", "fd01:2::1");

        // Half of these are on their way to node-2 before anybody knows.
        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Lab["a"].AskAsync(Pair, 40)));

        Assert.All(answers, answer => Assert.Equal("b sees 10.244.1.2", answer));
        await Lab.StopAsync();
        await Api.EndpointsAsync("pair", $"{A}, {C}");
        Lab.Start();
        await Lab["b"].GetsAsync(Pair, "a");
        Assert.Equal("a", await Lab["b"].ServersAsync(Pair));
        await OpenAsync();
        await UsesAsync(Pair, "a c");
    }

    [Fact]
    public async Task The_last_endpoint_stays_and_so_does_one_on_the_hosts_network()
    {
        await Api.ServeAsync("last", "10.96.0.3", C);
        await Api.ServeAsync("host", "10.96.0.4", $"{B}, {{addresses: [192.168.2.2], nodeName: node-2}}");
        await WallAsync(DropTunnel, "10.244.2.1", "fd01:2::1");
        await UsesAsync(Pair, "b");

        await UsesAsync("10.96.0.4:80", "b node-2");
        Assert.Equal(Silence, await Lab["a"].AskAsync("10.96.0.3:80", 0.5));
    }

    [Theory]
    [InlineData("hook forward priority 0; iifname ballast.vxlan ct state new drop")]
    [InlineData("hook forward priority 0; policy drop")]
    [InlineData("hook forward priority 0; ct state new reject")]
    public async Task A_node_that_does_not_forward_is_avoided(string wall)
    {
        await WallAsync(wall);

        await UsesAsync(Pair, "b");
        await Lab.ReportsAsync("node-1", "True ForwardingDropped: cannot reach the pods of node-2 from its own pods");
        await OpenAsync();
        await UsesAsync(Pair, "b c");
    }

    [Fact]
    public async Task A_node_that_has_not_forwarded_since_its_proxy_started_is_avoided()
    {
        var (usual, server) = (Lab.Configure, new IPEndPoint(IPAddress.Loopback, TestPort.Reserve()));
        await Lab.StopAsync();
        await WallAsync("hook forward priority 0; policy drop");
        Lab.Configure = options => options.NodeName == "node-2" ? usual(options) with { Healthz = server } : usual(options);
        Lab.ProbePodServer = server;
        Lab.Start();

        await UsesAsync(Pair, "b");
        await OpenAsync();
        await UsesAsync(Pair, "b c");
        await Lab.StopAsync();
        Lab.Configure = usual;
        Lab.Start();
    }

    [Fact]
    public async Task A_firewall_that_drops_only_probes_takes_nothing_out_of_service_even_when_the_probe_pod_goes()
    {
        await WallAsync(DropProbes, "10.244.2.1");
        await Eventually.TrueAsync(() => !Findings().Contains("\"GatewayHasAnswered\",\"range\":\"10.", StringComparison.Ordinal));
        Assert.DoesNotContain("IsAvoided", Findings(), StringComparison.Ordinal);

        Lab.HasProbePods = false;
        await Lab.StopAsync();
        Lab.Start(nodes: 1);

        await KnowsAsync("PathIsDown");
        Assert.DoesNotContain("IsAvoided", Findings(), StringComparison.Ordinal);
        Assert.Equal("b c", await Lab["a"].ServersAsync(Pair));
        await Lab.StopAsync();
        Lab.Start();
    }

    [Theory]
    [InlineData(true, "allow UDP port 4789")]
    [InlineData(false, "the kube-proxy there has not set up the same path back")]
    [InlineData(null, "the kube-proxy there does not answer")]
    public async Task The_port_is_blamed_only_if_the_other_end_is_set_up(bool? hasPathBack, string hint)
    {
        Lab.HasPathBack = hasPathBack;

        await WallAsync(DropTunnel, "10.244.2.1", "fd01:2::1");

        await Lab.ReportsAsync("node-1", $"{Broken}: {hint}");
    }

    [Fact]
    public async Task A_probe_pod_whose_backlog_a_pod_has_filled_is_still_reached()
    {
        await Lab.StopAsync();
        using ProbePod here = new(),
            there = new();
        await PlugAsync(here, "node-1", "10.244.1.0/24");
        await PlugAsync(there, "node-2", "10.244.2.0/24");
        var target = IPAddress.Parse("10.244.2.0");
        Lab["c"].Inside(() => Enumerable.Range(0, 5000).Count(_ => Flood(new(target, ProbePod.Port))));

        Assert.False(await here.ReachesAsync(target, ProbePod.Port, TimeProvider.System, Cancel));
        await Eventually.TrueAsync(() => here.ReachesProbeAsync(target, TimeProvider.System, Cancel));
        Lab.Start();

        async Task PlugAsync(ProbePod pod, string node, string range) =>
            await pod.PlugAsync(
                PodBridge.Of([IPNetwork.Parse(range)], await Underlay.ReadAsync(Lab[node].Tools, Cancel))!,
                Lab[node].Tools,
                Cancel
            );

        static bool Flood(IPEndPoint probe)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
            try
            {
                socket.Connect(probe);
            }
            catch (SocketException pending) when (pending.SocketErrorCode == SocketError.WouldBlock)
            {
                return socket.Poll(TimeSpan.FromMilliseconds(1), SelectMode.SelectWrite);
            }
            return true;
        }
    }

    private Task UsesAsync(string service, string servers) =>
        Eventually.TrueAsync(async () => await Lab["a"].ServersAsync(service, seconds: 1) == servers, $"answers of {servers}");

    private string Findings() => File.ReadAllText(Lab.StateFileOf("node-1"));

    private Task KnowsAsync(string fact) => Eventually.TrueAsync(() => Findings().Contains(fact, StringComparison.Ordinal), fact);

    private async Task WallAsync(string chain, params string[] silent)
    {
        await Lab["node-2"].RunAsync("nft", $"table ip wall {{ chain c {{ type filter {chain}; }}; }}");
        Lab.Silent = silent;
    }

    private Task<string> OpenAsync() => Lab["node-2"].RunAsync("nft", "table ip wall; delete table ip wall");
}
