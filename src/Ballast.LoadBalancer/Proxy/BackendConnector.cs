using System.Net.Sockets;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Status;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>Opens TCP connections to servers, the fittest first.</summary>
internal sealed class BackendConnector(BackendSelector selector, HealthMonitor health, LoadBalancerMetrics metrics, TimeProvider time)
{
    private static readonly TimeSpan HedgeAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    public ReconnectingClients Clients => health.Clients;

    /// <summary>
    /// Connects to the best server outside <paramref name="tried"/>, adding each one it asks. If one is slow, the next is asked beside it,
    /// and the first to accept wins. Null when none is left.
    /// </summary>
    public async ValueTask<BackendConnection?> ConnectAsync(HashSet<Backend> tried, CancellationToken cancel)
    {
        using var deadline = new CancellationTokenSource(ConnectTimeout, time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
        Dictionary<Task<BackendConnection?>, Backend> open = [];
        List<Backend> failed = [];
        try
        {
            while (!over.IsCancellationRequested)
            {
                var next = selector.Next(tried);
                if (next is { Connections: > 0 } && failed.Count > 0 && Clients.AwaitOtherServers)
                    next = null;
                if (next is not null && tried.Add(next))
                    open.Add(TryConnectAsync(next, over.Token), next);
                if (open.Count == 0)
                    break;
                var first = Task.WhenAny(open.Keys);
                await ((Task)first)
                    .WaitAsync(HedgeAfter, time, next?.Unanswered ?? default)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (first.IsCompleted && open.Remove(await first, out var asked))
                {
                    if (await await first is { } connection)
                        return connection;
                    metrics.Retried(asked);
                    failed.Add(asked);
                }
                else if (next is null)
                    tried.ExceptWith(failed.Except(open.Values)); // A dead host must not hide that another server is back.
                else
                    health.RequestCheck(next);
            }
            cancel.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            await over.CancelAsync();
            foreach (var (attempt, slower) in open)
            {
                (await attempt)?.Dispose();
                metrics.Retried(slower);
            }
        }
    }

    /// <summary>Whether a server outside <paramref name="tried"/> is known to be ready.</summary>
    public bool HasReadyServer(HashSet<Backend> tried) => selector.Next(tried) is { Health.State: BackendState.Ready };

    /// <inheritdoc cref="HealthMonitor.ExpectAnswer"/>
    public void ExpectAnswer(Backend backend) => health.ExpectAnswer(backend);

    /// <summary>The server closed the connection, or timed out, before its first byte.</summary>
    public void ReportUnanswered(Backend backend)
    {
        metrics.Retried(backend);
        // Inconclusive: servers also silently drop clients that do not speak TLS.
        health.RequestCheck(backend);
    }

    private async Task<BackendConnection?> TryConnectAsync(Backend backend, CancellationToken cancel)
    {
        var connection = new BackendConnection(backend);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(cancel, connection.Evicted);
        try
        {
            await connection.Socket.ConnectAsync(backend.Address.Host, backend.Address.Port, any.Token);
            Clients.NoteAcceptance();
            return connection;
        }
        catch (SocketException e)
        {
            connection.Dispose();
            // What fails on this side (descriptors, local ports) says nothing about the server.
            if (IsTheServers(e.SocketErrorCode))
                health.ReportFailure(backend, $"connect: {e.Message}");
        }
        catch (OperationCanceledException)
        {
            connection.Dispose();
        }
        catch
        {
            connection.Dispose();
            throw;
        }
        return null;
    }

    private static bool IsTheServers(SocketError error) =>
        error
            is SocketError.ConnectionRefused
                or SocketError.ConnectionReset
                or SocketError.HostUnreachable
                or SocketError.NetworkUnreachable
                or SocketError.HostDown
                or SocketError.TimedOut
                or SocketError.HostNotFound;
}
