using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Ballast.ControllerManager.Pods;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// Monitors nodes. A node without heartbeats becomes Unknown, and its pods not ready. Its taints keep new pods away, and evict existing
/// ones when their tolerations expire. The pods of <see cref="UnheardNodes"/> are left alone while they serve.
/// </summary>
public sealed class NodeLifecycleController : IController
{
    private readonly NodeMetrics _metrics;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Node> _client;
    private readonly ResourceClient<V1Pod> _podClient;
    private readonly Informer<V1Node> _nodes;
    private readonly Informer<V1Lease> _leases;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly NodeHealth _health;
    private readonly ZoneEvictions _zones;
    private readonly UnheardNodes? _unheard;

    /// <summary>Limits the writes that mark nodes Unknown and pods not ready. What does not fit waits for the next round.</summary>
    private readonly TokenBucket _marks;

    /// <summary>Unheard nodes have a limit of their own, or a host that is really off would wait behind thousands of them.</summary>
    private readonly TokenBucket _unheardMarks;

    private readonly TaintWriter _taints;
    private readonly ControllerLoop<string> _changed;
    private readonly HashSet<string> _known = [];
    private readonly ConcurrentDictionary<string, HashSet<string>> _marked = []; // pod uids, by node that says it is not ready
    private readonly ILogger _logger;

    public NodeLifecycleController(ControllerContext context)
    {
        _context = context;
        _client = context.Client.Resources<V1Node>();
        _podClient = context.Client.Resources<V1Pod>();
        _nodes = context.Informers.For<V1Node>();
        _leases = context.Informers.For<V1Lease>(new ListScope("kube-node-lease"));
        _podsByNode = context.Informers.For<V1Pod>().ByNode;
        _health = new NodeHealth(context.Time, context.Options.NodeMonitorGracePeriod);
        _zones = new ZoneEvictions(context.Options, context.Time);
        _unheard = context.Nodes is { } access
            ? new(access.Kubelets, _podsByNode, context.Options.NodeMonitorGracePeriod, context.Time)
            : null;
        _marks = new(perSecond: 20, burst: 100, context.Time);
        _unheardMarks = new(perSecond: 20, burst: 100, context.Time);
        _taints = new TaintWriter(_client);
        _metrics = new NodeMetrics(context.Metrics, _nodes.Store);
        _logger = context.Logs.CreateLogger<NodeLifecycleController>();
        _changed = context.Loop<string>("node_lifecycle_controller", TaintChangedAsync);
        _nodes.AddHandler(n => _changed.Queue.Add(n.Metadata.Name), (_, n) => _changed.Queue.Add(n.Metadata.Name));
    }

