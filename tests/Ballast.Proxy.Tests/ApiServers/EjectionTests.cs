using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;
using Ballast.ComponentBase.Serving;
using Ballast.Proxy.ApiServers;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.ApiServers;

/// <summary>The Service <c>kubernetes</c> on node-1, with a load balancer that says what the test tells it to.</summary>
public sealed class EjectionTests(Lab lab) : LabTest(lab), IAsyncLifetime
{
    private const string Service = "10.96.0.1:443";
    private const string Outside = "192.168.0.100:8080";
    private const string Second = "192.168.0.2:8080";

    private readonly Channel<string?> _lines = Channel.CreateUnbounded<string?>();
    private readonly List<Socket> _sockets = [];
    private PlainServer _balancer = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _balancer = await PlainServer.StartAsync(new(IPAddress.Loopback, 0), WatchAsync, NullLoggerFactory.Instance);
        await Lab.StopAsync();
        // The last test's endpoints, rules and flows lead to listeners that are closed.
        await Api.EndpointsAsync("kubernetes", "", version: 4);
        await Api.EndpointsAsync("kubernetes", "", version: 6);
        await new NftTable(ServiceRules.Table, Lab["node-1"].Tools).DeleteAsync(Cancel);
        await Lab["node-1"].RunAsync("conntrack", "--flush");
        Lab.Configure = options => options with { BalancerStatus = _balancer.Endpoint };
        Lab.Start(nodes: 1);
        await Api.PutAsync<V1Service>("kubernetes", "spec: {clusterIPs: [10.96.0.1, 'fd02::1'], ports: [{port: 443}]}");
    }

    public override async ValueTask DisposeAsync()
    {
        _sockets.ForEach(socket => socket.Dispose());
        await _balancer.DisposeAsync();
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData(Service, "outside", "192.168.0.100", "192.168.0.2")]
    [InlineData(Service, "node-1", "192.168.0.1", "192.168.0.2")]
    [InlineData("[fd02::1]:443", "outside", "fd00::100", "fd00::2")]
    [InlineData("[fd02::1]:443", "node-1", "fd00::1", "fd00::2")]
    public async Task Silent_clients_of_an_ejected_server_are_reset_and_no_others(string service, string host, string failing, string other)
    {
        var (doomed, healthy) = (Listen(host, failing), Listen("node-2", other));
        await ServersAreAsync(doomed, healthy);
        await Eventually.TrueAsync(() => HasRuleAsync(doomed), "the rules");
        var (fromPod, fromHost) = (
            await ConnectAsync("a", service, doomed, healthy),
            await ConnectAsync("node-1", service, doomed, healthy)
        );
        var bystander = await ConnectAsync("a", service, healthy, doomed);

        Say((doomed.LocalEndPoint!, "Down", Ejected: true), (healthy.LocalEndPoint!, "Ready", Ejected: false));

        foreach (var (client, _) in new[] { fromPod, fromHost })
        {
            var end = await Assert.ThrowsAsync<SocketException>(() =>
                client.ReceiveAsync(new byte[1]).WaitAsync(Patience.Seconds(10), Cancel)
            );
            Assert.Equal(SocketError.ConnectionReset, end.SocketErrorCode);
        }
        await Eventually.TrueAsync(
            async () => !(await Lab["node-1"].RunAsync("nft", "list", "tables")).Contains(ConnectionResets.Table, StringComparison.Ordinal),
            "the table is gone"
        );
        await bystander.Client.SendAsync(new byte[1]);
        Assert.Equal(1, await bystander.Server.ReceiveAsync(new byte[1]).WaitAsync(Patience.Seconds(10), Cancel));
    }

    [Theory]
    [InlineData(Service, "192.168.0.100", "192.168.0.2")]
    [InlineData("[fd02::1]:443", "fd00::100", "fd00::2")]
    public async Task A_server_that_is_back_resets_the_silent_clients_that_it_has_forgotten_and_no_others(
        string service,
        string address,
        string otherAddress
    )
    {
        const int TcpRepair = 19; // A socket in this mode closes without a word, as at a power cut.
        var (server, other) = (Listen("outside", address), Listen("node-2", otherAddress));
        await ServersAreAsync(server, other);
        await Eventually.TrueAsync(() => HasRuleAsync(server), "the rules");
        var forgotten = new[] { await ConnectAsync("a", service, server, other), await ConnectAsync("node-1", service, server, other) };
        var known = new[] { await ConnectAsync("a", service, server, other), await ConnectAsync("node-1", service, server, other) };
        Say((server.LocalEndPoint!, "Down", Ejected: false), (other.LocalEndPoint!, "Down", Ejected: false));
        foreach (var (_, accepted) in forgotten)
        {
            accepted.SetRawSocketOption((int)ProtocolType.Tcp, TcpRepair, BitConverter.GetBytes(1));
            accepted.Dispose();
        }

        Say((server.LocalEndPoint!, "Ready", Ejected: false), (other.LocalEndPoint!, "Down", Ejected: false));

        foreach (var (client, _) in forgotten)
        {
            var end = await Assert.ThrowsAsync<SocketException>(() =>
                client.ReceiveAsync(new byte[1]).WaitAsync(Patience.Seconds(10), Cancel)
            );
            Assert.Equal(SocketError.ConnectionReset, end.SocketErrorCode);
        }
        foreach (var (client, accepted) in known)
        {
            await accepted.SendAsync(new byte[1]);
            Assert.Equal(1, await client.ReceiveAsync(new byte[1]).WaitAsync(Patience.Seconds(10), Cancel));
        }
    }

    [Fact]
    public async Task New_connections_go_where_the_balancer_would_send_them_and_everywhere_while_it_is_away()
    {
        await Api.EndpointsAsync("kubernetes", "{addresses: [192.168.0.100]}, {addresses: [192.168.0.2]}");
        await ReachesAsync("node-2 outside");

        Say((Outside, "NotReady", false), (Second, "Ready", false));
        await ReachesAsync("node-2");
        Say((Outside, "NotReady", false), (Second, "Down", false)); // No quorum.
        await ReachesAsync("node-2 outside");
        Say((Outside, "NotReady", false), (Second, "Down", true));
        await ReachesAsync("outside");
        Say((Outside, "Down", true), (Second, "Down", true));
        await ReachesAsync("node-2 outside");
        Say((Outside, "Down", false), (Second, "Ready", false));
        await ReachesAsync("node-2");
        _lines.Writer.TryWrite(null);
        await ReachesAsync("node-2 outside");
        Say((Outside, "Ready", false), (Second, "Down", false));
        await ReachesAsync("outside");
    }

    private Task ReachesAsync(string servers) => Eventually.TrueAsync(async () => await Lab["a"].ServersAsync(Service) == servers, servers);

    private void Say(params (object Address, string State, bool Ejected)[] servers)
    {
        var backends = servers.Select(server => new
        {
            address = $"{server.Address}",
            state = server.State,
            listed = true,
            ejected = server.Ejected,
        });
        _lines.Writer.TryWrite(JsonSerializer.Serialize(new { backends }));
    }

    private async Task WatchAsync(HttpContext http)
    {
        while (await _lines.Reader.ReadAsync(http.RequestAborted) is { } line)
            await http.Response.WriteAsync(line + "\n");
    }

    private Socket Listen(string host, string address)
    {
        var ip = IPAddress.Parse(address);
        var listener = Lab[host].Inside(() => new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        _sockets.Add(listener);
        listener.Bind(new IPEndPoint(ip, 6443));
        listener.Listen();
        return listener;
    }

    private Task ServersAreAsync(params Socket[] servers)
    {
        var version = servers[0].AddressFamily == AddressFamily.InterNetwork ? 4 : 6;
        var endpoints = string.Join(", ", servers.Select(server => $"{{addresses: ['{((IPEndPoint)server.LocalEndPoint!).Address}']}}"));
        return Api.PutAsync<V1EndpointSlice>(
            $"kubernetes-{version}",
            $"addressType: IPv{version}, ports: [{{port: 6443}}], endpoints: [{endpoints}]",
            labels: "kubernetes.io/service-name: kubernetes"
        );
    }

    private async Task<bool> HasRuleAsync(Socket server) =>
        (await Lab["node-1"].RunAsync("nft", "list", "ruleset")).Contains(
            $": {((IPEndPoint)server.LocalEndPoint!).Address} . 6443",
            StringComparison.Ordinal
        );

    /// <summary>Connects until the Service has chosen the wanted server.</summary>
    private async Task<(Socket Client, Socket Server)> ConnectAsync(string from, string service, Socket wanted, Socket other)
    {
        while (true)
        {
            var client = Lab[from].Socket(SocketType.Stream);
            _sockets.Add(client);
            try
            {
                await client.ConnectAsync(IPEndPoint.Parse(service)).WaitAsync(Patience.Seconds(10), Cancel);
            }
            catch (SocketException refused)
            {
                var flows = await Lab["node-1"].RunAsync("conntrack", "--dump");
                Assert.Fail($"{from} to {service}: {refused.Message}\n{flows}\n{await Lab["node-1"].RunAsync("nft", "list", "ruleset")}");
            }
            await Eventually.TrueAsync(() => IsAsked(wanted) || IsAsked(other), "a server has the connection");
            var chosen = IsAsked(wanted) ? wanted : other;
            _sockets.Add(await chosen.AcceptAsync(Cancel));
            if (chosen == wanted)
                return (client, _sockets[^1]);
        }

        static bool IsAsked(Socket listener) => listener.Poll(0, SelectMode.SelectRead);
    }
}
