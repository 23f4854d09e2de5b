using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;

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
}
