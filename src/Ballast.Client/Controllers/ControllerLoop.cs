using Ballast.Client.Queues;
using Ballast.ComponentBase.Sharing;
using k8s.Autorest;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Controllers;

/// <summary>
/// The loop that all controllers share: workers take keys from a queue and reconcile their objects. No two workers process a key at the
/// same time. A failed sync is requeued with rate limiting.
/// </summary>
/// <param name="name">The controller's name, as logs and metrics show it.</param>
/// <param name="sync">
/// Must be idempotent and safe to run at any time. Reads fresh state on each call and returns early on cancellation.
/// </param>
/// <param name="time">The clock for delays.</param>
/// <param name="logger">Logs failed syncs.</param>
/// <param name="share">Groups keys for fair queuing; null disables it.</param>
public sealed class ControllerLoop<TKey>(
    string name,
    Func<TKey, CancellationToken, Task> sync,
    TimeProvider time,
    ILogger logger,
    FairShare<TKey>? share = null
) : IDisposable
    where TKey : notnull
{
    public RateLimitingQueue<TKey> Queue { get; } = new(name, time, share);

    /// <summary>Runs until cancelled. No sync is still running when it returns.</summary>
    public async Task RunAsync(int workers, CancellationToken cancel)
    {
        logger.LogInformation("Starting controller {Controller} with {Workers} workers", name, workers);
        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => Task.Run(() => WorkAsync(cancel), CancellationToken.None)));
        Queue.ShutDown();
        logger.LogInformation("Stopped controller {Controller}", name);
    }

    public void Dispose() => Queue.Dispose();

    private async Task WorkAsync(CancellationToken cancel)
    {
        try
        {
            while (await Queue.GetAsync(cancel) is (true, var key))
            {
                try
                {
                    await sync(key, cancel);
                    Queue.Forget(key);
                }
                catch (RetryAfterException later)
                {
                    Queue.AddAfter(key, later.Delay);
                }
                catch (Exception e) when (!cancel.IsCancellationRequested)
                {
                    // A conflict only means that the cache lags briefly, which operators do not need to see.
                    if (e is HttpOperationException { Response.StatusCode: System.Net.HttpStatusCode.Conflict })
                        logger.LogDebug("{Controller}: {Key} was modified concurrently, retrying: {Message}", name, key, e.ApiMessage);
                    else if (e.IsApiFailure || e is OperationCanceledException)
                        logger.LogWarning("{Controller}: {Key} failed, trying again: {Message}", name, key, e.ApiMessage);
                    else
                        logger.LogError(e, "{Controller}: {Key} failed, trying again", name, key);
                    Queue.AddRateLimited(key);
                }
                finally
                {
                    Queue.Done(key);
                }
            }
        }
        catch (Exception e) when (cancel.IsCancellationRequested)
        {
            if (e is not OperationCanceledException)
                logger.LogInformation("{Controller}: the last sync failed while stopping: {Message}", name, e.ApiMessage);
        }
    }
}
