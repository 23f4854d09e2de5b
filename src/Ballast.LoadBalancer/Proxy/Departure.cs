using Ballast.ComponentBase.Waiting;
using Ballast.LoadBalancer.Backends;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Proxy;

/// <summary>
/// Empties a balancer that is about to stop, so that no request is under way when its port closes or its address moves. New connections
/// are held back, and the servers are asked to send the clients of the open ones away, which only they can do inside TLS.
/// </summary>
internal sealed class Departure(BackendPool pool, ClusterTrust trust, TimeProvider time, ILogger<Departure> log)
{
    /// <summary>Clients that have left wait for this, so a stream that stays open, like that of an exec, must not prolong it.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(100);

    private volatile bool _isOver;

    public bool IsOver => _isOver;

    public async Task RunAsync(IReadOnlyList<ProxyListener> listeners)
    {
        foreach (var listener in listeners)
            listener.HoldBackConnections();
        var started = time.GetTimestamp();
        using var http = new HttpClient(trust.CreateHandler(Timeout.InfiniteTimeSpan));
        if (trust.Token is { } token)
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var over = new CancellationTokenSource();
        var asking = Task.WhenAll(pool.Backends.Select(backend => SendAwayAsync(http, backend, over.Token)));
        var poll = new Poll(AskEvery / 4, Longest, time);
        // At least once, for the handshakes that had begun.
        do await poll.NextAsync(CancellationToken.None);
        while (!poll.IsOver && listeners.Any(listener => listener.Unfinished.Any()));
        await over.CancelAsync();
        await asking;
        log.LogInformation(
            "Sent the clients away in {Seconds:0.00} s; {Connections} connections are left",
            time.GetElapsedTime(started).TotalSeconds,
            listeners.Sum(listener => listener.Unfinished.Count())
        );
        _isOver = true;
    }

    /// <summary>Asks repeatedly, because a server spares the connections that have had no request yet.</summary>
    private async Task SendAwayAsync(HttpClient http, Backend backend, CancellationToken over)
    {
        try
        {
            for (; ; await Task.Delay(AskEvery, time, over))
            {
                if (backend.Connections == 0)
                    continue;
                using var response = await http.PostAsync(new Uri($"https://{backend}/goaway"), content: null, over);
                response.EnsureSuccessStatusCode();
            }
        }
        catch (HttpRequestException refused)
        {
            log.LogWarning("Server {Backend} does not send its clients away: {Reason}", backend, refused.Message);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested) { }
    }
}
