using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Serving;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.Health;

public sealed class ReadyzProbeTests : IAsyncLifetime
{
    private readonly TestAuthority _authority = new();
    private readonly Channel<(string Connection, string Protocol)> _requests = Channel.CreateUnbounded<(string, string)>();
    private readonly TaskCompletionSource _mayAnswer = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(90));
    private readonly WebApplication _server;
    private RequestDelegate? _answer;

    public ReadyzProbeTests() =>
        _server = new SecureServing(IPAddress.Loopback, 0, () => _authority.Server).Build(NullLoggerFactory.Instance, AnswerAsync);

    private BackendAddress Address => new("127.0.0.1", new Uri(_server.Urls.Single()).Port);

    public async ValueTask InitializeAsync() => await _server.StartAsync(_limit.Token);

    public async ValueTask DisposeAsync()
    {
        _mayAnswer.TrySetResult();
        await _server.DisposeAsync();
        _authority.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task Checks_that_time_out_or_overlap_cost_a_slow_server_no_further_handshake()
    {
        using var probe = Probe(_authority.WriteKubeconfig());
        using var timeout = new CancellationTokenSource();
        var late = probe.ProbeAsync(Address, timeout.Token).AsTask();
        var first = await NextRequestAsync();
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => late);

        var (ready, alive) = (probe.ProbeAsync(Address, _limit.Token).AsTask(), probe.PingAsync(Address, _limit.Token));

        Assert.Equal([first, first], [await NextRequestAsync(), await NextRequestAsync()]);
        _mayAnswer.SetResult();
        Assert.Null(await ready);
        await alive;
    }

    /// <summary>Otherwise a server would stay down after a firewall has forgotten the connection.</summary>
    [Fact]
    public async Task A_connection_that_carries_nothing_is_given_up()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var probe = Probe(_authority.WriteKubeconfig());
        var check = probe.ProbeAsync(new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port), _limit.Token).AsTask();

        await using var silent = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(_limit.Token), ownsSocket: true));
        await silent.AuthenticateAsServerAsync(
            new() { ServerCertificate = _authority.Server, ApplicationProtocols = [SslApplicationProtocol.Http2] },
            _limit.Token
        );

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => check);
        Assert.Contains("ping", failure.GetBaseException().Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_kernel_of_a_server_that_does_not_answer_is_heard_every_second()
    {
        using var probe = Probe(kubeconfig: "");
        Assert.Null(probe.TcpInfoOf(Address));
        var check = probe.ProbeAsync(Address, _limit.Token).AsTask();
        await NextRequestAsync();

        await Task.Delay(TimeSpan.FromSeconds(3.5), _limit.Token);

        Assert.InRange(probe.TcpInfoOf(Address)!.Value.SinceAcknowledgement, TimeSpan.Zero, 2 * HealthPolicy.MaxKeepAliveGap);
        _mayAnswer.SetResult();
        Assert.Null(await check);
    }

    [Fact]
    public async Task Anonymous_checks_use_HTTP_1()
    {
        using var probe = Probe(kubeconfig: "");
        _mayAnswer.SetResult();

        Assert.Null(await probe.ProbeAsync(Address, _limit.Token));

        Assert.Equal("HTTP/1.1", (await NextRequestAsync()).Protocol);
    }

    [Theory]
    [InlineData(200, null)]
    [InlineData(401, null)]
    [InlineData(500, "/readyz answers 500")]
    public async Task With_credentials_that_no_server_accepts_it_asks_anonymously(int answer, string? failure)
    {
        using var probe = Probe(_authority.WriteKubeconfig());
        _answer = http => AnswerAsync(http, http.Request.Protocol == "HTTP/2" ? 401 : answer);

        Assert.Equal(failure, await probe.ProbeAsync(Address, _limit.Token));
    }

    [Fact]
    public async Task A_server_that_refuses_credentials_is_not_ready_while_another_accepts_them()
    {
        var status = 200;
        await using var other = new SecureServing(IPAddress.Loopback, 0, () => _authority.Server).Build(NullLoggerFactory.Instance, http =>
            AnswerAsync(http, status)
        );
        await other.StartAsync(_limit.Token);
        var (second, time) = (new BackendAddress("127.0.0.1", new Uri(other.Urls.Single()).Port), new FakeTimeProvider());
        using var probe = new ReadyzProbe(new(_authority.CaFile, _authority.WriteKubeconfig(), time), time);
        _answer = http => AnswerAsync(http, 401);

        Assert.Null(await probe.ProbeAsync(second, _limit.Token));
        Assert.Equal("/readyz answers 401", await probe.ProbeAsync(Address, _limit.Token));
        status = 401;
        Assert.Null(await probe.ProbeAsync(second, _limit.Token));
        Assert.Null(await probe.ProbeAsync(Address, _limit.Token));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_server_that_says_so_sends_heartbeats(bool saysSo)
    {
        using var probe = Probe(_authority.WriteKubeconfig());
        _answer = http =>
        {
            http.Response.ContentType = saysSo && http.Request.Query["heartbeat"] == "1800ms" ? HeartbeatApi.MediaType : "text/plain";
            return http.Response.WriteAsync("+");
        };
        var heard = 0;

        await probe.ListenAsync(Address, TimeSpan.FromSeconds(1.8), _ => heard++, _limit.Token);

        Assert.Equal(saysSo ? 1 : 0, heard);
    }

    private static Task AnswerAsync(HttpContext http, int status)
    {
        http.Response.StatusCode = status;
        return Task.CompletedTask;
    }

    private ReadyzProbe Probe(string kubeconfig) => new(new(_authority.CaFile, kubeconfig, TimeProvider.System), TimeProvider.System);

    private ValueTask<(string Connection, string Protocol)> NextRequestAsync() => _requests.Reader.ReadAsync(_limit.Token);

    private Task AnswerAsync(HttpContext http)
    {
        _requests.Writer.TryWrite((http.Connection.Id, http.Request.Protocol));
        return _answer?.Invoke(http) ?? _mayAnswer.Task;
    }
}
