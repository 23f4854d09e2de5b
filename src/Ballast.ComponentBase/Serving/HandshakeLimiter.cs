using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Connections;

namespace Ballast.ComponentBase.Serving;

/// <summary>
/// Lets a few TLS handshakes run at a time. Thousands at once would starve the open connections, time out together, and come again.
/// The newest goes first, because its client is the furthest from giving up.
/// </summary>
public sealed class HandshakeLimiter(int permitLimit, TimeProvider time) : IDisposable
{
    /// <summary>A client that is far away, or stalls, keeps others waiting no longer. Its handshake goes on.</summary>
    internal static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrencyLimiter _permits = new(
        new()
        {
            PermitLimit = permitLimit,
            QueueLimit = 100_000,
            QueueProcessingOrder = QueueProcessingOrder.NewestFirst,
        }
    );

    /// <summary>
    /// On a busy server, a handshake holds its permit far longer than it computes, because it waits in the thread pool's queue three
    /// times. With one permit for each core, nodes would then take half a minute to reconnect after the death of another server.
    /// </summary>
    public static int DefaultPermitLimit => 4 * Environment.ProcessorCount;

    internal long Waiting => _permits.GetStatistics()!.CurrentQueuedCount;

    public void Dispose() => _permits.Dispose();

    /// <summary>For a connection whose ClientHello has arrived.</summary>
    /// <exception cref="OperationCanceledException">Also if the client has left, or the queue is full.</exception>
    internal async Task WaitAsync(ConnectionContext connection, CancellationToken timeout)
    {
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(timeout, connection.ConnectionClosed);
        var permit = await _permits.AcquireAsync(1, gone.Token);
        if (!permit.IsAcquired)
            throw new OperationCanceledException("too many handshakes wait");
        var turn = new Turn();
        connection.Features.Set(turn);
        _ = ReleaseAsync(permit, turn.Task);
    }

    /// <summary>The middleware after TLS.</summary>
    internal static Task EndTurnAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.Get<Turn>()?.SetResult();
        return next(connection);
    }

    private async Task ReleaseAsync(RateLimitLease permit, Task handshake)
    {
        await handshake.WaitAsync(LongestTurn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Either ends the turn.
        // To the end of the thread pool's queue: the busier the server, the fewer clients it takes on.
        await Task.Yield();
        permit.Dispose();
    }

    private sealed class Turn : TaskCompletionSource;
}
