using k8s;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.Informers;

/// <summary>Lists once, then watches. A closed watch resumes from the last version seen, or relists if it cannot.</summary>
internal sealed class Reflector<T>(ResourceClient<T> client, ListScope scope, TimeProvider time, Random random, ILogger logger)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private static readonly TimeSpan ShortestWatch = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan TooShort = TimeSpan.FromSeconds(1);

    // Start with a short delay: behind a load balancer, another server is available as soon as one dies.
    private readonly Backoff _backoff = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2), random);

    /// <summary>Continues until cancelled.</summary>
    /// <param name="replace">Receives each complete list.</param>
    /// <param name="apply">Receives each later change.</param>
    /// <param name="cancel">Stops it without throwing.</param>
    public async Task RunAsync(Action<ResourceList<Received<T>>> replace, Action<WatchEvent<Received<T>>> apply, CancellationToken cancel)
    {
        try
        {
            await ListAndWatchAsync(replace, apply, cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
    }

    private async Task ListAndWatchAsync(
        Action<ResourceList<Received<T>>> replace,
        Action<WatchEvent<Received<T>>> apply,
        CancellationToken cancel
    )
    {
        string? version = null; // null: list first
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                if (version is null)
                {
                    var list = await client.ListEachAsync(scope, cancel);
                    replace(list);
                    version = list.Metadata.ResourceVersion;
                }
                var started = time.GetTimestamp();
                // Watches of many informers should not all end in the same second.
                var timeout = ShortestWatch * (1 + random.NextDouble());
                await foreach (var change in client.WatchEachAsync(scope, version, timeout, cancel))
                {
                    if (change.Type != WatchEventType.Bookmark)
                        apply(change);
                    version = change.Object.Metadata.ResourceVersion;
                    _backoff.Reset();
                }
                if (time.GetElapsedTime(started) < TooShort)
                    await Task.Delay(_backoff.Next(), time, cancel);
                else
                    _backoff.Reset();
            }
            catch (WatchExpiredException e)
            {
                logger.LogInformation("Watch of {Resource} cannot resume ({Message}): relisting", client.Resource, e.Message);
                version = null;
                await Task.Delay(_backoff.Next(), time, cancel);
            }
            catch (Exception e)
                when (!cancel.IsCancellationRequested
                    && e
                        is HttpOperationException
                            or HttpRequestException
                            or IOException
                            or OperationCanceledException
                            or WatchFailedException
                            or System.Text.Json.JsonException
                )
            {
                // A JSON error is a line cut short by a dying server; the version reached so far is good.
                logger.LogInformation("List or watch of {Resource} was interrupted, retrying: {Message}", client.Resource, e.ApiMessage);
                await Task.Delay(_backoff.Next(), time, cancel);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                // Our own bug. Readers of the store would not notice that it had stopped updating.
                logger.LogError(e, "List or watch of {Resource} failed, listing again", client.Resource);
                version = null;
                await Task.Delay(_backoff.Next(), time, cancel);
            }
        }
    }
}
