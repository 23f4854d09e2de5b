using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Ballast.Testing;

/// <summary>TCP ports for a server that listens later or again, or for a client that must be refused.</summary>
public static class TestPort
{
    private static readonly ConcurrentQueue<Socket> Reservations = [];

    /// <summary>A port of every IPv4 address, which is the caller's until this process ends.</summary>
    /// <remarks>
    /// A socket stays bound to it without listening, so the kernel gives it to no outgoing connection, and to nobody who binds port 0.
    /// A server that names the port gets it, because both set <c>SO_REUSEADDR</c>.
    /// </remarks>
    public static int Reserve()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        Reservations.Enqueue(socket);
        socket.Bind(new IPEndPoint(IPAddress.Any, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
