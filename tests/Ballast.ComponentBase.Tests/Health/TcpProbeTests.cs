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
}
