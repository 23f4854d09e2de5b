using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>Accepts clients and keeps count of those being served.</summary>
internal sealed class ProxyListener : IDisposable
{
    private const int SOL_IP = 0;
    private const int IP_FREEBIND = 15;

    private readonly Socket _socket;
    private readonly ClientConnection _connection;
    private readonly TimeProvider _time;
    private readonly ILogger<ProxyListener> _log;
    private readonly CancellationTokenSource _cut = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<Socket, bool> _clients = new();
    private int _open = 1; // the listener itself, until it stops accepting

    /// <summary>Binds at once. Throws <see cref="SocketException"/> when the address cannot be bound.</summary>
    /// <remarks>A virtual address need not be on this host yet.</remarks>
    public ProxyListener(IPEndPoint endpoint, bool isVirtual, ClientConnection connection, TimeProvider time, ILogger<ProxyListener> log)
    {
        _connection = connection;
        _time = time;
        _log = log;
        _socket = new(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (isVirtual)
            {
                _socket.SetRawSocketOption(SOL_IP, IP_FREEBIND, BitConverter.GetBytes(1));
                // If this process hangs, its kernel goes on acknowledging, and clients wait. But it also sends these probes. Their
                // answers reach the address's next holder, which resets the connection.
                _socket.KeepAlive(idleSeconds: 1, intervalSeconds: 1, probes: 60);
            }
            else
            {
                _socket.DetectDeadPeer();
            }
            _socket.Bind(endpoint);
            _socket.Listen(4096);
            Endpoint = (IPEndPoint)_socket.LocalEndPoint!;
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    public IPEndPoint Endpoint { get; }

    /// <summary>Clients connected now.</summary>
    public int Connections => Volatile.Read(ref _open) - 1;

    /// <summary>
    /// The clients that may still get an answer. One whose server has closed, and that has got all of its data, is not among them: it may
    /// keep the connection in its pool, and notice the end only at its next request.
    /// </summary>
    public IEnumerable<Socket> Unfinished => _clients.Keys.Where(client => !TcpInfo.IsAllDelivered(client));

    /// <inheritdoc cref="PacketFilter.HoldBackConnections"/>
    public void HoldBackConnections() => PacketFilter.HoldBackConnections(_socket);

    /// <summary>Accepts until the token fires, then lets what is open end within <paramref name="drain"/> and cuts the rest.</summary>
    public async Task RunAsync(TimeSpan drain, CancellationToken cancel)
    {
        await AcceptAsync(cancel);
        _socket.Dispose();
        _log.LogInformation("Stopped accepting; draining {Connections} connections for up to {Drain}", Connections, drain);
        Leave();
        await _idle.Task.EndsWithinAsync(drain, _time);
        await _cut.CancelAsync();
        await _idle.Task;
    }

    private async Task AcceptAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                var client = await _socket.AcceptAsync(cancel);
                Interlocked.Increment(ref _open);
                _clients[client] = true;
                _ = ServeAsync(client);
            }
            catch (SocketException e)
            {
                // Out of descriptors, or a client that left while it queued: the next one must be served all the same.
                _log.LogWarning("accept: {Error}", e.Message);
                await Task.Delay(TimeSpan.FromMilliseconds(50), _time, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(Socket client)
    {
        await Task.Yield();
        try
        {
            await _connection.ServeAsync(client, _cut.Token);
        }
        catch (Exception e)
        {
            _log.LogError(e, "A client's connection ended unexpectedly");
        }
        finally
        {
            _clients.TryRemove(client, out _);
            Leave();
        }
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _open) == 0)
            _idle.TrySetResult();
    }

    public void Dispose()
    {
        _socket.Dispose();
        _cut.Dispose();
    }
}
