using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Client.Informers;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.GarbageCollection;

/// <summary>Watches the metadata of everything that can be deleted, custom resources included, and updates the graph.</summary>
internal sealed class ResourceMonitors(ApiClient client, Graph graph, TimeProvider time, ILogger logger)
{
    /// <summary>High-volume resources that have no owners or dependents.</summary>
    private static readonly HashSet<GroupResource> Ignored = [new("", "events"), new("events.k8s.io", "events")];

    private readonly ConcurrentDictionary<GroupVersionResource, Monitor> _monitors = [];
    private readonly Dictionary<GroupResource, ListScope> _shared = [];
    private volatile Dictionary<GroupKind, DiscoveredResource> _kinds = [];

    /// <summary>The resource that serves a kind; null if none does, according to the last discovery.</summary>
    public DiscoveredResource? ResourceOf(GroupKind kind) => _kinds.GetValueOrDefault(kind);

    /// <summary>Takes a kind from the informer that other controllers have anyway; before that starts.</summary>
    /// <param name="ns">The one namespace that it has, if not all.</param>
    public void Share<T>(SharedInformerFactory informers, string? ns = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var resource = client.Resources<T>().Resource;
        Feed(informers.For<T>(_shared[resource.GroupResource] = new(ns)), resource, typeof(T).GetKubernetesTypeMetadata().Kind);
    }

    /// <summary>
    /// Starts and stops watches so that they are those of <paramref name="discovered"/>. Kinds of groups that did not answer stay.
    /// </summary>
    public async Task FollowAsync(Discovered discovered, CancellationToken cancel)
    {
        var unavailable = _kinds.Values.Where(r => discovered.Failures.ContainsKey(r.Resource.GroupVersion.ToString()));
        _kinds = discovered
            .Resources.Concat(unavailable)
            .GroupBy(r => new GroupKind(r.Resource.Group, r.Kind))
            .ToDictionary(g => g.Key, g => g.First());
        var wanted = discovered
            .Resources.Where(r => r.Can("delete", "list", "watch") && !Ignored.Contains(r.Resource.GroupResource))
            .Where(r => _shared.GetValueOrDefault(r.Resource.GroupResource) != ListScope.All)
            .ToDictionary(r => r.Resource);
        foreach (var (resource, monitor) in _monitors)
        {
            if (wanted.ContainsKey(resource) || discovered.Failures.ContainsKey(resource.GroupVersion.ToString()))
                continue;
            _monitors.TryRemove(resource, out _);
            await monitor.StopAsync();
            logger.LogInformation("Garbage collector no longer watches {Resource}", resource);
        }
        foreach (var resource in wanted.Values)
        {
            if (!_monitors.ContainsKey(resource.Resource))
                _monitors[resource.Resource] = Start(resource, cancel);
        }
    }

    /// <summary>
    /// Completes when every watch has its first list, or after <paramref name="timeout"/>: one that fails must not hold up the others.
    /// </summary>
    public async Task WaitForSyncAsync(TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            await Task.WhenAll(_monitors.Values.Select(m => m.Informer.WaitForSyncAsync(both.Token)));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            logger.LogWarning(
                "Garbage collector starts without {Resources}: they do not answer",
                string.Join(", ", _monitors.Where(m => !m.Value.Informer.HasSynced).Select(m => m.Key))
            );
        }
    }

    public Task StopAsync() => Task.WhenAll(_monitors.Values.Select(m => m.StopAsync()));

    private Monitor Start(DiscoveredResource resource, CancellationToken cancel)
    {
        var rest = _shared.TryGetValue(resource.Resource.GroupResource, out var shared)
            ? new(FieldSelector: $"metadata.namespace!={shared.Namespace}")
            : ListScope.All;
        var informer = new Informer<PartialObjectMetadata>(client.MetadataOf(resource.Resource), rest, time, logger)
        {
            Transform = WhatTheGraphReads,
        };
        Feed(informer, resource.Resource, resource.Kind);
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        return new(informer, stop, Task.Run(() => informer.RunAsync(stop.Token), CancellationToken.None));
    }

    private void Feed<T>(Informer<T> informer, GroupVersionResource resource, string kind)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var apiVersion = resource.GroupVersion.ToString();
        informer.AddMetadataHandler(
            seen => graph.Observe(new(apiVersion, kind, seen.NamespaceProperty ?? "", seen.Name, seen.Uid), seen),
            gone => graph.Forget(gone.Uid)
        );
    }

    /// <summary>Annotations are often the largest part: <c>kubectl apply</c> keeps a copy of the whole object there.</summary>
    private static PartialObjectMetadata WhatTheGraphReads(PartialObjectMetadata item) =>
        new() { Metadata = item.Metadata with { Annotations = null, Labels = null, GenerateName = null } };

    private sealed record Monitor(Informer<PartialObjectMetadata> Informer, CancellationTokenSource Stop, Task Run)
    {
        public async Task StopAsync()
        {
            await Stop.CancelAsync();
            await Run;
            Stop.Dispose();
        }
    }
}
