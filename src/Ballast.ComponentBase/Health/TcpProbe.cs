using System.Net;
using System.Net.Sockets;

namespace Ballast.ComponentBase.Health;

/// <summary>
/// Tells a dead peer from a slow one. The kernel accepts connections for a process however busy that is, so a port that accepts none
/// means that the process, its host or the link to it is gone.
/// </summary>
public static class TcpProbe
{
    // The kernel repeats a lost SYN only after a second, so each attempt is a connection of its own.
    private const int Attempts = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether the port accepts a connection within 600 ms. Nothing is sent over it.</summary>
    public static async Task<bool> AcceptsAsync(IPEndPoint peer, TimeProvider time, CancellationToken cancel)
    {
        var sockets = new List<Socket>(Attempts);
        try
        {
            while (sockets.Count < Attempts)
            {
                sockets.Add(StartConnecting(peer));
                await Task.Delay(Interval, time, cancel);
                if (sockets.Exists(IsEstablished))
                    return true;
            }
            return false;
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }

    /// <summary>
    /// Whether the port accepts a connection that no process then takes. The connection is ended at once, so a server that runs closes
    /// it, whatever its protocol.
    /// </summary>
    public static async Task<bool> IsIgnoredAsync(IPEndPoint peer, TimeSpan timeout, TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var isAccepted = false;
        try
        {
            await socket.ConnectAsync(peer, deadline.Token);
            isAccepted = true;
            socket.Shutdown(SocketShutdown.Send);
            await socket.ReceiveAsync(new byte[1], deadline.Token);
            return false;
        }
        catch (SocketException)
        {
            return false;
        }
        catch (OperationCanceledException)
        {
            // The kernel has the last word, in case it is this process that was slow.
            return isAccepted && !socket.Poll(0, SelectMode.SelectRead);
        }
    }

    private static Socket StartConnecting(IPEndPoint peer)
    {
        var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            socket.Connect(peer);
        }
        catch (SocketException)
        {
            // In progress, or failed: the socket's state says which.
        }
        return socket;
    }

    /// <summary>Asks the kernel. A race between a callback and a timer would blame the peer when this process is slow.</summary>
    private static bool IsEstablished(Socket socket) => TcpInfo.Of(socket) is not null;
}
