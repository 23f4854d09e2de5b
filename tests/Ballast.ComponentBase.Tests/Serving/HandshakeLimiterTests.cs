using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Serving;
using Ballast.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.Serving;

public sealed class HandshakeLimiterTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly HandshakeLimiter _limiter;
    private readonly WebApplication _server;
    private int _begun;

    public HandshakeLimiterTests()
    {
        _limiter = new(1, _time);
        var certificate = SelfSignedCertificate.Create("server", IPAddress.Loopback, TimeProvider.System);
        var serving = new SecureServing(IPAddress.Loopback, 0, () =>
        {
            Interlocked.Increment(ref _begun);
            return certificate;
        });
        _server = (serving with { Handshakes = _limiter }).Build(NullLoggerFactory.Instance, http =>
            http.Response.WriteAsync("ok", Cancel)
        );
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Uri Url => new(_server.Urls.Single());

    public async ValueTask InitializeAsync() => await _server.StartAsync(Cancel);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _limiter.Dispose();
    }

    [Fact]
    public async Task Neither_a_silent_connection_nor_a_finished_handshake_keeps_others_waiting()
    {
        using var silent = new TcpClient();
        await silent.ConnectAsync(IPAddress.Loopback, Url.Port, Cancel);

        Assert.Equal(["ok", "ok", "ok"], await Task.WhenAll(AskAsync(), AskAsync(), AskAsync()));
    }

    [Fact]
    public async Task A_stalled_handshake_gives_way_to_the_newest()
    {
        await StallAsync();
        var (older, newer) = (StallAsync(), StallAsync());
        Assert.Equal(2, _limiter.Waiting);

        _time.Advance(HandshakeLimiter.LongestTurn);

        Assert.Same(newer, await Task.WhenAny(older, newer));
        _time.Advance(HandshakeLimiter.LongestTurn);
        await older;
    }

    [Fact]
    public async Task A_client_that_has_given_up_costs_no_handshake()
    {
        await StallAsync();
        using var impatient = new TcpClient();
        await impatient.ConnectAsync(IPAddress.Loopback, Url.Port, Cancel);
        await using var tls = new SslStream(impatient.GetStream());
        var handshake = tls.AuthenticateAsClientAsync(new() { TargetHost = "server" }, Cancel);
        var patient = AskAsync();
        await Eventually.TrueAsync(() => _limiter.Waiting == 2, "both wait");

        impatient.Client.Shutdown(SocketShutdown.Send);
        await Eventually.TrueAsync(() => _limiter.Waiting == 1, "one has left");
        _time.Advance(HandshakeLimiter.LongestTurn);

        await Assert.ThrowsAsync<IOException>(() => handshake);
        Assert.Equal(("ok", 1), (await patient, _begun));
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 0)]
    public async Task A_server_that_has_just_started_runs_a_quarter_as_many(bool isSlowStartOver, int waiting)
    {
        using var limiter = new HandshakeLimiter(8, _time);
        if (isSlowStartOver)
            _time.Advance(HandshakeLimiter.SlowStart);
        await using var connection = new DefaultConnectionContext();

        var handshakes = Enumerable.Range(0, 8).Select(_ => limiter.WaitAsync(connection, Cancel)).ToList();

        Assert.Equal(waiting, handshakes.Count(handshake => !handshake.IsCompleted));
    }

    private async Task StallAsync()
    {
        await using var connection = new DefaultConnectionContext();
        await _limiter.WaitAsync(connection, Cancel);
    }

    private async Task<string> AskAsync()
    {
        using var http = new HttpTransport { Trust = ServerTrust.Any }.CreateClient(TimeSpan.FromSeconds(30));
        return await http.GetStringAsync(Url, Cancel);
    }
}
