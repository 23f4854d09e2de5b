using Ballast.Drills.Recordings;

namespace Ballast.Drills.Workloads;

/// <summary>Background loops that outlast outages and end together. Disposing rethrows what was no outage.</summary>
internal sealed class Loops(Recording seen, TimeProvider time) : IAsyncDisposable
{
    // A client may have several connections, and learns of each one's end only by using it.
    private const int MostRetries = 3;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private readonly List<(string Client, Traffic Kind)> _clients = [];

    /// <summary>Repeats a step, with a pause of about this many seconds. The jitter keeps clients out of step.</summary>
    public void Repeat(double pause, Func<CancellationToken, Task> step) =>
        _running.Add(
            Task.Run(async () =>
            {
                while (!_stop.IsCancellationRequested)
                {
                    await Outage.OfAsync(step, Timeout.InfiniteTimeSpan, time, _stop.Token);
                    var jittered = TimeSpan.FromSeconds(pause * (0.5 + Random.Shared.NextDouble()));
                    await Task.Delay(jittered, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            })
        );

    /// <summary>Repeats a request, and records each attempt.</summary>
    public void Request(string client, Traffic kind, double pause, Func<CancellationToken, Task> request)
    {
        _clients.Add((client, kind));
        Repeat(pause, async stop =>
        {
            // A client with work to do does not sit out its usual pause after a failure, and that pause would count as a stall.
            for (var retries = 0; await AttemptAsync(stop) is { IsApi: true, Failure: not null } && retries < MostRetries; retries++)
                await Task.Delay(RetryPause, time, stop);
        });

        async Task<Attempt> AttemptAsync(CancellationToken stop)
        {
            var start = seen.Now;
            var failure = await Outage.OfAsync(request, RequestTimeout, time, stop);
            var attempt = new Attempt(client, kind, start, seen.Now, failure);
            if (!stop.IsCancellationRequested)
                seen.Attempts.Enqueue(attempt);
            return attempt;
        }
    }

    /// <summary>Names a client that has not been served since a moment; null if all have.</summary>
    public string? UnservedSince(double moment) =>
        _clients
            .Except(seen.Attempts.Where(a => a.Failure is null && a.Start >= moment).Select(a => (a.Client, a.Kind)))
            .Select(c =>
                $"{c.Client} is not served: {seen.Attempts.LastOrDefault(a => (a.Client, a.Kind) == c)?.Failure ?? "no answer yet"}"
            )
            .FirstOrDefault();

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running);
    }

    public async ValueTask DisposeAsync()
    {
        using (_stop)
            await StopAsync();
    }
}
