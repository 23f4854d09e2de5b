using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.ComponentBase.Sharing;
using Ballast.ComponentBase.Supervision;
using Ballast.ControllerManager.Discovery;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ControllerManager.GarbageCollection;

/// <summary>
/// Deletes objects whose owners are all gone, and carries out the propagation policies of deletions. The graph only says where to look;
/// every decision is made on the object and its owners as the server has them at that moment, and holds for that uid alone.
/// </summary>
public sealed class GarbageCollector : IController
{
    private static readonly TimeSpan DiscoveryPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(30);

    private readonly Counter _discoveryErrors;
    private readonly ControllerContext _context;
    private readonly ILogger _logger;
    private readonly Graph _graph;
    private readonly ResourceMonitors _monitors;
    private readonly DiscoveryChanges _discovery;
    private readonly LiveObjects _live;
    private readonly ControllerLoop<Node> _deletions;
    private readonly ControllerLoop<Node> _orphans;

    public GarbageCollector(ControllerContext context)
    {
        _context = context;
        _discoveryErrors = context.Metrics.Counter(
            "garbagecollector_controller_resources_sync_error_total",
            "Number of times that discovery failed."
        );
        _logger = context.Logs.CreateLogger<GarbageCollector>();
        // A tenant can generate unlimited work in one namespace. That must not starve the others.
        var share = new FairShare<Node>(node => node.Identity.Namespace, Math.Max(1, context.Options.ConcurrentGarbageCollectorSyncs / 2));
        _deletions = context.Loop("garbage_collector_attempt_to_delete", AttemptToDeleteAsync, share);
        _orphans = context.Loop("garbage_collector_attempt_to_orphan", AttemptToOrphanAsync, share);
        _graph = new Graph(_deletions.Queue.Add, _orphans.Queue.Add);
        _monitors = new ResourceMonitors(context.Client, _graph, context.Time, _logger);
        // The kinds that change most often.
        _monitors.Share<V1Pod>(context.Informers);
        _monitors.Share<V1Lease>(context.Informers, "kube-node-lease");
        _live = new LiveObjects(context.Client, _monitors);
        _discovery = new(context.Client, context.Time);
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await DiscoverAsync(cancel);
            await _monitors.WaitForSyncAsync(SyncTimeout, cancel);
            var workers = _context.Options.ConcurrentGarbageCollectorSyncs;
            await Supervisor.RunAsync(
                [
                    ("garbage collector's discovery", KeepDiscoveringAsync),
                    ("garbage collector's deletions", token => _deletions.RunAsync(workers, token)),
                    ("garbage collector's orphans", token => _orphans.RunAsync(workers, token)),
                ],
                _logger,
                cancel
            );
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
        finally
        {
            await _monitors.StopAsync();
        }
    }

