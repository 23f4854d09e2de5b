using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authorization;

/// <summary>Something kept in sync with the objects of one resource. Calls come one at a time.</summary>
internal interface IFeedConsumer
{
    /// <summary>Replaces the full set of objects: initially, and again whenever the watch had to start over.</summary>
    void Replace(IReadOnlyList<StoredObject> objects);

    void Set(StoredObject changed);

    void Remove(StoredObject gone);
}

/// <summary>Watches one resource for as long as the server runs and hands every change to a consumer.</summary>
internal sealed class ObjectFeed(Func<IObjectStore> store, GroupResource resource, IFeedConsumer consumer, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ObjectFeed(IResourceCatalog catalog, GroupResource resource, IFeedConsumer consumer, TimeProvider time, ILogger log)
        : this(
            () => catalog.Find(resource)?.Objects ?? throw new InvalidOperationException($"{resource} is needed here and not served"),
            resource,
            consumer,
            time,
            log
        ) { }

    /// <summary>Completes once the consumer has received the initial list.</summary>
    public Task Synced => _synced.Task;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(cancel);
                await Task.Delay(RestartDelay, time, cancel);
            }
            catch (StorageException lost)
            {
                log.LogWarning("Watch of {Resource} ended, restarting: {Error}", resource, lost.Message);
                await Task.Delay(RestartDelay, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        List<StoredObject>? initial = [];
        var query = new WatchQuery("", SinceVersion: null) { SendInitialEventsEnd = true, Follower = this };
        await foreach (var change in store().WatchAsync(query, cancel))
        {
            if (change.InitialEventsEnd && initial is not null)
            {
                consumer.Replace(initial);
                initial = null;
                _ = _synced.TrySetResult();
            }
            if (change.Object is not { } changed)
                continue;
            if (initial is not null)
                initial.Add(changed);
            else if (change.Type == WatchEventType.Deleted)
                consumer.Remove(changed);
            else
                consumer.Set(changed);
        }
    }
}
