using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Proxy.Tests.Peers;

/// <summary>Each round is made by a new prober, so all that it knows of earlier rounds comes from the state file.</summary>
public sealed class NodeProberTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly TestApi _api = new();

    public void Dispose()
    {
        File.Delete(_file);
        _api.Dispose();
    }

    [Fact]
    public async Task A_node_is_lost_only_if_it_has_ever_answered()
    {
        Assert.False(await AvoidsSilentAsync());
        Assert.False(await AvoidsAsync(ping: true));
        Assert.True(await AvoidsSilentAsync());
        Assert.True(await AvoidsSilentAsync());
        Assert.False(await AvoidsAsync(ping: true));
    }

    [Fact]
    public async Task The_findings_of_an_earlier_release_count()
    {
        const string Saved = """[{"peer":{"name":"there","address":"127.0.0.2"},"fact":"HasAnswered"}]""";
        await File.WriteAllTextAsync(_file, Saved, TestContext.Current.CancellationToken);

        Assert.True(await AvoidsSilentAsync());
    }

    [Fact]
    public async Task A_round_has_the_same_size_in_any_cluster_and_does_not_wait_for_a_slow_target()
    {
        using var stop = new CancellationTokenSource();
        var (time, probed) = (new FakeTimeProvider(), new ConcurrentQueue<int>());
        var rounds = ProbeRounds.RunAsync(() => Enumerable.Range(0, 5000), ProbeAsync, ProbeRounds.Interval, time, stop.Token);
        Assert.Equal(ProbeRounds.Size, probed.Count);

        time.Advance(ProbeRounds.Interval);

        await Eventually.TrueAsync(() => probed.Count == 2 * ProbeRounds.Size);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => rounds);
        Assert.Equal(Enumerable.Range(0, 2 * ProbeRounds.Size), probed);

        Task ProbeAsync(int target, CancellationToken cancel)
        {
            probed.Enqueue(target);
            return Task.Delay(Timeout.Infinite, cancel);
        }
    }

    [Fact]
    public async Task A_node_whose_firewall_begins_to_drop_pings_is_not_lost()
    {
        Assert.False(await AvoidsAsync(ping: true));
        Assert.True(await AvoidsSilentAsync());
        Assert.False(await AvoidsAsync(ping: false, proxy: PortProbeResult.Dropped));
        Assert.False(await AvoidsAsync(ping: false));
        Assert.False(await AvoidsAsync(ping: true));
        Assert.True(await AvoidsSilentAsync());
    }

    [Fact]
    public async Task A_node_hangs_from_when_both_processes_ignore_a_connection_until_one_answers()
    {
        Assert.False(await AvoidsAsync(proxy: PortProbeResult.Ignored));
        Assert.False(await AvoidsAsync(kubelet: PortProbeResult.Ignored));
        Assert.False(await AvoidsAsync(proxy: PortProbeResult.Ignored, kubelet: PortProbeResult.Dropped));
        Assert.False(await AvoidsAsync(proxy: PortProbeResult.Dropped, kubelet: PortProbeResult.Ignored));
        Assert.True(await AvoidsAsync(proxy: PortProbeResult.Ignored, kubelet: PortProbeResult.Ignored));
        Assert.True(await AvoidsAsync(proxy: PortProbeResult.Dropped, kubelet: PortProbeResult.Dropped));
        Assert.False(await AvoidsAsync(proxy: PortProbeResult.Ignored));
    }

    [Fact]
    public async Task A_node_that_was_lost_is_avoided_while_its_proxy_waits_for_the_api()
    {
        Assert.False(await AvoidsAsync(isReady: false)); // Only its kube-proxy has restarted.
        Assert.True(await AvoidsSilentAsync());
        Assert.False(await AvoidsAsync(isReady: null));
        Assert.True(await AvoidsAsync(isReady: false));
        Assert.False(await AvoidsAsync(isReady: true));
        Assert.False(await AvoidsAsync(isReady: false));
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(404, true)]
    [InlineData(503, false)]
    public async Task Only_a_proxy_that_says_so_is_not_ready(int status, bool isReady)
    {
        var probes = NodeProbes.OnNetwork(() => new(SocketType.Stream, ProtocolType.Tcp), new FakeTimeProvider());
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, TestPort.Reserve());
        listener.Start();
        var target = (IPEndPoint)listener.LocalEndpoint;
        var asked = probes.IsReady(target, cancel);
        using var accepted = await listener.AcceptSocketAsync(cancel);
        await accepted.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} \r\n\r\n"), cancel);
        Assert.Equal(isReady, await asked);
        listener.StopListening();
        Assert.Null(await probes.IsReady(target, cancel));
    }

    [Fact]
    public async Task A_process_behind_a_slow_link_does_not_hang()
    {
        var (time, roundTrip, cancel) = (new FakeTimeProvider(), TimeSpan.FromSeconds(1.4), TestContext.Current.CancellationToken);
        using var listener = new TcpListener(IPAddress.Loopback, TestPort.Reserve());
        listener.Start();
        var probed = NodeProbes.OnNetwork(SlowSocket, time).ProbePort((IPEndPoint)listener.LocalEndpoint, cancel);
        using var accepted = await listener.AcceptSocketAsync(cancel);
        Assert.Equal(0, await accepted.ReceiveAsync(new byte[1], cancel));

        time.Advance(roundTrip);
        accepted.Close();

        Assert.Equal(PortProbeResult.Answered, await probed);

        Socket SlowSocket()
        {
            time.Advance(roundTrip);
            return new(SocketType.Stream, ProtocolType.Tcp);
        }
    }

    private Task<bool> AvoidsSilentAsync() => AvoidsAsync(ping: false, PortProbeResult.Dropped, PortProbeResult.Dropped, isReady: null);

    private async Task<bool> AvoidsAsync(
        bool ping = true,
        PortProbeResult proxy = PortProbeResult.Answered,
        PortProbeResult kubelet = PortProbeResult.Answered,
        bool? isReady = true
    )
    {
        await _api.PutAsync<V1Node>("there", "status: {addresses: [{type: InternalIP, address: 127.0.0.2}]}", ns: null);
        using var stop = new CancellationTokenSource();
        var (time, pings, portProbes) = (new FakeTimeProvider(), 0, 0);
        var informers = new SharedInformerFactory(_api.Client, TimeProvider.System, NullLoggerFactory.Instance);
        var (nodes, context) = (new ClusterNodes(informers, "here"), new ComponentContext(NullLoggerFactory.Instance, time));
        var health = new PeerHealth(new("here") { ProbeNodes = true, ProbeStateFile = _file }, nodes, context);
        var prober = new NodeProber(
            nodes,
            health,
            _ => true,
            new(
                (_, _) => Count(ref pings, ping),
                (target, _) => Count(ref portProbes, target.Port == NodeProber.ProxyPort ? proxy : kubelet),
                (_, _) => Task.FromResult(isReady)
            ),
            context
        );
        informers.Start(stop.Token);
        var running = prober.RunAsync(stop.Token);
        await Eventually.TrueAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return pings > 3 && portProbes > 2;
        });
        await stop.CancelAsync();
        await Task.WhenAll(running, informers.Completion);
        return health.Unreachable.Contains("there");

        static Task<T> Count<T>(ref int calls, T answer)
        {
            Interlocked.Increment(ref calls);
            return Task.FromResult(answer);
        }
    }
}
