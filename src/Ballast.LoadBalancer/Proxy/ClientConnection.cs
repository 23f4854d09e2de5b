using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Tracing;
using Ballast.LoadBalancer.Status;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>One client's connection, from accept to end.</summary>
internal sealed class ClientConnection(BackendConnector connector, LoadBalancerMetrics metrics, Tracer? tracer, TimeProvider time)
{
    /// <summary>How long a client has to read the remaining data and close after the server has closed.</summary>
    private static readonly TimeSpan UntilRead = TimeSpan.FromSeconds(30);

    /// <summary>Serves <paramref name="client"/> until either side is done. The token cuts the connection.</summary>
    public async Task ServeAsync(Socket client, CancellationToken cancel)
    {
        using var _ = client;
        try
        {
            client.NoDelay = true;
            var started = time.GetTimestamp();
            using var flight = new FirstFlight(client, connector, time);
            using var server = await flight.RunAsync(cancel);
            Trace(client, flight, server, time.GetElapsedTime(started));
            flight.ReleaseBuffer();
            if (server is null)
            {
                metrics.Rejected();
                client.Abort();
                return;
            }
            metrics.Opened(server.Backend, time.GetElapsedTime(started));
            server.Socket.DetectDeadPeer();
            await RelayAsync(client, server, flight, cancel);
        }
        catch (Exception e) when (e is ClientGoneException or SocketException or OperationCanceledException)
        {
            // The client went away, or the balancer is stopping.
            client.Abort();
        }
    }

    /// <summary>The span ends when a server has answered. After that the balancer only copies bytes that it cannot read.</summary>
    private void Trace(Socket client, FirstFlight flight, BackendConnection? server, TimeSpan took) =>
        tracer
            ?.Start("balance connection", ConnectionTrace.Of(flight.Sent) ?? default, time.GetUtcNow() - took)
            ?.SetTag("client.address", (client.RemoteEndPoint as IPEndPoint)?.Address.ToString())
            .SetTag("loadbalancer.backend", server?.Backend.ToString())
            .SetTag("loadbalancer.failed_backends", string.Join(',', flight.Tried.Where(backend => backend != server?.Backend)))
            .SetStatus(server is null ? ActivityStatusCode.Error : ActivityStatusCode.Unset)
            .Dispose();

    private async Task RelayAsync(Socket client, BackendConnection server, FirstFlight flight, CancellationToken cancel)
    {
        void Cut(object? _)
        {
            client.Abort();
            server.Socket.Abort();
        }
        await using var stopping = cancel.UnsafeRegister(Cut, null);
        await using var evicted = server.Evicted.UnsafeRegister(Cut, null);
        var up = flight.ClientEnded ? Task.CompletedTask : Relay.RequestsAsync(client, server.Socket, flight.ClientReadable, count =>
            {
                connector.ExpectAnswer(server.Backend);
                metrics.BytesIn.Inc(count);
            });
        var down = Relay.AnswersAsync(server.Socket, client, count =>
        {
            server.Backend.Heard(time.GetTimestamp());
            metrics.BytesOut.Inc(count);
        });
        await down;
        try
        {
            await up.WaitAsync(UntilRead, time, cancel);
        }
        catch (TimeoutException)
        {
            // The server has closed, so further client data is useless.
            client.Abort();
            await up;
        }
    }
}
