using System.Net;
using System.Net.Sockets;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Proxy;
using Ballast.LoadBalancer.Status;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.Proxy;

public sealed class BackendConnectorTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The first server drops connections while its backlog is full, and the second refuses them until it is started.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_slow_connection_is_waited_for_and_does_not_hide_another_server(int recovers)
    {
        int[] ports = [TestPort.Reserve(), TestPort.Reserve()];
        using var slow = new TcpListener(IPAddress.Loopback, ports[0]);
        using var stopped = new TcpListener(IPAddress.Loopback, ports[1]);
        using var filling = new TcpClient();
        slow.Start(backlog: 0);
        await filling.ConnectAsync(IPAddress.Loopback, ports[0], Cancel);
        var pool = new BackendPool(TimeProvider.System);
        pool.Start([.. ports.Select(port => new BackendAddress("127.0.0.1", port))], []);

        var connecting = ConnectorOf(pool).ConnectAsync([], Cancel).AsTask();
        await Task.Delay(TimeSpan.FromSeconds(1.5), Cancel);
        if (recovers == 0)
            (await slow.AcceptSocketAsync(Cancel)).Dispose();
        else
            stopped.Start();

        using var connection = await connecting;
        Assert.Same(pool.Backends[recovers], connection?.Backend);
        Assert.Equal(1, pool.Backends.Sum(server => server.Connections));
    }

    [Theory]
    [InlineData(true, new[] { 1, 1 })]
    [InlineData(false, new[] { 2, 0 })]
    public async Task The_first_server_that_is_back_stands_in_only_for_one_that_stays_away(bool doesSecondStart, int[] connections)
    {
        int[] ports = [TestPort.Reserve(), TestPort.Reserve()];
        using var early = new TcpListener(IPAddress.Loopback, ports[0]);
        using var late = new TcpListener(IPAddress.Loopback, ports[1]);
        var time = new FakeTimeProvider();
        var pool = new BackendPool(time);
        pool.Start([.. ports.Select(port => new BackendAddress("127.0.0.1", port))], []);
        var connector = ConnectorOf(pool, time);
        connector.Clients.ShouldDeferChecks(areAllRestarting: true);
        early.Start();

        using var first = await connector.ConnectAsync([], Cancel);
        Assert.Null(await connector.ConnectAsync([], Cancel));
        if (doesSecondStart)
            late.Start();
        else
            time.Advance(TimeSpan.FromSeconds(3));
        using var second = await connector.ConnectAsync([], Cancel);

        Assert.Equal(connections, pool.Backends.Select(server => server.Connections));
    }

    private static BackendConnector ConnectorOf(BackendPool pool, TimeProvider? clock = null)
    {
        var (time, metrics) = (clock ?? TimeProvider.System, new LoadBalancerMetrics(Prometheus.Metrics.NewCustomRegistry(), pool));
        var notRunning = new HealthMonitor(pool, null!, new(default, default), metrics, time, NullLogger<HealthMonitor>.Instance);
        return new(new(pool, new LeastConnectionsPolicy()), notRunning, metrics, time);
    }
}
