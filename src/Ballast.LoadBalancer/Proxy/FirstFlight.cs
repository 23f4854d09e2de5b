using System.Buffers;
using System.Net.Sockets;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>
/// The part of a client's connection before any server has answered. What the client sent so far (its TLS hello) is kept, so that
/// a server which dies or hangs now costs the client nothing: the next one gets the same bytes. Once a server has answered there is
/// no way back. The API servers take no TLS early data, so nothing is executed twice.
/// </summary>
internal sealed class FirstFlight(Socket client, BackendConnector connector, TimeProvider time) : IDisposable
{
    // More than any TLS hello; a client that sends more unanswered is bound to the server it has.
    private const int Capacity = 32 * 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseBetweenRounds = TimeSpan.FromMilliseconds(500);

    private byte[] _sent = ArrayPool<byte>.Shared.Rent(Capacity);
    private int _length;

    /// <summary>A pending wait for the client's next bytes, which the connection's next owner takes over.</summary>
    public Task<int>? ClientReadable { get; private set; }

    /// <summary>The client has sent its FIN, and it has been forwarded to the server.</summary>
    public bool ClientEnded { get; private set; }

    /// <summary>What the client has sent so far.</summary>
    public ReadOnlySpan<byte> Sent => _sent.AsSpan(0, _length);

    /// <summary>The servers that were asked in the last round, including the one that answered.</summary>
    public IReadOnlyCollection<Backend> Tried { get; private set; } = [];

    /// <summary>Finds a server that answers. Null when there is none, or the client gave up.</summary>
    public async ValueTask<BackendConnection?> RunAsync(CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var accepted = false;
            var tried = new HashSet<Backend>();
            Tried = tried;
            while (await connector.ConnectAsync(tried, cancel) is { } server)
            {
                accepted = true;
                try
                {
                    if (await connector.Clients.TimeHandshakeAsync(IsAnsweredAsync(server, tried, cancel)))
                        return server;
                }
                catch
                {
                    server.Dispose();
                    throw;
                }
                server.Dispose();
                connector.ReportUnanswered(server.Backend);
            }
            // If servers accepted the connection and dropped it, the client is at fault. If none accepted it, one may shortly.
            if (accepted || time.GetElapsedTime(started) > Timeout)
                return null;
            await Task.Delay(PauseBetweenRounds, time, cancel);
        }
    }

    private async ValueTask<bool> IsAnsweredAsync(BackendConnection server, HashSet<Backend> tried, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, server.Evicted);
        var unanswered = new Signal(server.Unanswered);
        try
        {
            if (_length > 0)
                await server.Socket.SendAllAsync(_sent.AsMemory(0, _length), stop.Token);
            if (ClientEnded)
                server.Socket.Shutdown(SocketShutdown.Send);
            var answer = PeekAsync(server.Socket, stop.Token);
            while (true)
            {
                _ = CanTakeMore
                    ? await Task.WhenAny(answer, unanswered.Fired, ClientReadable ??= PeekAsync(client, cancel))
                    : await Task.WhenAny(answer, unanswered.Fired);
                if (answer.IsCompleted)
                {
                    // Readable with nothing to read is the end of the stream. To a client that said nothing, or ended, that is the answer.
                    return await answer > 0 || _length == 0 || !CanTakeMore;
                }
                if (unanswered.Fired.IsCompleted)
                {
                    // A slow server is better than none: leave it only for one that is known to be ready.
                    if (connector.HasReadyServer(tried))
                        return false;
                    unanswered.Dispose();
                    unanswered = new Signal(server.Backend.Unanswered);
                }
                else
                {
                    await PassOnAsync(server, stop.Token);
                }
            }
        }
        catch (SocketException)
        {
            return false;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            unanswered.Dispose();
        }
    }

    /// <summary>Waits for a byte, or for the end. A read of no bytes would not do: .NET completes it on a stale epoll event too.</summary>
    private static Task<int> PeekAsync(Socket socket, CancellationToken cancel) =>
        socket.ReceiveAsync(new byte[1], SocketFlags.Peek, cancel).AsTask();

    private bool CanTakeMore => !ClientEnded && _length < Capacity;

    private async ValueTask PassOnAsync(BackendConnection server, CancellationToken cancel)
    {
        int count;
        try
        {
            await ClientReadable!;
            ClientReadable = null;
            count = await client.ReceiveAsync(_sent.AsMemory(_length..Capacity), cancel);
        }
        catch (SocketException e)
        {
            throw new ClientGoneException(e);
        }
        if (count == 0)
        {
            ClientEnded = true;
            server.Socket.Shutdown(SocketShutdown.Send);
            return;
        }
        _length += count;
        await server.Socket.SendAllAsync(_sent.AsMemory(_length - count, count), cancel);
    }

    /// <summary>Gives up <see cref="Sent"/>, so that a connection that lasts for hours does not hold its buffer.</summary>
    public void ReleaseBuffer()
    {
        ArrayPool<byte>.Shared.Return(_sent);
        _sent = [];
        _length = 0;
    }

    public void Dispose() => ReleaseBuffer();

    /// <summary>A token to wait for; gives up its registration when disposed, because the token outlives the wait.</summary>
    private sealed class Signal : IDisposable
    {
        private readonly TaskCompletionSource _fired = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly CancellationTokenRegistration _registration;

        public Signal(CancellationToken cancel) =>
            _registration = cancel.UnsafeRegister(static fired => ((TaskCompletionSource)fired!).TrySetResult(), _fired);

        public Task Fired => _fired.Task;

        public void Dispose() => _registration.Dispose();
    }
}

/// <summary>The client broke its connection; not the server's fault, and nothing more to do.</summary>
internal sealed class ClientGoneException(SocketException inner) : IOException(inner.Message, inner);
