using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.Services;
using k8s.Autorest;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.EndpointSlices;

/// <summary>Maintains EndpointSlices for every Service with a selector.</summary>
public sealed class EndpointSliceController : IController
{
    private const string ServiceNameLabel = "kubernetes.io/service-name";
    private const string ManagedByLabel = "endpointslice.kubernetes.io/managed-by";
    private const string ManagedBy = "endpointslice-controller.k8s.io";
    private static readonly TimeSpan Batch = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CacheWait = TimeSpan.FromMilliseconds(20);

    private readonly SliceMetrics _metrics;
    private readonly Counter _syncs;
    private readonly Histogram _changed;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1EndpointSlice> _client;
    private readonly Informer<V1Service> _services;
    private readonly Informer<V1Pod> _pods;
    private readonly Informer<V1Node> _nodes;
    private readonly IIndex<V1EndpointSlice> _slicesByService;
    private readonly IIndex<V1Service> _apportioned;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly ControllerLoop<ObjectKey> _loop;

    private readonly UnseenWrites _unseen;
    private readonly ServiceHints _hints;
    private readonly TriggerTimes _triggers = new();

    public EndpointSliceController(ControllerContext context)
    {
        _context = context;
        _client = context.Client.Resources<V1EndpointSlice>();
        _services = context.Informers.For<V1Service>();
        _pods = context.Informers.For<V1Pod>();
        _nodes = context.Informers.For<V1Node>();
        _podsByNode = _pods.ByNode;
        _hints = new ServiceHints(_nodes.Store, context.Events);
        _apportioned = _services.Store.AddIndex("topologyMode", s => TopologyHints.IsAuto(s) ? ["auto"] : []);
        var slices = context.Informers.For<V1EndpointSlice>();
        _unseen = new UnseenWrites(slices.Store, context.Time);
        _slicesByService = slices.Store.AddIndex(ServiceNameLabel, s => ServiceOf(s) is { } key ? [key.ToString()] : []);
        _loop = context.Loop<ObjectKey>("endpoint_slice", SyncAsync);
        _services.AddHandler(s => _loop.Queue.Add(ObjectKey.Of(s)));
        ServiceSelection.OnChange(_pods, Enqueue);
        slices.AddHandler(Seen, Changed, Gone);
        _nodes.AddHandler(added => OnNode(null, added), OnNode, _ => WakeApportioned());
        _metrics = new(
            context.Metrics,
            "endpoint_slice_controller",
            () => slices.Store.List().Where(s => ServiceOf(s) is not null),
            context.Options.MaxEndpointsPerSlice
        );
        _syncs = context.Metrics.Counter("endpoint_slice_controller_syncs", "Number of syncs.", "result");
        _changed = context.Metrics.Histogram(
            "endpoint_slice_controller_endpointslices_changed_per_sync",
            "Number of EndpointSlices that a sync wrote.",
            [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
            "topology",
            "traffic_distribution"
        );
        context.Metrics.Gauge(
            "endpoint_slice_controller_services_count_by_traffic_distribution",
            "Number of Services with a trafficDistribution.",
            ["traffic_distribution"],
            () => _services.Store.List().Select(DistributionOf).OfType<string>().Select(d => new Sample(1, d))
        );
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(_context.Options.ConcurrentServiceEndpointSyncs, cancel);

    private void Enqueue(V1Pod pod)
    {
        foreach (var service in ServiceSelection.Selecting(_services.Store, pod.Metadata.NamespaceProperty, pod.Metadata.Labels))
            _loop.Queue.AddAfter(service, Batch);
    }

    private void OnNode(V1Node? old, V1Node now)
    {
        if (old is null || old.GetLabel(TopologyHints.ZoneLabel) != now.GetLabel(TopologyHints.ZoneLabel))
        {
            foreach (var pod in _podsByNode[now.Metadata.Name])
                Enqueue(pod);
        }
        else if (old.IsReady == now.IsReady)
            return;
        WakeApportioned();
    }

    private void WakeApportioned()
    {
        foreach (var service in _apportioned["auto"])
            _loop.Queue.AddAfter(ObjectKey.Of(service), Batch);
    }

    private void Seen(V1EndpointSlice slice)
    {
        if (_unseen.Saw(slice))
            return;
        if (ServiceOf(slice) is { } service)
            _loop.Queue.Add(service); // somebody else's change, or our own that came late
    }

    private void Changed(V1EndpointSlice old, V1EndpointSlice now)
    {
        if (ServiceOf(old) is { } former && former != ServiceOf(now))
            _loop.Queue.Add(former);
        Seen(now);
    }

    private void Gone(V1EndpointSlice slice)
    {
        _unseen.Saw(slice);
        if (ServiceOf(slice) is { } service)
            _loop.Queue.Add(service);
    }

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_services.Store.Get(key) is not { } service)
        {
            _triggers.Forget(key);
            _hints.Forget(key);
            return; // its slices are its dependents: the garbage collector takes them
        }
        if (!service.SelectsPods)
            return;
        if (_unseen.AnyOf(key))
        {
            _syncs.WithLabels("stale").Inc();
            _loop.Queue.AddAfter(key, CacheWait);
            return;
        }
        // Read after that check: a slice that arrives in between would be missing here, and be recreated.
        var existing = _slicesByService[key.ToString()].Where(s => s.Metadata.DeletionTimestamp is null).ToList();
        var pods = ServiceSelection.SelectedBy(_pods.Store, service).ToList();
        var desired = DesiredEndpoints.Of(service, pods.Where(p => !HasLostItsNode(service, p)), _nodes.Store);
        _hints.Add(service, desired);
        var plan = SlicePlan.For(desired, existing, _context.Options.MaxEndpointsPerSlice, type => Empty(service, type), service);
        await _triggers.WithTriggerAsync(service, pods, trigger => WriteAsync(service, plan, trigger, cancel));
        _changed
            .WithLabels(TopologyHints.IsAuto(service) ? "Auto" : "Disabled", DistributionOf(service) ?? "")
            .Observe(plan.Create.Count + plan.Update.Count + plan.Delete.Count);
        _metrics.Synced(existing, desired.SelectMany(g => g.Endpoints.Values));
        _syncs.WithLabels("success").Inc();
    }

