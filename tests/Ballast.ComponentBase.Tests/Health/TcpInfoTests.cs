using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.Testing;

namespace Ballast.ComponentBase.Tests.Health;

public sealed class TcpInfoTests
{
    [Fact]
    public async Task Data_that_a_paused_process_has_not_read_is_a_sign_of_life()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        Assert.Null(TcpInfo.Of(client));
        await client.ConnectAsync(listener.LocalEndpoint, cancel);
        using var server = await listener.AcceptSocketAsync(cancel);
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(300), cancel);
            server.Send("+"u8);
        }

        Assert.InRange(TcpInfo.Of(client)!.Value.SinceAcknowledgement.TotalSeconds, 0, 2);
    }

    [Fact]
    public async Task Not_all_is_delivered_while_a_slow_reader_has_no_room_for_the_rest()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(listener.LocalEndpoint, cancel);
        using var server = await listener.AcceptSocketAsync(cancel);
        server.SendBufferSize = 128 * 1024;
        Assert.False(TcpInfo.IsAllDelivered(server));

        await server.SendAsync(new byte[64 * 1024], cancel);
        server.Shutdown(SocketShutdown.Send);
        Assert.False(TcpInfo.IsAllDelivered(server));

        await using var answer = new NetworkStream(client);
        await answer.CopyToAsync(Stream.Null, cancel);
        await Eventually.TrueAsync(() => TcpInfo.IsAllDelivered(server), "the client has acknowledged the end");
    }
}
