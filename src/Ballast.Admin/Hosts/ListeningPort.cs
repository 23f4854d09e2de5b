using System.Net;
using System.Net.Sockets;

namespace Ballast.Admin.Hosts;

/// <summary>Whether a server accepts connections, wherever it is.</summary>
public static class ListeningPort
{
    /// <summary>The server is local, so one that has not responded by then is partitioned or down.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    public static bool Answers(IPAddress address, int port) => AnswersAsync(address, port, CancellationToken.None).GetAwaiter().GetResult();

    public static async Task<bool> AnswersAsync(IPAddress address, int port, CancellationToken cancel) =>
        await ConnectAsync(address, port, cancel) == SocketError.Success;

    /// <summary>Only this shows that nothing listens. A timeout may be a lost packet.</summary>
    internal static async Task<bool> RefusesAsync(IPAddress address, int port, CancellationToken cancel) =>
        await ConnectAsync(address, port, cancel) == SocketError.ConnectionRefused;

    private static async Task<SocketError> ConnectAsync(IPAddress address, int port, CancellationToken cancel)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Timeout);
        try
        {
            await socket.ConnectAsync(address, port, deadline.Token);
            return SocketError.Success;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }

    /// <summary>Can a server listen there now?</summary>
    public static bool IsFree(IPAddress address, int port)
    {
        using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // As servers do: a connection that lingers in TIME_WAIT does not count.
            probe.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            probe.Bind(new IPEndPoint(address, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
