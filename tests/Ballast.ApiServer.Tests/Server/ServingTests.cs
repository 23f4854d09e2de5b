using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Ballast.ApiServer.Tests.Server;

/// <summary>What clients know from Go's HTTP server.</summary>
public sealed class ServingTests(ApiServerFixture fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 1000, 50)]
    [InlineData(2, 1000, 50)]
    [InlineData(1, 1, 200_000)]
    [InlineData(2, 1, 200_000)]
    public async Task Headers_may_be_many_or_long(int version, int count, int length)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/version")
        {
            Version = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        for (var i = 0; i < count; i++)
            request.Headers.Add($"X-Group-{i}", new string('g', length));

        using var answer = await fixture.Server.ClientFor("many").SendAsync(request, Cancel);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task The_handshake_names_the_client_CA()
    {
        var (server, named) = (fixture.Server, new List<string>());
        using var socket = new TcpClient();
        await socket.ConnectAsync(server.Address.Host, server.Address.Port, Cancel);
        await using var tls = new SslStream(
            socket.GetStream(),
            false,
            (_, certificate, _, _) => server.Trusts(certificate),
            (_, _, _, _, issuers) =>
            {
                named.AddRange(issuers);
                return null;
            }
        );

        await tls.AuthenticateAsClientAsync(new() { TargetHost = server.Address.Host }, Cancel);

        Assert.Equal([server.Pki.Authority.Subject], named);
    }

    [Fact]
    public async Task The_bytes_of_watch_events_are_counted()
    {
        using var watch = new StreamReader(await fixture.Server.Admin.GetStreamAsync("/api/v1/namespaces?watch=1", Cancel));
        await watch.ReadLineAsync(Cancel);

        Assert.Matches(
            """apiserver_watch_events_sizes_sum{.*"namespaces"} [1-9]""",
            await fixture.Server.Admin.GetStringAsync("/metrics", Cancel)
        );
    }
}
