using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Serving;
using Ballast.Kubelet.Plugins;
using Ballast.Testing;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Plugins;

public sealed class GrpcServerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_idle_connection_stays_open()
    {
        using var folder = new TempFolder();
        var socket = folder["kubelet.sock"];
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var server = new GrpcServer(socket, (_, _, _) => Task.FromResult<IMessage?>(null), NullLoggerFactory.Instance);
        var serving = server.RunAsync(stop.Token);
        await Eventually.TrueAsync(() => File.Exists(socket), "the socket");

        var connections = 0;
        var handler = UnixSocket.HandlerFor(new UnixDomainSocketEndPoint(socket));
        var connect = handler.ConnectCallback!;
        handler.ConnectCallback = (context, cancel) =>
        {
            connections++;
            return connect(context, cancel);
        };
        using var client = new HttpClient(handler);
        client.DefaultRequestVersion = HttpVersion.Version20;
        client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;

        await client.GetStringAsync(new Uri("http://localhost/first"), Cancel);
        await Task.Delay(TimeSpan.FromSeconds(2.5), Cancel); // Kestrel checks its timeouts once a second.
        await client.GetStringAsync(new Uri("http://localhost/second"), Cancel);

        Assert.Equal(1, connections);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }
}
