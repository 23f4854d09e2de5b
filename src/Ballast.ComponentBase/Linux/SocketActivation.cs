using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Ballast.ComponentBase.Linux;

/// <summary>
/// Sockets that a process gets from its parent, as in sd_listen_fds(3). The parent keeps them open, so what arrives during a restart waits
/// in the kernel.
/// </summary>
public static class SocketActivation
{
    /// <summary>In a static pod's environment: <c>IP:PORT</c>, where its kubelet is to listen for it over TCP and UDP.</summary>
    public const string ListenVariable = "BALLAST_LISTEN";

    public const string CountVariable = "LISTEN_FDS";
    public const int FirstDescriptor = 3;

    private const nuint FIOCLEX = 0x5451;

    /// <summary>The descriptors that this process was given.</summary>
    public static IReadOnlyList<int> Inherited()
    {
        // The kubelet cannot name the process: it knows the id only after the start.
        var isOwn = Environment.GetEnvironmentVariable("LISTEN_PID") is not { } pid || pid == $"{Environment.ProcessId}";
        return isOwn && byte.TryParse(Environment.GetEnvironmentVariable(CountVariable), CultureInfo.InvariantCulture, out var count)
            ? [.. Enumerable.Range(FirstDescriptor, count)]
            : [];
    }

    /// <summary>The one of these that fits, which stays open when it is disposed of; or else a new one. One of TCP listens.</summary>
    /// <exception cref="SocketException">The address is in use, or not this machine's.</exception>
    public static Socket Open(IPEndPoint address, SocketType type, IReadOnlyList<int> inherited)
    {
        foreach (var descriptor in inherited)
        {
            var given = new Socket(new SafeSocketHandle(descriptor, ownsHandle: false));
            using var file = new SafeFileHandle(descriptor, ownsHandle: false);
            var unused = 0;
            _ = Libc.Control(file, FIOCLEX, ref unused);
            if (given.SocketType == type && address.Equals(given.LocalEndPoint))
            {
                // The last process has left O_NONBLOCK on it. Its connections would inherit that mode, which NetworkStream refuses.
                given.Blocking = true;
                return given;
            }
            given.Dispose();
        }
        var socket = new Socket(address.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        try
        {
            socket.Bind(address);
            if (type == SocketType.Stream)
                socket.Listen();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
