using System.Net;
using System.Net.Sockets;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Server;

public sealed class GoAwayTests(ApiServerFixture fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>A client of HTTP/2 is sent away and comes again on a new connection; none of its requests fails.</summary>
    [Theory]
    [InlineData(0.0, 2, false)]
    [InlineData(1.0, 2, true)]
    [InlineData(1.0, 1, false)]
    public async Task Clients_of_HTTP2_are_asked_to_connect_anew(double chance, int httpVersion, bool anew)
    {
        await using var server = await TestApiServer.StartAsync(fixture.Etcd, o => o with { GoAwayChance = chance });
        var connections = 0;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancel) =>
            {
                Interlocked.Increment(ref connections);
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(context.DnsEndPoint, cancel);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
#pragma warning disable CA5359 // The test's own server, by its port.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        using var client = new HttpClient(handler)
        {
            BaseAddress = server.Address,
            DefaultRequestVersion = new Version(httpVersion, httpVersion == 1 ? 1 : 0),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        for (var i = 0; i < 20; i++)
            Assert.Equal(HttpStatusCode.OK, (await client.GetAsync("/version", Cancel)).StatusCode);

        Assert.True(anew ? connections > 1 : connections == 1, $"{connections} connections");
    }

    [Fact]
    public async Task A_load_balancer_has_its_clients_sent_away_and_none_of_their_writes_fails()
    {
        await using var server = await TestApiServer.StartAsync(fixture.Etcd);
        using var balancer = server.ClientFor("balancer", "system:masters");
        using var stranger = server.ClientFor("stranger");
        var maps = $"/api/v1/namespaces/{await server.NamespaceAsync()}/configmaps";
        using var watch = await server.Admin.GetAsync($"{maps}?watch=1", HttpCompletionOption.ResponseHeadersRead, Cancel);
        var end = watch.Content.ReadAsByteArrayAsync(Cancel);
        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.PostAsync("/goaway", null, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await balancer.GetAsync("/goaway", Cancel)).StatusCode);
        Assert.False(end.IsCompleted);

        var writes = WriteAsync();
        Assert.Equal(HttpStatusCode.OK, (await balancer.PostAsync("/goaway", null, Cancel)).StatusCode);

        await end.WaitAsync(TimeSpan.FromSeconds(30), Cancel);
        await writes;
        await Ballast.Testing.Eventually.TrueAsync(
            async () => (await balancer.PostAsync("/goaway", null, Cancel)).StatusCode == HttpStatusCode.TooManyRequests,
            "it cannot keep the clients reconnecting"
        );

        async Task WriteAsync()
        {
            for (var i = 0; i < 30; i++)
            {
                using var map = new StringContent($$$"""{"metadata":{"name":"map-{{{i}}}"}}""", null, "application/json");
                Assert.Equal(HttpStatusCode.Created, (await server.Admin.PostAsync(maps, map, Cancel)).StatusCode);
            }
        }
    }
}
