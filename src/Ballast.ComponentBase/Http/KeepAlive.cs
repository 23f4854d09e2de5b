using System.Net.Sockets;

namespace Ballast.ComponentBase.Http;

/// <summary>
/// How an HTTP/2 connection finds its server dead. A server that is only busy answers a ping late, but its kernel acknowledges it at once.
/// So the kernel gets a short time, and the server a long one.
/// </summary>
/// <param name="PingAfter">The idle time after which a ping is sent.</param>
/// <param name="AcknowledgeWithin">
/// The time for the server's kernel: <c>TCP_USER_TIMEOUT</c>, on Linux. It also ends a connection whose buffers stay full for so long.
/// </param>
/// <param name="AnswerWithin">The time for the server itself.</param>
public sealed record KeepAlive(TimeSpan PingAfter, TimeSpan AcknowledgeWithin, TimeSpan AnswerWithin)
{
    private const int Tcp = 6;
    private const int UserTimeout = 18;

    /// <summary>By default, only a connection with a request under way is pinged.</summary>
    public bool WhileIdle { get; init; }

    /// <returns>A <see cref="NetworkStream"/>.</returns>
    public ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        return new Dialer { AcknowledgeWithin = AcknowledgeWithin, OpenSocket = Open }.ConnectAsync(context, cancel);

        Socket Open(AddressFamily family)
        {
            var socket = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(Tcp, UserTimeout, BitConverter.GetBytes((int)AcknowledgeWithin.TotalMilliseconds));
            return socket;
        }
    }
}
