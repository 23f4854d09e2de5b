using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Tests.Fixtures;
using Ballast.Testing;

namespace Ballast.LoadBalancer.Tests.Proxy;

public sealed class DepartureTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_balancer_that_stops_asks_the_servers_to_send_its_clients_away_and_serves_them_meanwhile()
    {
        await using var cluster = new BalancerFixture();
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.AddServer("a").Api = path => $"{path == "/goaway" && asked.TrySetResult()}";
        cluster.Start();
        await using var connection = await cluster.ConnectAsync();
        using var http = new HttpClient();
        await BalancerFixture.EventuallyAsync(() => cluster.Balancer.StatusEndpoint is not null, "it serves its status");
        var readyz = new Uri($"http://{cluster.Balancer.StatusEndpoint}/readyz");
        Assert.Equal(["false"], (await http.GetAsync(readyz, Cancel)).Headers.GetValues("Ballast-Departed"));

        cluster.Stop();

        await asked.Task.WaitAsync(Patience.Seconds(30), Cancel);
        Assert.Equal("a", await BalancerFixture.RequestAsync(connection, "/name"));
        while ((await http.GetAsync(readyz, Cancel)).Headers.GetValues("Ballast-Departed").Single() != "true")
            await Task.Delay(50, Cancel);
        Assert.Equal(HttpStatusCode.InternalServerError, (await http.GetAsync(readyz, Cancel)).StatusCode);
    }

    /// <summary>A client of HTTP/1.1 may keep a connection in its pool, and learn only at its next request that it has ended.</summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_balancer_that_stops_waits_for_an_idle_client_only_until_its_server_has_closed(bool serverCloses, int left)
    {
        await using var cluster = new BalancerFixture();
        cluster.AddServer("a").Api = _ => "ok";
        cluster.Start();
        await using var connection = await cluster.ConnectAsync();
        Assert.Equal("a", await BalancerFixture.RequestAsync(connection, "/name"));
        if (serverCloses)
        {
            await connection.WriteAsync("\r\n"u8.ToArray(), Cancel); // The fake server closes at an empty request.
            Assert.Equal(0, await connection.ReadAsync(new byte[1], Cancel));
        }

        cluster.Stop();

        Assert.EndsWith($"; {left} connections are left", await cluster.LogsAsync("Sent the clients away"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_that_is_held_back_is_not_refused_and_reaches_the_next_listener()
    {
        using var leaving = new TcpListener(IPAddress.Loopback, TestPort.Reserve());
        leaving.Start();
        var endpoint = (IPEndPoint)leaving.LocalEndpoint;
        PacketFilter.HoldBackConnections(leaving.Server);
        using var client = new TcpClient();

        var connecting = client.ConnectAsync(endpoint, Cancel).AsTask();
        await Task.Delay(100, Cancel);
        Assert.False(connecting.IsCompleted);
        leaving.StopListening();
        using var next = new TcpListener(endpoint);
        next.Start();

        await connecting.WaitAsync(Patience.Seconds(30), Cancel);
    }
}
