using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ballast.Testing;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Proxy.Tests.Fixtures;

public sealed class TcpListenersTests
{
    [Fact]
    public void A_port_is_refused_and_free_although_a_child_process_still_has_the_socket()
    {
        var endpoint = new IPEndPoint(IPAddress.Loopback, TestPort.Reserve());
        using var listener = new TcpListener(endpoint);
        listener.Start();
        using var descriptor = new SafeFileHandle(listener.Server.Handle, ownsHandle: false);
        using var child = Process.Start(new ProcessStartInfo("sleep", "600") { InheritedHandles = [descriptor] })!;
        try
        {
            listener.StopListening();

            using var client = new TcpClient();
            Assert.Equal(SocketError.ConnectionRefused, Assert.ThrowsAny<SocketException>(() => client.Connect(endpoint)).SocketErrorCode);
            using var next = new TcpListener(endpoint);
            next.Start();
        }
        finally
        {
            child.Kill();
        }
    }
}
