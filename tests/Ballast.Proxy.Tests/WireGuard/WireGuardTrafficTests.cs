using System.Net.Sockets;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Proxy.Tests.WireGuard;

public sealed class WireGuardOnOneLinkTests(Lab lab) : WireGuardTrafficTests<Lab>(lab, "192.168.0.2", "fd00::2");

public sealed class WireGuardInPlaceOfVxlanTests(RoutedIPv6Lab lab) : WireGuardTrafficTests<RoutedIPv6Lab>(lab, "192.168.2.2", "fd00:2::2");

/// <summary>Every way between a pod and another node. node-2 has the addresses <c>far4</c> and <c>far6</c>.</summary>
public abstract class WireGuardTrafficTests<TLab>(TLab lab, string far4, string far6) : WireGuardTest<TLab>(lab)
    where TLab : Lab
{
    /// <summary>Each target greets at the first port, and echoes at the second.</summary>
    private IEnumerable<(string From, string Greeting, string Echo)> Ways =>
        from way in new (string From, string V4, string V6, int Greets, int Echoes)[]
        {
            ("a", "10.244.2.2", "fd01:2::2", 8080, 7),
            ("node-1", "10.244.2.2", "fd01:2::2", 8080, 7), // As an API server calls a webhook.
            ("a", far4, far6, 8080, 7),
            ("a", "10.96.0.1", "fd02::1", 80, 7),
            ("node-1", "10.96.0.1", "fd02::1", 80, 7),
            ("a", far4, far6, 30081, 30001),
            ("client", "192.168.0.1", "fd00::1", 30081, 30001),
            ("a", "10.96.0.2", "fd02::2", 80, 7),
            ("client", "192.168.0.1", "fd00::1", 30082, 30002),
            ("c", "192.168.0.1", "fd00::1", 30082, 30002), // Out of the tunnel, and into it again.
        }
        from host in new[] { way.V4, $"[{way.V6}]" }
        select (way.From, $"{host}:{way.Greets}", $"{host}:{way.Echoes}");

    [Fact]
    public async Task The_switch_sees_the_marker_only_with_encryption_off_and_no_address_changes()
    {
        await PrepareAsync();
        var clients = await ClientsAsync();
        await AssertShownAsync(true);

        await ReachAsync(WireGuardStage.Require);

        await AssertShownAsync(false);
        Assert.Equal(clients, await ClientsAsync());
        Assert.True(await ShowsAsync(() => EchoAsync("node-1", $"{far4}:7")), "etcd keeps its path");

        Task<string[]> ClientsAsync() => Task.WhenAll(Ways.Select(way => Lab[way.From].AskAsync(way.Greeting)));

        async Task AssertShownAsync(bool expected)
        {
            foreach (var (from, _, target) in Ways)
                Assert.Equal(
                    (from, target, expected),
                    (from, target, await ShowsAsync(() => Task.WhenAll(EchoAsync(from, target), EchoAsync(from, target, SocketType.Dgram))))
                );
        }
    }

    [Fact]
    public async Task No_request_fails_while_it_is_turned_on_and_off_and_old_connections_move_into_the_tunnel()
    {
        await PrepareAsync();
        var old = await Task.WhenAll(Ways.Select(way => ConnectAsync(way.From, way.Echo)));
        try
        {
            // node-1 learns the tunnel's MTU from its own old connections. Once it sends plain packets again, Linux holds the IPv6 packets
            // that it forwards to that MTU too, so only on the way in does a datagram exceed it.
            foreach (var (stage, datagram) in new[] { (WireGuardStage.Require, 1380), (WireGuardStage.Off, 1360) })
            {
                var change = ReachAsync(stage);
                while (!change.IsCompleted)
                { // One at a time: a burst would overflow the socket of wireguard-go.
                    foreach (var (way, socket) in Ways.Zip(old))
                        await Task.WhenAll(
                            EchoAsync(socket, size: 10_000),
                            EchoAsync(way.From, way.Echo, SocketType.Dgram, size: datagram),
                            Task.Delay(2, Cancel)
                        );
                }
                await change;
                Assert.Equal(stage == WireGuardStage.Off, await ShowsAsync(OverOldAsync));
            }
        }
        finally
        {
            Array.ForEach(old, socket => socket.Dispose());
        }

        Task OverOldAsync() => Task.WhenAll(old.Select(socket => EchoAsync(socket)));
    }

    [Fact]
    public async Task Full_segments_pass_even_if_a_pod_never_hears_that_one_was_too_big()
    {
        await ReachAsync(WireGuardStage.Require);
        await Lab["b"]
            .RunAsync(
                "nft",
                "table inet deaf { chain c { type filter hook input priority 0; "
                    + "icmp type destination-unreachable drop; icmpv6 type packet-too-big drop; }; }"
            );

        await EchoAsync("b", "10.244.2.2:7", size: 50_000);
        await EchoAsync("b", "[fd01:2::2]:7", size: 50_000);
    }

    [Theory]
    [InlineData("10.244.2.2:7", 1472)]
    [InlineData("[fd01:2::2]:7", 9000)]
    public async Task Even_the_first_large_datagram_passes(string target, int size)
    {
        await ReachAsync(WireGuardStage.Require);
        await EchoAsync("a", target, SocketType.Dgram, size);
    }

    /// <summary>Service 1 leads to the pod c, and Service 2 to a pod on the network of node-2.</summary>
    private async Task PrepareAsync()
    {
        await ReachAsync(WireGuardStage.Off);
        foreach (var (n, v4, v6) in new[] { (1, "10.244.2.2", "fd01:2::2"), (2, far4, far6) })
        {
            await Api.PutAsync<V1Service>(
                $"s{n}",
                $$"""
                spec: {type: NodePort, clusterIPs: [10.96.0.{{n}}, 'fd02::{{n}}'], ports: [{name: g, port: 80, nodePort: 3008{{n}}},
                  {name: t, port: 7, nodePort: 3000{{n}}}, {name: u, port: 7, nodePort: 3000{{n}}, protocol: UDP}]}
                """
            );
            foreach (var (version, address) in new[] { (4, v4), (6, v6) })
                await Api.PutAsync<V1EndpointSlice>(
                    $"s{n}-{version}",
                    $$"""
                    addressType: IPv{{version}}, endpoints: [{addresses: ['{{address}}'], nodeName: node-2}],
                    ports: [{name: g, port: 8080}, {name: t, port: 7}, {name: u, port: 7, protocol: UDP}]
                    """,
                    labels: $"kubernetes.io/service-name: s{n}"
                );
        }
        foreach (var (from, target, _) in Ways)
            await Eventually.TrueAsync(async () => await Lab[from].AskAsync(target, 1) is not (Silence or Refused), $"{from} to {target}");
    }
}