    /// <summary>Node updates are handled immediately; missing heartbeats are detected on a timer.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(
            [("node taints", token => _changed.RunAsync(workers: 2, token)), ("node monitor", MonitorAllAsync)],
            _logger,
            cancel
        );

    private async Task MonitorAllAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(_context.Options.NodeMonitorPeriod, _context.Time);
        try
        {
            do await MonitorAsync(cancel);
            while (await timer.WaitForNextTickAsync(cancel));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
    }

    private async Task MonitorAsync(CancellationToken cancel)
    {
        using var timed = _metrics.Rounds.NewTimer();
        var nodes = _nodes.Store.List();
        NoteComingAndGoing(nodes);
        _health.Listen();
        foreach (var node in nodes)
            _health.Observe(node, _leases.Store.Get("kube-node-lease", node.Metadata.Name));
        _unheard?.Observe(nodes, IsHeard, cancel);
        nodes = await Task.WhenAll(nodes.Select(n => TryAsync(n, JudgeAsync, cancel)));
        _zones.Observe(nodes, IsHeard); // before tainting: only all nodes together show who is cut off
        await Task.WhenAll(nodes.Select(n => TryAsync(n, ActAsync, cancel)));
    }

    private async Task<V1Node> TryAsync(V1Node node, Func<V1Node, CancellationToken, Task<V1Node>> step, CancellationToken cancel)
    {
        try
        {
            return await step(node, cancel);
        }
        catch (Exception e) when (e.IsApiFailure)
        {
            _logger.LogWarning(
                "Could not update node {Node}, trying again in {Period}: {Message}",
                node.Metadata.Name,
                _context.Options.NodeMonitorPeriod,
                e.ApiMessage
            );
            return node;
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            // One node's bad status must not stop the monitoring of the others.
            _logger.LogError(
                e,
                "Could not evaluate node {Node}, trying again in {Period}",
                node.Metadata.Name,
                _context.Options.NodeMonitorPeriod
            );
            return node;
        }
    }

    private async Task<V1Node> JudgeAsync(V1Node node, CancellationToken cancel)
    {
        using var timed = _metrics.Judgements.NewTimer();
        var hasReported = node.Condition("Ready") is not null;
        var grace = hasReported ? _health.GracePeriod : _context.Options.NodeStartupGracePeriod;
        var isUnheard = _unheard?.IsSpared(node) == true;
        if (_health.TimeSinceHeartbeat(node) <= grace)
            return node;

        var isMarkedAlready = node.IsBlamed || (node.IsUnheard && isUnheard);
        if (isMarkedAlready)
            return node;

        var limit = isUnheard ? _unheardMarks : _marks;
        if (!limit.TryTake())
            return node;
        if (await HasRenewedUnseenAsync(node, cancel))
            return node;
        return await MarkUnknownAsync(node, isUnheard, cancel);
    }

    /// <summary>A watch that has stalled must not cost a healthy node its pods, so the API has the last word.</summary>
    private async Task<bool> HasRenewedUnseenAsync(V1Node node, CancellationToken cancel)
    {
        if (!_context.Options.Gates.IsEnabled(FeatureGates.LeaseCircuitBreaker))
            return false;
        try
        {
            var lease = await _context.Client.Resources<V1Lease>().FindAsync("kube-node-lease", node.Metadata.Name, cancel);
            return _health.Confirm(node, lease);
        }
        catch (HttpOperationException e) when (e.IsForbidden)
        {
            return false; // the role has this rule only once an API server has been 1.37
        }
    }

    /// <remarks>Kubelets show a sign of life at least four times in the grace period.</remarks>
    private bool IsHeard(V1Node node) => _health.TimeSinceHeartbeat(node) < _context.Options.NodeMonitorGracePeriod * 0.4;

    private async Task<V1Node> ActAsync(V1Node node, CancellationToken cancel)
    {
        node = await TaintAsync(node, cancel);
        if (node.Condition("Ready")?.Status is "False")
        {
            // Only once: its kubelet is alive and corrects the pods that still serve. They must not leave their Services in every round.
            await MarkPodsNotReadyAsync(node, _marked.GetOrAdd(node.Metadata.Name, _ => []), cancel);
            return node;
        }
        _marked.TryRemove(node.Metadata.Name, out _);
        if (node.IsReady)
            return node;

        // If no node is heard, Services are better off with pods that may be running than with none. The exception is a node that was
        // found dead while the others answer.
        var isCertainlyLost = node.IsDeadOrFenced && _unheard?.AreAnswering == true;
        if (!node.IsUnheard && (!_zones.IsOnHold || isCertainlyLost))
            await MarkPodsNotReadyAsync(node, [], cancel);
        else if (_unheard is not null)
            await MarkPodsNotReadyAsync(node, [], cancel, only: _unheard.LostPodsOf(node));
        return node;
    }

    /// <summary>
    /// What the node itself says is enough for the taints that keep new pods away: a node that was uncordoned takes pods at once.
    /// Nor do the pods of a node that was given up on stay in their Services until the next round.
    /// </summary>
    private async Task TaintChangedAsync(string name, CancellationToken cancel)
    {
        if (_nodes.Store.Get("", name) is not { } node)
            return;
        await _taints.WriteAsync(node, n => Taints.WithNoSchedule(n, _context.Now), cancel);
        if (node.IsDeadOrFenced && !_zones.IsNoneReady)
            await MarkPodsNotReadyAsync(node, [], cancel);
    }

    private void NoteComingAndGoing(IReadOnlyList<V1Node> nodes)
    {
        // A new leader does not repeat its predecessor's Events: thousands of writes, just when a control plane has died.
        var longAgo = _context.Now - _context.Options.NodeStartupGracePeriod;
        if (_known.Count == 0)
            _known.UnionWith(nodes.Where(n => n.Metadata.CreationTimestamp < longAgo).Select(n => n.Metadata.Name));
        foreach (var node in nodes.Where(n => _known.Add(n.Metadata.Name)))
            Emit(
                node.Metadata.Name,
                node.Metadata.Uid,
                "RegisteredNode",
                $"Node {node.Metadata.Name} event: Registered Node {node.Metadata.Name} in Controller"
            );
        foreach (var gone in _known.Except(nodes.Select(n => n.Metadata.Name)).ToList())
        {
            _known.Remove(gone);
            _health.Forget(gone);
            _marked.TryRemove(gone, out _);
            Emit(gone, "", "RemovingNode", $"Node {gone} event: Removing Node {gone} from Controller");
        }
    }

    private void Emit(string node, string uid, string reason, string message) =>
        _context.Events.Event(
            new V1ObjectReference
            {
                ApiVersion = "v1",
                Kind = "Node",
                Name = node,
                Uid = uid,
            },
            EventType.Normal,
            reason,
            message
        );

    private async Task<V1Node> MarkUnknownAsync(V1Node node, bool isUnheard, CancellationToken cancel)
    {
        _logger.LogInformation("Node {Node} has not reported in time: setting its conditions to Unknown", node.Metadata.Name);
        var wasReady = node.IsReady;
        var marked = await _client.UpdateStatusAsync(isUnheard ? node.AsUnheard(_context.Now) : node.AsUnknown(_context.Now), cancel);
        if (wasReady)
            _context.Events.Event(node, EventType.Normal, "NodeNotReady", $"Node {node.Metadata.Name} status is now: NodeNotReady");
        return marked;
    }

    private async Task<V1Node> TaintAsync(V1Node node, CancellationToken cancel)
    {
        var mayStart = TryStartEviction(node);
        var before = node; // After a conflict it is the API's node, which may have the taint already.
        var after = await _taints.WriteAsync(node, Wanted, cancel);
        if (HasEvictionTaint(after) && !HasEvictionTaint(before))
            _metrics.Evictions.WithLabels(ZoneEvictions.ZoneOf(node)).Inc();
        return after;

        IList<V1Taint> Wanted(V1Node current)
        {
            before = current;
            var eviction = mayStart || HasEvictionTaint(current) ? EvictionTaint(current) : null;
            var spec = (current.Spec ?? new()) with { Taints = Taints.WithNoSchedule(current, _context.Now) };
            return Taints.WithNoExecute(current with { Spec = spec }, eviction, _context.Now);
        }
    }

    private static bool HasEvictionTaint(V1Node node) => node.NoExecuteTaints.Any(t => t.Key is Taints.NotReady or Taints.Unreachable);

    /// <summary>The NoExecute taint that the node's condition calls for.</summary>
    private string? EvictionTaint(V1Node node) =>
        node.Condition("Ready")?.Status switch
        {
            _ when _zones.IsNoneReady => null,
            "False" => Taints.NotReady,
            "Unknown" when node.IsBlamed => Taints.Unreachable,
            _ => null,
        };

    /// <summary>True if the node needs a new NoExecute taint, and its zone is within its rate limit.</summary>
    private bool TryStartEviction(V1Node node)
    {
        if (EvictionTaint(node) is null || HasEvictionTaint(node))
            return false;
        // The taint starts the clocks of all pods, so it comes no sooner than upstream's.
        if (node.IsDeadOrFenced && _health.TimeSinceHeartbeat(node) <= _context.Options.NodeMonitorGracePeriod)
            return false;
        return _zones.TryTake(node);
    }

    private async Task MarkPodsNotReadyAsync(V1Node node, HashSet<string> marked, CancellationToken cancel, IEnumerable<V1Pod>? only = null)
    {
        foreach (var pod in (only ?? _podsByNode[node.Metadata.Name]).Where(p => p.IsReady && !marked.Contains(p.Metadata.Uid)))
        {
            if (!node.IsDeadOrFenced && !_marks.TryTake())
                return;
            var conditions = pod.Status.Conditions.Select(c =>
                c.Type == "Ready" ? c with { Status = "False", LastTransitionTime = _context.Now } : c
            );
            try
            {
                await _podClient.MergePatchAsync(
                    pod.Metadata.NamespaceProperty,
                    pod.Metadata.Name,
                    new V1Pod
                    {
                        Metadata = new() { Uid = pod.Metadata.Uid, ResourceVersion = pod.Metadata.ResourceVersion },
                        Status = new() { Conditions = [.. conditions] },
                    },
                    cancel,
                    "status"
                );
                marked.Add(pod.Metadata.Uid);
                _context.Events.Event(pod, EventType.Warning, "NodeNotReady", "Node is not ready");
            }
            catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
            {
                // It changed meanwhile: the next round sees how.
            }
        }
    }
}
