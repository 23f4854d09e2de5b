using System.Net.Sockets;
using Ballast.ComponentBase.Health;

namespace Ballast.ComponentBase.Http;

/// <summary>
/// How an HTTP/2 connection finds its server dead. A server that is only busy answers a ping late, but its kernel acknowledges it at once.
/// So the kernel gets a short time, and the server a long one.
/// </summary>
/// <param name="PingAfter">The silence after which a ping is sent.</param>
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
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            var connecting = socket.ConnectAsync(context.DnsEndPoint, cancel).AsTask();
            await connecting.WaitAsync(AcknowledgeWithin, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The kernel has the last word, in case it is this process that was slow.
            if (!connecting.IsCompleted && TcpInfo.Of(socket) is null)
                throw new SocketException((int)SocketError.TimedOut);
            await connecting.ConfigureAwait(false);
            // Afterwards, because a socket with raw options cannot try the second address of a name.
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption(Tcp, UserTimeout, BitConverter.GetBytes((int)AcknowledgeWithin.TotalMilliseconds));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
