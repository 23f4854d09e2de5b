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

    /// <summary>
    /// After a restart of all servers, every node connects at once. At the full rate, the handshakes would then starve the heartbeats of
    /// the nodes that are connected already. So for this long after its start, a server runs only a quarter as many at a time.
    /// </summary>
    internal static readonly TimeSpan SlowStart = TimeSpan.FromMinutes(3);

    private const int PermitsDuringSlowStart = 4;

    private readonly long _startedAt = time.GetTimestamp();

    private readonly ConcurrencyLimiter _permits = new(
        new()
        {
            PermitLimit = permitLimit,
            QueueLimit = 100_000 * PermitsDuringSlowStart,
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
        var isStarting = time.GetElapsedTime(_startedAt) < SlowStart;
        var needed = isStarting ? Math.Min(PermitsDuringSlowStart, permitLimit) : 1;
        var permit = await _permits.AcquireAsync(needed, gone.Token);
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
