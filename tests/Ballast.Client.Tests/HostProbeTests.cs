using System.Net;
using System.Net.Sockets;
using Ballast.Client.Nodes;

namespace Ballast.Client.Tests;

public sealed class HostProbeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_is_reached_whether_its_kubelet_hangs_or_has_ended(bool listens)
    {
        using var socket = Bound();
        if (listens)
            socket.Listen();
        Assert.True(await ReachesAsync(socket));
    }

    [Fact]
    public async Task A_host_that_drops_connections_is_not_reached()
    {
        using var socket = Bound();
        socket.Listen(0);
        using var filling = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await filling.ConnectAsync(socket.LocalEndPoint!, TestContext.Current.CancellationToken); // A full backlog drops the next.
        Assert.False(await ReachesAsync(socket));
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static Task<bool> ReachesAsync(Socket port) =>
        HostProbe.ReachesAsync(
            [(IPEndPoint)port.LocalEndPoint!],
            TimeSpan.FromSeconds(2),
            TimeProvider.System,
            TestContext.Current.CancellationToken
        );
}
