using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Client.Informers;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.ResourceQuotas;

/// <summary>How many objects of any kind a namespace has. Watches the metadata of the kinds that some quota names, and no others.</summary>
/// <param name="changed">Called with the namespace in which an object was created or deleted.</param>
internal sealed class ObjectCounts(ControllerContext context, Action<string> changed)
{
    /// <summary>A resource that does not answer must not hold up the other quotas.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ResourceDiscovery _discovery = context.Discovery;
    private readonly ILogger _logger = context.Logs.CreateLogger<ObjectCounts>();
    private readonly Lock _lock = new(); // guards both collections
    private readonly Dictionary<GroupResource, Task<Watched?>> _informers = [];
    private readonly List<Task> _running = [];

    /// <summary>Null if the API does not serve the resource.</summary>
    public async Task<int?> CountAsync(GroupResource resource, string ns, CancellationToken cancel)
    {
        if (await InformerAsync(resource, cancel) is not { } informer)
            return null;
        await informer.WaitForSyncAsync(cancel).WaitAsync(Timeout, context.Time, cancel);
        return informer.Store.InNamespace(ns).Count;
    }

    /// <summary>Ends the watches of all other resources.</summary>
    public void KeepOnly(Func<GroupResource, bool> isCounted)
    {
        lock (_lock)
        {
            foreach (var (resource, started) in _informers.Where(known => known.Value.IsCompleted && !isCounted(known.Key)).ToList())
            {
                _informers.Remove(resource);
                if (started is { IsCompletedSuccessfully: true, Result: { } watched })
                    _running.Add(watched.Stop.CancelAsync());
            }
        }
    }

    /// <summary>Ends with the last watch.</summary>
    public Task WaitForEndAsync()
    {
        lock (_lock)
            return Task.WhenAll(_running);
    }

    /// <summary>Started on first use, and again when its version is gone; null if the API does not serve the resource.</summary>
    public async Task<Informer<PartialObjectMetadata>?> InformerAsync(GroupResource resource, CancellationToken cancel)
    {
        var watched = await WatchAsync(resource, cancel);
        if (watched is not { Informer.IsInterrupted: true } || await IsServedAsync(watched.Resource, cancel))
            return watched?.Informer;
        await watched.Stop.CancelAsync();
        return (await WatchAsync(resource, cancel))?.Informer;
    }

    private async Task<bool> IsServedAsync(GroupVersionResource resource, CancellationToken cancel) =>
        (await _discovery.ResourcesOfAsync(resource.GroupVersion, cancel)).Any(served => served.Resource == resource);

    private Task<Watched?> WatchAsync(GroupResource resource, CancellationToken cancel)
    {
        lock (_lock)
        {
            // What was not served, or could not be asked for, may be by now.
            if (
                _informers.GetValueOrDefault(resource) is { } known
                && (!known.IsCompleted || (known.IsCompletedSuccessfully && known.Result is { Stop.IsCancellationRequested: false }))
            )
                return known;
            return _informers[resource] = Task.Run(() => StartAsync(resource, cancel), cancel);
        }
    }

    private async Task<Watched?> StartAsync(GroupResource resource, CancellationToken cancel)
    {
        var served = (await _discovery.DiscoverAsync(cancel)).Resources.FirstOrDefault(r => r.Resource.GroupResource == resource);
        if (served is null || !served.IsNamespaced || !served.Can("list", "watch"))
            return null;
        var informer = new Informer<PartialObjectMetadata>(
            context.Client.MetadataOf(served.Resource),
            ListScope.All,
            context.Time,
            _logger
        );
        informer.AddHandler(Changed, deleted: Changed);
        var watched = new Watched(served.Resource, informer, new());
        lock (_lock)
        {
            _running.RemoveAll(task => task.IsCompletedSuccessfully);
            _running.Add(Task.Run(RunAsync, CancellationToken.None));
        }
        return watched;

        async Task RunAsync()
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, watched.Stop.Token);
            await informer.RunAsync(either.Token);
        }

        void Changed(PartialObjectMetadata item) => changed(item.Metadata.NamespaceProperty);
    }

    private sealed record Watched(GroupVersionResource Resource, Informer<PartialObjectMetadata> Informer, CancellationTokenSource Stop);
}
