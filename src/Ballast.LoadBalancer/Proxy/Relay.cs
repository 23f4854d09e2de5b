using System.Buffers;
using System.Net.Sockets;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>Copies bytes between two sockets. An idle connection holds no buffer; a busy one holds one per direction.</summary>
internal static class Relay
{
    private const int BufferSize = 64 * 1024;

    /// <summary>Copies client data until EOF, then half-closes the server side. The other direction may continue.</summary>
    /// <param name="client">The source.</param>
    /// <param name="server">The destination.</param>
    /// <param name="readable">A wait for the first bytes that is already in progress.</param>
    /// <param name="arrived">Notified of bytes as they come.</param>
    public static async Task RequestsAsync(Socket client, Socket server, Task<int>? readable, Action<int> arrived)
    {
        if (await CopyAsync(client, server, readable, arrived))
            server.End();
        else
            server.Abort();
    }

    /// <summary>
    /// Copies server data until the server closes or fails, then closes the client connection after delivering all of it. TLS lets the
    /// client detect an abnormal close.
    /// </summary>
    /// <param name="server">The source.</param>
    /// <param name="client">The destination.</param>
    /// <param name="arrived">Notified of bytes as they come.</param>
    public static async Task AnswersAsync(Socket server, Socket client, Action<int> arrived)
    {
        await CopyAsync(server, client, readable: null, arrived);
        client.End();
    }

    /// <returns>False if <paramref name="from"/> failed instead of closing cleanly.</returns>
    private static async Task<bool> CopyAsync(Socket from, Socket to, Task<int>? readable, Action<int> arrived)
    {
        try
        {
            if (readable is not null)
                await readable;
            while (true)
            {
                // Waiting with an empty buffer is what keeps idle connections cheap.
                await from.ReceiveAsync(Memory<byte>.Empty);
                if (!await CopyAvailableAsync(from, to, arrived))
                    return true;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    private static async ValueTask<bool> CopyAvailableAsync(Socket from, Socket to, Action<int> arrived)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            do
            {
                var count = await from.ReceiveAsync(buffer);
                if (count == 0)
                    return false;
                arrived(count);
                await PassOnAsync(to, buffer.AsMemory(0, count));
            } while (from.Available > 0);
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// A peer that stops accepting data may still have data in flight the other way, so nothing is aborted.
    /// Undeliverable data is discarded.
    /// </summary>
    private static async ValueTask PassOnAsync(Socket to, ReadOnlyMemory<byte> data)
    {
        try
        {
            await to.SendAllAsync(data, CancellationToken.None);
        }
        catch (SocketException)
        {
            // The other direction will find that it has ended, or that it broke.
        }
    }
}

internal static class SocketExtensions
{
    extension(Socket socket)
    {
        public async ValueTask SendAllAsync(ReadOnlyMemory<byte> data, CancellationToken cancel)
        {
            while (data.Length > 0)
                data = data[await socket.SendAsync(data, cancel)..];
        }

        /// <summary>A peer whose host vanished sends nothing, not even a FIN. Detected within about a minute.</summary>
        public void DetectDeadPeer() => socket.KeepAlive(idleSeconds: 30, intervalSeconds: 10, probes: 3);

        /// <summary>A listener's connections inherit it.</summary>
        public void KeepAlive(int idleSeconds, int intervalSeconds, int probes)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, idleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, intervalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);
        }

        /// <summary>Sends a FIN after the pending data. The peer's data can still be read.</summary>
        public void End()
        {
            try
            {
                socket.Shutdown(SocketShutdown.Send);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The peer has gone.
            }
        }

        /// <summary>Closes with a reset, so that the peer knows at once that this was no orderly end.</summary>
        public void Abort()
        {
            try
            {
                socket.LingerState = new LingerOption(true, 0);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // Closed already: there is nothing left to reset.
            }
            socket.Dispose();
        }
    }
}