    private static string? DistributionOf(V1Service service) => TopologyHints.IsAuto(service) ? null : service.Spec.TrafficDistribution;

    /// <summary>The pods of a deleted Node stay in the API for a while, and still look ready.</summary>
    private bool HasLostItsNode(V1Service service, V1Pod pod)
    {
        var node = pod.Spec.NodeName;
        if (service.PublishesNotReady || pod.IsTerminal || string.IsNullOrEmpty(node) || _nodes.Store.Get("", node) is not null)
            return false;
        ReportFailure(service, $"skipping Pod {pod.Metadata.Name} for Service {ObjectKey.Of(service)}: Node {node} Not Found");
        return true;
    }

    private void ReportFailure(V1Service service, string problem) =>
        _context.Events.Event(
            service,
            EventType.Warning,
            "FailedToUpdateEndpointSlices",
            $"Error updating Endpoint Slices for Service {ObjectKey.Of(service)}: {problem}"
        );

    private async Task WriteAsync(V1Service service, SlicePlan plan, DateTime? trigger, CancellationToken cancel)
    {
        try
        {
            foreach (var slice in plan.Create)
            {
                var stamped = slice with { Metadata = TriggerTimes.Stamp(slice.Metadata, trigger) };
                _unseen.Wrote(
                    await _context.Creations.CreateAsync(service, SliceSlot.Of(slice), () => _client.CreateAsync(stamped, cancel))
                );
            }
            foreach (var slice in plan.Update)
                _unseen.Wrote(await _client.UpdateAsync(slice with { Metadata = TriggerTimes.Stamp(slice.Metadata, trigger) }, cancel));
            foreach (var slice in plan.Delete)
                await _client.TryDeleteAsync(slice.Metadata.NamespaceProperty, slice.Metadata.Name, slice.Metadata.Uid, cancel);
            _metrics.Wrote("create", plan.Create.Count);
            _metrics.Wrote("update", plan.Update.Count);
            _metrics.Wrote("delete", plan.Delete.Count);
        }
        catch (HttpOperationException e) when (e.IsNamespaceTerminating)
        {
            // The namespace is going away, and these with it.
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            _syncs.WithLabels("error").Inc();
            ReportFailure(service, e.ApiMessage);
            throw;
        }
    }

    private static V1EndpointSlice Empty(V1Service service, string addressType)
    {
        var labels = new Dictionary<string, string>(service.Metadata.Labels ?? new Dictionary<string, string>())
        {
            [ServiceNameLabel] = service.Metadata.Name,
            [ManagedByLabel] = ManagedBy,
        };
        labels.Remove(ServiceSelection.HeadlessLabel);
        if (service.IsHeadless)
            labels[ServiceSelection.HeadlessLabel] = "";
        return new()
        {
            Metadata = new()
            {
                GenerateName = service.Metadata.Name + "-",
                NamespaceProperty = service.Metadata.NamespaceProperty,
                Labels = labels,
                OwnerReferences = [service.NewControllerReference()],
            },
            AddressType = addressType,
            Endpoints = [],
        };
    }

    private static ObjectKey? ServiceOf(V1EndpointSlice slice) =>
        slice.GetLabel(ManagedByLabel) == ManagedBy && slice.GetLabel(ServiceNameLabel) is { } name
            ? new(slice.Metadata.NamespaceProperty, name)
            : null;
}