    private async Task KeepDiscoveringAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(DiscoveryPeriod, _context.Time);
        while (await timer.WaitForNextTickAsync(cancel))
            await DiscoverAsync(cancel);
    }

    private async Task DiscoverAsync(CancellationToken cancel)
    {
        try
        {
            if (await _discovery.DiscoverAsync(cancel) is { } changed)
                await _monitors.FollowAsync(changed, cancel);
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            _discoveryErrors.Inc();
            _logger.LogWarning("Garbage collector could not discover resources, continuing with known ones: {Message}", e.ApiMessage);
        }
    }

    private async Task AttemptToDeleteAsync(Node node, CancellationToken cancel)
    {
        if (node.IsBeingDeleted && !node.IsDeletingDependents)
            return; // under way, and nothing waits for us
        if (!node.IsVirtual && !node.IsDeletingDependents && node.Owners.Count == 0)
            return;
        if (_live.PlaceOf(node.Identity) is not { Items: var items } place)
        {
            WaitForKind(node);
            return;
        }
        var latest = await place.FindAsync(cancel);
        if (latest is null || latest.Metadata.Uid != node.Identity.Uid)
        {
            _graph.Missing(node);
            return;
        }
        if (node.IsDeletingDependents)
            await FinishForegroundAsync(node, items, latest.Metadata, cancel);
        else if (latest.Metadata.OwnerReferences is { Count: > 0 } owners)
            await JudgeAsync(node, items, latest.Metadata, owners, cancel);
    }

    /// <summary>An object that is deleted in the foreground goes when no dependent blocks it any more.</summary>
    private async Task FinishForegroundAsync(
        Node node,
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta latest,
        CancellationToken cancel
    )
    {
        var blocking = _graph.BlockingDependentsOf(node);
        if (blocking.Count == 0)
        {
            await RemoveFinalizerAsync(items, latest, PropagationFinalizers.Foreground, cancel);
            return;
        }
        foreach (var dependent in blocking)
        {
            if (!dependent.IsDeletingDependents)
                _deletions.Queue.Add(dependent);
        }
    }

    /// <summary>Decides whether the object should still exist.</summary>
    private async Task JudgeAsync(
        Node node,
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta latest,
        IList<V1OwnerReference> owners,
        CancellationToken cancel
    )
    {
        if (owners.FirstOrDefault(o => IsOutOfReach(o, node.Identity.Namespace)) is { } invalid)
        {
            WarnOf(invalid, node.Identity);
            if (node.Identity.Namespace.Length == 0)
                return; // the reference does not say where to look, so the owner can never be known to be gone
        }
        if (await ClassifyAsync(node, owners, cancel) is not var (solid, waiting, dangling))
        {
            WaitForKind(node);
            return;
        }
        if (solid.Count > 0)
        {
            if (waiting.Count + dangling.Count > 0)
                await SetOwnersAsync(items, latest, solid, cancel);
            _graph.Relink(node, solid);
            return;
        }
        if (waiting.Count > 0 && _graph.DependentsOf(node) is { Count: > 0 } dependents)
        {
            // A cycle of objects that all wait for each other: this one stops blocking.
            if (dependents.Any(d => d.IsDeletingDependents))
                await SetOwnersAsync(items, latest, [.. owners.Select(o => o with { BlockOwnerDeletion = false })], cancel);
            await DeleteAsync(items, latest, PropagationPolicy.Foreground, cancel);
            return;
        }
        await DeleteAsync(items, latest, PropagationFinalizers.PolicyOf(latest), cancel);
    }

    /// <returns>Null if an owner's kind is not served: it may be again, and nothing is deleted on a guess.</returns>
    private async Task<(List<V1OwnerReference> Solid, List<V1OwnerReference> Waiting, List<V1OwnerReference> Dangling)?> ClassifyAsync(
        Node node,
        IList<V1OwnerReference> owners,
        CancellationToken cancel
    )
    {
        var ns = node.Identity.Namespace;
        var asked = owners.Select(o => IdentityOf(o, ns)).Where(o => !node.DeletedOwners.Contains(o.Uid) || _live.PlaceOf(o) is not null);
        if (await _live.FindAsync(asked, cancel) is not { } found)
            return null;
        var solid = new List<V1OwnerReference>();
        var waiting = new List<V1OwnerReference>();
        var dangling = new List<V1OwnerReference>();
        foreach (var reference in owners)
        {
            if (!found.TryGetValue(IdentityOf(reference, ns), out var owner))
                dangling.Add(reference);
            else if (owner.DeletionTimestamp is not null && owner.Has(PropagationFinalizers.Foreground))
                waiting.Add(reference);
            else
                solid.Add(reference);
        }
        return (solid, waiting, dangling);
    }

    /// <summary>A namespaced owner must be in the namespace of its dependent.</summary>
    private bool IsOutOfReach(V1OwnerReference owner, string ns) =>
        ns.Length == 0
            ? _monitors.ResourceOf(IdentityOf(owner, ns).GroupKind)?.IsNamespaced == true
            : _graph.NamespaceOf(owner.Uid) is { Length: > 0 } home && home != ns;

    private void WarnOf(V1OwnerReference owner, Identity dependent) =>
        _context.Events.Event(
            new V1ObjectReference
            {
                ApiVersion = dependent.ApiVersion,
                Kind = dependent.Kind,
                NamespaceProperty = dependent.Namespace,
                Name = dependent.Name,
                Uid = dependent.Uid,
            },
            EventType.Warning,
            "OwnerRefInvalidNamespace",
            $"ownerRef [{owner.ApiVersion}/{owner.Kind}, namespace: {dependent.Namespace}, name: {owner.Name}, uid: {owner.Uid}] "
                + $"does not exist in namespace \"{dependent.Namespace}\""
        );

    private static Identity IdentityOf(V1OwnerReference owner, string ns) => new(owner.ApiVersion, owner.Kind, ns, owner.Name, owner.Uid);

    /// <summary>A new kind is known after the next discovery.</summary>
    private void WaitForKind(Node node) => _deletions.Queue.AddAfter(node, DiscoveryPeriod);

    private async Task AttemptToOrphanAsync(Node node, CancellationToken cancel)
    {
        foreach (var dependent in _graph.DependentsOf(node))
        {
            if (
                _live.PlaceOf(dependent.Identity) is not { Items: var resource } place
                || await place.FindAsync(cancel) is not { } latest
                || latest.Metadata.Uid != dependent.Identity.Uid
            )
                continue;
            var others = (latest.Metadata.OwnerReferences ?? []).Where(o => o.Uid != node.Identity.Uid).ToList();
            if (others.Count < (latest.Metadata.OwnerReferences?.Count ?? 0))
                await SetOwnersAsync(resource, latest.Metadata, others, cancel);
        }
        if (
            _live.PlaceOf(node.Identity) is { Items: var items } home
            && await home.FindAsync(cancel) is { } self
            && self.Metadata.Uid == node.Identity.Uid
        )
            await RemoveFinalizerAsync(items, self.Metadata, PropagationFinalizers.Orphan, cancel);
    }

    /// <summary>
    /// Refused if the object changed since it was judged, as it may have been freed from its owners: it is then requeued.
    /// </summary>
    private async Task DeleteAsync(
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta metadata,
        string policy,
        CancellationToken cancel
    )
    {
        _logger.LogInformation(
            "Deleting item {Resource} {Namespace}/{Name}, propagation policy {Policy}",
            items.Resource.Resource,
            metadata.NamespaceProperty,
            metadata.Name,
            policy
        );
        try
        {
            await items.DeleteAsync(
                metadata.NamespaceProperty,
                metadata.Name,
                new()
                {
                    Preconditions = new() { Uid = metadata.Uid, ResourceVersion = metadata.ResourceVersion },
                    PropagationPolicy = policy,
                },
                cancel
            );
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            // Someone else got there first.
        }
    }

    /// <summary>Refused if the object changed since it was read: it is then requeued.</summary>
    private static Task SetOwnersAsync(
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta latest,
        IReadOnlyList<V1OwnerReference> owners,
        CancellationToken cancel
    ) =>
        PatchAsync(
            items,
            latest,
            new V1ObjectMeta
            {
                Uid = latest.Uid,
                ResourceVersion = latest.ResourceVersion,
                OwnerReferences = [.. owners],
            },
            cancel
        );

    private static Task RemoveFinalizerAsync(
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta latest,
        string finalizer,
        CancellationToken cancel
    ) =>
        !latest.Has(finalizer)
            ? Task.CompletedTask
            : PatchAsync(
                items,
                latest,
                new V1ObjectMeta
                {
                    Uid = latest.Uid,
                    ResourceVersion = latest.ResourceVersion,
                    Finalizers = [.. latest.Finalizers.Where(f => f != finalizer)],
                },
                cancel
            );

    private static async Task PatchAsync(
        ResourceClient<PartialObjectMetadata> items,
        V1ObjectMeta latest,
        V1ObjectMeta patch,
        CancellationToken cancel
    )
    {
        try
        {
            await items.MergePatchAsync(latest.NamespaceProperty, latest.Name, patch.AsPatch(), cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            // Gone meanwhile: nothing is left to change.
        }
    }
}
