using System.Net;
using System.Net.Sockets;
using Ballast.Testing;

namespace Ballast.Proxy.Tests.Fixtures;

/// <summary>Here, because it needs a network namespace in which the kernel has few ports to choose from.</summary>
public sealed class TestPortTests
{
    [Fact]
    public async Task The_kernel_gives_a_reserved_port_only_to_a_server_that_names_it()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "This needs root.");
        using var machine = new NetworkNamespace("machine");
        await machine.IpAsync("link set lo up");
        machine.Set("40000 40001", "ipv4/ip_local_port_range");
        machine.Serve(8080);

        int[] reserved = [machine.Inside(TestPort.Reserve), machine.Inside(TestPort.Reserve)];

        Assert.Equal([40000, 40001], reserved.Order());
        Assert.Throws<SocketException>(() => With(socket => socket.Bind(new IPEndPoint(IPAddress.Loopback, 0))));
        Assert.Throws<SocketException>(() => With(socket => socket.Connect(IPAddress.Loopback, 8080)));
        With(socket =>
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, reserved[0]));
            socket.Listen();
        });

        void With(Action<Socket> use)
        {
            using var socket = machine.Inside(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            use(socket);
        }
    }
}
