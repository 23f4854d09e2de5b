using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;

namespace Ballast.ComponentBase.Tests.Health;

public sealed class TcpProbeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_port_accepts_while_a_process_listens_even_if_that_process_does_nothing(bool listens)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (listens)
            socket.Listen();
        Assert.Equal(
            listens,
            await TcpProbe.AcceptsAsync((IPEndPoint)socket.LocalEndPoint!, TimeProvider.System, TestContext.Current.CancellationToken)
        );
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)] // dead, not frozen
    public async Task A_connection_is_ignored_only_if_the_kernel_accepts_it_and_no_process_does(bool listens, bool runs, bool ignored)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (listens)
            socket.Listen();
        var probe = TcpProbe.IsIgnoredAsync((IPEndPoint)socket.LocalEndPoint!, TimeSpan.FromSeconds(ignored ? 2 : 30), TimeProvider.System);
        if (runs)
            (await socket.AcceptAsync(TestContext.Current.CancellationToken)).Dispose();
        Assert.Equal(ignored, await probe);
    }
}
