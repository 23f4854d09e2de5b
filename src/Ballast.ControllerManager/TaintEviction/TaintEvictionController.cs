using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.TaintEviction;

/// <summary>
/// Deletes pods from nodes whose NoExecute taints they do not tolerate, when their <c>tolerationSeconds</c> are over. A pod that is
/// fenced, or may leave a dead node early, does not wait for the taint <c>unreachable</c>, and only its own tolerations count.
/// </summary>
public sealed class TaintEvictionController : IController
{
    private const int Workers = 8;

    private static readonly TimeSpan LookForNodeEvery = TimeSpan.FromSeconds(10);

    private readonly EvictionMetrics _metrics;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Pod> _client;
    private readonly Informer<V1Pod> _pods;
    private readonly Informer<V1Node> _nodes;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly DefaultTolerations _defaults;
    private readonly EarlyEviction _early;
    private readonly ControllerLoop<ObjectKey> _loop;

    /// <summary>Since when each pod's time has been running; by uid.</summary>
    private readonly ConcurrentDictionary<string, long> _since = [];

    public TaintEvictionController(ControllerContext context)
    {
        _context = context;
        _metrics = new(context.Metrics, "taint_eviction_controller");
        _client = context.Client.Resources<V1Pod>();
        _pods = context.Informers.For<V1Pod>();
        _nodes = context.Informers.For<V1Node>();
        _podsByNode = _pods.ByNode;
        _defaults = new(context);
        _early = new(context);
        _loop = context.Loop<ObjectKey>("taint_eviction", SyncAsync);
        _pods.AddHandler(EnqueueBound, OnPodUpdated, p => _since.TryRemove(p.Metadata.Uid, out _));
        _pods.AddHandler(deleted: gone => _loop.Queue.CancelDelay(ObjectKey.Of(gone)));
        _nodes.AddHandler(EnqueuePodsOf, OnNodeUpdated);
    }

    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(Workers, cancel);

    private void EnqueueBound(V1Pod pod)
    {
        if (!string.IsNullOrEmpty(pod.Spec.NodeName))
            _loop.Queue.Add(ObjectKey.Of(pod));
    }

    private void OnPodUpdated(V1Pod old, V1Pod now)
    {
        if (
            old.Spec.NodeName != now.Spec.NodeName
            || !Json.Same(old.Spec.Tolerations, now.Spec.Tolerations)
            || old.GetLabel(EarlyEviction.Label) != now.GetLabel(EarlyEviction.Label)
        )
            EnqueueBound(now);
    }

    private void OnNodeUpdated(V1Node old, V1Node now)
    {
        if (!Json.Same(old.Spec?.Taints, now.Spec?.Taints) || old.IsDead != now.IsDead || old.IsDeadOrFenced != now.IsDeadOrFenced)
            EnqueuePodsOf(now);
    }

    private void EnqueuePodsOf(V1Node node)
    {
        foreach (var pod in _podsByNode[node.Metadata.Name])
            _loop.Queue.Add(ObjectKey.Of(pod));
    }

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_pods.Store.Get(key) is not { } pod || pod.IsTerminating || _nodes.Store.Get("", pod.Spec.NodeName ?? "") is not { } node)
            return;
        var taints = node.NoExecuteTaints.ToList();
        var tolerations = pod.Spec.Tolerations;
        if (GoesEarly(pod, node))
        {
            taints.Add(DefaultTolerations.Unreachable);
            tolerations = await _defaults.OwnAsync(pod, cancel);
        }
        var limit = Taints.Tolerated(taints, tolerations, out var forever);
        if (taints.Count == 0 || forever)
        {
            if (_since.TryRemove(pod.Metadata.Uid, out _))
                Emit(pod, $"Cancelling deletion of Pod {key}");
            return;
        }
        var remaining = limit!.Value - _context.Time.GetElapsedTime(_since.GetOrAdd(pod.Metadata.Uid, _ => _context.Time.GetTimestamp()));
        if (remaining > TimeSpan.Zero)
        {
            _loop.Queue.AddAfter(key, remaining);
            return;
        }
        await EvictAsync(pod, _context.Now + remaining, cancel);
    }

    private bool GoesEarly(V1Pod pod, V1Node node)
    {
        if (node.IsUnknown && node.HasFenced(pod))
            return true;
        // A DaemonSet's pod, for one, stays whatever happens.
        if (!node.IsDead || pod.IsTerminal || Taints.Tolerated([DefaultTolerations.Unreachable], pod.Spec.Tolerations, out _) is null)
            return false;
        if (_early.ObstacleFor(pod) is not { } obstacle)
            return true;
        _context.Events.Event(pod, EventType.Normal, "NoEarlyEviction", $"The pod waits for its dead node {node.Name()}: {obstacle}");
        if (obstacle == EarlyEviction.NoOtherNode)
            _loop.Queue.AddAfter(ObjectKey.Of(pod), LookForNodeEvery);
        return false;
    }

    private async Task EvictAsync(V1Pod pod, DateTime due, CancellationToken cancel)
    {
        Emit(pod, $"Marking for deletion Pod {ObjectKey.Of(pod)}");
        const string Message = "Taint manager: deleting due to NoExecute taint";
        if (await _client.TryDisruptAsync(pod, "DeletionByTaintManager", Message, _context.Now, cancel))
            _metrics.Deleted(_context.Now - due);
        _since.TryRemove(pod.Metadata.Uid, out _);
    }

    private void Emit(V1Pod pod, string message) => _context.Events.Event(pod, EventType.Normal, "TaintManagerEviction", message);
}
