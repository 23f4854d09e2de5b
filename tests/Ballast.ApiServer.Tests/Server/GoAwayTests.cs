using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Server;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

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
        handler.SslOptions.ClientCertificates = [server.AdminCertificate];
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

        await end.WaitAsync(Patience.Seconds(30), Cancel);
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

    [Fact]
    public async Task The_watch_of_a_quiet_resource_that_is_sent_away_resumes_on_a_younger_server()
    {
        await using var old = await TestApiServer.StartAsync(fixture.Etcd);
        var secrets = $"/api/v1/namespaces/{await old.NamespaceAsync()}/secrets";
        var listed = (string?)(await old.SendAsync(HttpMethod.Get, secrets)).Body["metadata"]!["resourceVersion"];
        var from = $"{secrets}?watch=1&allowWatchBookmarks=true&resourceVersion=";
        using var watch = await old.Admin.GetAsync(from + listed, HttpCompletionOption.ResponseHeadersRead, Cancel);
        await old.NamespaceAsync();
        await using var young = await TestApiServer.StartAsync(fixture.Etcd);
        Assert.True(await old.Server.TryCatchUpAsync());

        await old.ClientFor("balancer", "system:masters").PostAsync("/goaway", null, Cancel);

        var last = JsonNode.Parse((await watch.Content.ReadAsStringAsync(Cancel)).Trim().Split('\n')[^1])!;
        Assert.Equal("BOOKMARK", (string?)last["type"]);
        var resumed = await young.Admin.GetStringAsync($"{from}{last["object"]!["metadata"]!["resourceVersion"]}&timeoutSeconds=1", Cancel);
        Assert.DoesNotContain("ERROR", resumed, StringComparison.Ordinal);
        Assert.NotEqual(listed, (string?)last["object"]!["metadata"]!["resourceVersion"]);
    }

    [Theory]
    [InlineData(1, true, true)]
    [InlineData(0, true, false)]
    [InlineData(0)]
    public async Task Rebalancing_moves_only_clients_whose_watches_all_take_bookmarks(int movable, params bool[] watches)
    {
        using var lifecycle = new ServerLifecycle();
        var (connections, incoming) = (new ClientConnections(lifecycle, TimeProvider.System), new Pipe());
        await incoming.Writer.CompleteAsync();
        await using var connection = new DefaultConnectionContext { Transport = new Duplex(incoming.Reader, new Pipe().Writer) };

        await connections.TrackAsync(connection, served =>
        {
            var http = RequestOn(served, "HTTP/2");
            Array.ForEach(watches, http.Features.Get<IWatchedConnection>()!.Watches);
            Assert.Equal(movable, connections.Movable().Count);
            return Task.CompletedTask;
        });
    }

    /// <summary>A client repeats a write that crosses a GOAWAY, but not one whose connection is closed before it has read that.</summary>
    [Fact]
    public async Task No_write_fails_that_begins_while_its_connection_is_sent_away()
    {
        await using var server = await TestApiServer.StartAsync(fixture.Etcd);
        using var balancer = server.ClientFor("balancer", "system:masters");
        var maps = $"/api/v1/namespaces/{await server.NamespaceAsync()}/configmaps?dryRun=All";

        var departure = DepartAsync();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(i => WriteAsync($"client-{i}")).Append(departure));

        async Task DepartAsync()
        {
            HttpStatusCode answer;
            while ((answer = (await balancer.PostAsync("/goaway", null, Cancel)).StatusCode) == HttpStatusCode.OK)
                await Task.Delay(60, Cancel);
            Assert.Equal(HttpStatusCode.TooManyRequests, answer);
        }

        async Task WriteAsync(string user)
        {
            using var client = server.ClientFor(user, "system:masters");
            while (!departure.IsCompleted)
            {
                using var map = new StringContent("""{"metadata":{"name":"map"}}""", null, "application/json");
                Assert.Equal(HttpStatusCode.Created, (await client.PostAsync(maps, map, Cancel)).StatusCode);
            }
        }
    }

    [Theory]
    [InlineData("HTTP/2", true)]
    [InlineData("HTTP/1.1", false)]
    public async Task Only_a_connection_of_HTTP2_lingers_and_only_for_a_while(string protocol, bool lingers)
    {
        var time = new FakeTimeProvider();
        using var lifecycle = new ServerLifecycle();
        var (incoming, outgoing) = (new Pipe(), new Pipe());
        await using var connection = new DefaultConnectionContext { Transport = new Duplex(incoming.Reader, outgoing.Writer) };

        var open = new ClientConnections(lifecycle, time).TrackAsync(connection, ServeAsync);
        await incoming.Writer.WriteAsync("a late request"u8.ToArray(), Cancel);

        Assert.Equal(lingers, !open.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(250));
        await open.WaitAsync(Patience.Seconds(30), Cancel);

        Task ServeAsync(ConnectionContext served)
        {
            RequestOn(served, protocol);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_client_of_HTTP11_is_told_in_an_answer_before_its_connection_is_closed()
    {
        var time = new FakeTimeProvider();
        using var lifecycle = new ServerLifecycle();
        var (connections, closing) = (new ClientConnections(lifecycle, time), new Closing());
        await using var connection = new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(closing);
        var goAway = new DefaultHttpContext { Request = { Method = "POST" }, Connection = { RemoteIpAddress = IPAddress.Loopback } };

        await connections.TrackAsync(connection, async served =>
        {
            Assert.Equal("", $"{RequestOn(served, "HTTP/1.1").Response.Headers.Connection}");

            await connections.ServeAsync(new(goAway), isolation: null!);

            Assert.False(closing.Requested.Task.IsCompleted);
            Assert.Equal("close", $"{RequestOn(served, "HTTP/1.1").Response.Headers.Connection}");
            time.Advance(TimeSpan.FromMilliseconds(500));
            await closing.Requested.Task.WaitAsync(Patience.Seconds(30), Cancel);
        });
    }

    private static DefaultHttpContext RequestOn(ConnectionContext connection, string protocol)
    {
        var http = new DefaultHttpContext { Request = { Protocol = protocol } };
        foreach (var (type, feature) in connection.Features)
            http.Features[type] = feature;
        ClientConnections.Use(http);
        return http;
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Closing : IConnectionLifetimeNotificationFeature
    {
        public TaskCompletionSource Requested { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken ConnectionClosedRequested { get; set; }

        public void RequestClose() => Requested.TrySetResult();
    }
}
