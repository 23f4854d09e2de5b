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

    private readonly ResourceDiscovery _discovery = new(context.Client);
    private readonly ILogger _logger = context.Logs.CreateLogger<ObjectCounts>();
    private readonly Lock _lock = new(); // guards both collections
    private readonly Dictionary<GroupResource, Task<Informer<PartialObjectMetadata>?>> _informers = [];
    private readonly List<Task> _running = [];

    /// <summary>Null if the API does not serve the resource.</summary>
    public async Task<int?> CountAsync(GroupResource resource, string ns, CancellationToken cancel)
    {
        if (await InformerAsync(resource, cancel) is not { } informer)
            return null;
        await informer.WaitForSyncAsync(cancel).WaitAsync(Timeout, context.Time, cancel);
        return informer.Store.InNamespace(ns).Count;
    }

    /// <summary>Ends with the last watch. They run as long as the controller does.</summary>
    public Task WaitForEndAsync()
    {
        lock (_lock)
            return Task.WhenAll(_running);
    }

    /// <summary>Started on first use; null if the API does not serve the resource.</summary>
    public Task<Informer<PartialObjectMetadata>?> InformerAsync(GroupResource resource, CancellationToken cancel)
    {
        lock (_lock)
        {
            // What was not served, or could not be asked for, may be by now.
            if (
                _informers.GetValueOrDefault(resource) is { } known
                && (!known.IsCompleted || (known.IsCompletedSuccessfully && known.Result is not null))
            )
                return known;
            return _informers[resource] = Task.Run(() => StartAsync(resource, cancel), cancel);
        }
    }

    private async Task<Informer<PartialObjectMetadata>?> StartAsync(GroupResource resource, CancellationToken cancel)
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
        lock (_lock)
            _running.Add(Task.Run(() => informer.RunAsync(cancel), CancellationToken.None));
        return informer;

        void Changed(PartialObjectMetadata item) => changed(item.Metadata.NamespaceProperty);
    }
}
