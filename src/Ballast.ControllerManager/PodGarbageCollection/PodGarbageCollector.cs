using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Metrics;
using Ballast.ComponentBase.Supervision;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.ControllerManager.PodGarbageCollection;

/// <summary>
/// Deletes pods that nobody else will: too many ended ones, pods of nodes that are gone or out of service, and terminating
/// pods that never ran.
/// </summary>
public sealed class PodGarbageCollector : IController
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(20);

    /// <summary>How long a node must have been missing: it may only be on its way back.</summary>
    private static readonly TimeSpan Quarantine = TimeSpan.FromSeconds(40);

    private readonly Counter _deleted;
    private readonly Counter _errors;
    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Pod> _client;
    private readonly ResourceClient<V1Node> _nodeClient;
    private readonly Informer<V1Pod> _pods;
    private readonly Informer<V1Node> _nodes;
    private readonly IIndex<V1Pod> _podsByNode;
    private readonly ControllerLoop<string> _outOfService;
    private readonly ILogger _logger;
    private readonly Dictionary<string, long> _missingSince = [];

    public PodGarbageCollector(ControllerContext context)
    {
        _context = context;
        _deleted = context.Metrics.Counter(
            "pod_gc_collector_force_delete_pods_total",
            "Number of pods deleted by force.",
            "namespace",
            "reason"
        );
        _errors = context.Metrics.Counter(
            "pod_gc_collector_force_delete_pod_errors_total",
            "Number of forced deletions that failed.",
            "namespace",
            "reason"
        );
        var series = new ObjectSeries();
        series.Of(_deleted, "namespace");
        series.Of(_errors, "namespace");
        context
            .Informers.For<V1Namespace>()
            .AddHandler(
                added => series.Update([], [added.Metadata.Name], context.Time),
                deleted: gone => series.Update([gone.Metadata.Name], [], context.Time)
            );
        _client = context.Client.Resources<V1Pod>();
        _nodeClient = context.Client.Resources<V1Node>();
        _pods = context.Informers.For<V1Pod>();
        _nodes = context.Informers.For<V1Node>();
        _logger = context.Logs.CreateLogger<PodGarbageCollector>();
        _podsByNode = _pods.ByNode;
        _outOfService = context.Loop<string>("out_of_service_pods", (node, cancel) => CollectOutOfServiceAsync(_podsByNode[node], cancel));
        _nodes.AddHandler(updated: (_, node) => Notice(node));
        _pods.AddHandler(updated: (_, pod) => Notice(pod.IsTerminating ? _nodes.Store.Get("", pod.Spec?.NodeName ?? "") : null));
    }

    /// <summary>A StatefulSet is waiting for the pods of a node that is out of service, so those do not wait for the next round.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(
            [("nodes out of service", token => _outOfService.RunAsync(workers: 2, token)), ("rounds", CollectAllAsync)],
            _logger,
            cancel
        );

    private void Notice(V1Node? node)
    {
        if (node?.Spec?.Taints?.Any(FencingMarks.IsOutOfService) == true)
            _outOfService.Queue.Add(node.Name());
    }

    private async Task CollectAllAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(Period, _context.Time);
        try
        {
            do await CollectAsync(cancel);
            while (await timer.WaitForNextTickAsync(cancel));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
    }

    private async Task CollectAsync(CancellationToken cancel)
    {
        var pods = _pods.Store.List();
        await CollectTerminatedAsync(pods, cancel);
        await CollectOutOfServiceAsync(pods, cancel);
        await CollectOrphanedAsync(pods, cancel);
        await CollectUnscheduledAsync(pods, cancel);
    }

    private async Task CollectTerminatedAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancel)
    {
        var threshold = _context.Options.TerminatedPodGcThreshold;
        if (threshold <= 0)
            return;
        var ended = pods.Where(p => p.IsTerminal).ToList();
        foreach (
            var pod in ended
                .OrderByDescending(p => p.Status.Reason == "Evicted")
                .ThenBy(p => p.Metadata.CreationTimestamp)
                .ThenBy(p => p.Metadata.Name, StringComparer.Ordinal)
                .Take(ended.Count - threshold)
        )
            await DeleteAsync(pod, "terminated", null, cancel);
    }

    private async Task CollectOutOfServiceAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancel)
    {
        foreach (var pod in pods.Where(p => p.IsTerminating && p.Spec.NodeName is { Length: > 0 }))
        {
            if (
                _nodes.Store.Get("", pod.Spec.NodeName) is { } node
                && !IsReady(node)
                && (node.HasFenced(pod) || node.Spec?.Taints?.Any(IsAdministrators) == true)
            )
                await DeleteAsync(pod, "out-of-service", $"PodGC: node {pod.Spec.NodeName} is out of service", cancel);
        }
    }

    /// <summary>Whoever else sets the taint vouches for the whole node.</summary>
    private static bool IsAdministrators(V1Taint taint) => taint is { Key: FencingMarks.OutOfService, Value: not FencingMarks.SelfFenced };

    private async Task CollectOrphanedAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancel)
    {
        var missing = pods.Select(p => p.Spec?.NodeName ?? "").Where(n => n.Length > 0 && _nodes.Store.Get("", n) is null).ToHashSet();
        foreach (var back in _missingSince.Keys.Except(missing).ToList())
            _missingSince.Remove(back);
        foreach (var name in missing)
        {
            _missingSince.TryAdd(name, _context.Time.GetTimestamp());
            // The cache may be behind: only what the server says counts.
            if (_context.Time.GetElapsedTime(_missingSince[name]) < Quarantine || !await IsGoneAsync(name, cancel))
                continue;
            foreach (var pod in _podsByNode[name])
                await DeleteAsync(pod, "orphaned", "PodGC: node no longer exists", cancel);
        }
    }

    private async Task<bool> IsGoneAsync(string node, CancellationToken cancel)
    {
        try
        {
            return await _nodeClient.FindAsync(null, node, cancel) is null;
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            // The node may exist but be undecodable, and so be missing from the cache.
            _logger.LogWarning(
                "PodGC could not find out whether node {Node} exists, trying again in {Period}: {Message}",
                node,
                Period,
                e.ApiMessage
            );
            return false;
        }
    }

    private async Task CollectUnscheduledAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancel)
    {
        foreach (var pod in pods.Where(p => p.IsTerminating && string.IsNullOrEmpty(p.Spec.NodeName)))
            await DeleteAsync(pod, "unscheduled", null, cancel);
    }

    /// <param name="reason">The metric's label.</param>
    /// <param name="disruption">Where given, the pod is marked as disrupted, not only as failed.</param>
    private async Task DeleteAsync(V1Pod pod, string reason, string? disruption, CancellationToken cancel)
    {
        var metadata = pod.Metadata;
        _logger.LogInformation("PodGC is force deleting Pod {Pod}: {Reason}", ObjectKey.Of(pod), reason);
        try
        {
            if (!pod.IsTerminal)
                await MarkAsync(pod, disruption, cancel);
            await _client.DeleteAsync(
                metadata.NamespaceProperty,
                metadata.Name,
                new()
                {
                    GracePeriodSeconds = 0,
                    Preconditions = new() { Uid = metadata.Uid },
                },
                cancel
            );
            _deleted.WithLabels(metadata.NamespaceProperty, reason).Inc();
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            // Gone, or another pod of the same name by now.
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            _errors.WithLabels(metadata.NamespaceProperty, reason).Inc();
            _logger.LogWarning(
                "PodGC could not delete Pod {Pod}, trying again in {Period}: {Message}",
                ObjectKey.Of(pod),
                Period,
                e.ApiMessage
            );
        }
    }

    private Task MarkAsync(V1Pod pod, string? message, CancellationToken cancel)
    {
        var condition = new V1PodCondition
        {
            Type = "DisruptionTarget",
            Status = "True",
            ObservedGeneration = pod.Metadata.Generation,
            Reason = "DeletionByPodGC",
            Message = message,
            LastTransitionTime = _context.Now,
        };
        var conditions = message is null
            ? null
            : (pod.Status?.Conditions ?? []).Where(c => c.Type != condition.Type).Append(condition).ToArray();
        return _client.MergePatchAsync(
            pod.Metadata.NamespaceProperty,
            pod.Metadata.Name,
            new V1Pod
            {
                Metadata = new() { Uid = pod.Metadata.Uid },
                Status = new()
                {
                    Phase = "Failed",
                    ObservedGeneration = pod.Metadata.Generation,
                    Conditions = conditions,
                },
            },
            cancel,
            "status"
        );
    }

    private static bool IsReady(V1Node node) => node.Status?.Conditions?.Any(c => c.Type == "Ready" && c.Status == "True") == true;
}
