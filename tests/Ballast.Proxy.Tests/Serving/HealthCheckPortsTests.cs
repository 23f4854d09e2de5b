using System.Net;
using System.Net.Sockets;
using Ballast.Proxy.Serving;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.Serving;

public sealed class HealthCheckPortsTests
{
    [Fact]
    public async Task A_port_tells_of_local_endpoints_as_soon_as_it_is_free()
    {
        var cancel = TestContext.Current.CancellationToken;
        var address = IPAddress.Parse("127.0.0.56");
        using var squatter = new TcpListener(address, TestPort.Reserve());
        squatter.Start();
        var port = ((IPEndPoint)squatter.LocalEndpoint).Port;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{address}:{port}") };
        var checks = new HealthCheckPorts(() => true, NullLoggerFactory.Instance);
        checks.Set(new("default", "web"), port, 2);
        await checks.ListenAsync([address]);
        squatter.StopListening();
        await checks.ListenAsync([address]);
        Assert.Equal(
            """{"service":{"namespace":"default","name":"web"},"localEndpoints":2,"serviceProxyHealthy":true}""",
            await http.GetStringAsync("/healthz", cancel)
        );

        checks.Set(new("default", "web"), port, 0);
        await checks.ListenAsync([address]);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/", cancel)).StatusCode);

        checks.Remove(new("default", "web"));
        await checks.ListenAsync([address]);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("/", cancel));
    }
}
