using Ballast.Admin;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Supervision;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>
/// Stands in for the kubelets of all nodes that were Ready: a new pod is Ready at once, and a deleted one is gone at once. A kubelet with
/// the hollow runtime would rewrite its Node and every pod on it. Here they stay as they were, also those that were not well.
/// </summary>
internal sealed class HollowNodes(ApiClient api, StoredState backup, TimeProvider time)
{
    private const int Workers = 4;

    private static readonly string[] Conditions = ["PodReadyToStartContainers", "Initialized", "ContainersReady", "Ready"];

    private readonly ResourceClient<V1Pod> _pods = api.Resources<V1Pod>();

    private readonly HashSet<string> _nodes =
    [
        .. backup.Of("nodes").Select(item => item.As<V1Node>()).Where(node => node.IsReady).Select(node => node.Name()),
    ];

    private readonly HashSet<string> _bound =
    [
        .. backup.Of("pods").Select(item => item.As<V1Pod>()).Where(pod => pod.Spec.NodeName is not null).Select(pod => pod.Uid()),
    ];

    public async Task RunAsync(CancellationToken stop)
    {
        var informer = new Informer<V1Pod>(_pods, ListScope.All, time, NullLogger.Instance);
        using var loop = new ControllerLoop<ObjectKey>(
            "hollow-nodes",
            (key, token) => informer.Store.Get(key) is { } pod ? SyncAsync(pod, token) : Task.CompletedTask,
            time,
            NullLogger.Instance
        );
        informer.AddHandler(pod => loop.Queue.Add(ObjectKey.Of(pod)));
        await Supervisor.RunAsync([informer.RunAsync, token => loop.RunAsync(Workers, token)], stop);
    }

    private async Task SyncAsync(V1Pod pod, CancellationToken cancel)
    {
        if (pod.Spec.NodeName is not { } node || !_nodes.Contains(node))
            return;
        try
        {
            if (pod.Metadata.DeletionGracePeriodSeconds > 0)
                await _pods.DeleteAsync(
                    pod.Namespace(),
                    pod.Name(),
                    new()
                    {
                        GracePeriodSeconds = 0,
                        Preconditions = new() { Uid = pod.Uid() },
                    },
                    cancel
                );
            else if (pod.Status?.Phase == "Pending" && !_bound.Contains(pod.Uid()))
                await _pods.UpdateStatusAsync(pod with { Status = Running(pod) }, cancel);
        }
        catch (HttpOperationException stale) when (stale.IsNotFound || stale.IsConflict)
        {
            // Its next event brings it back.
        }
    }

    private V1PodStatus Running(V1Pod pod)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var met = Conditions.Union((pod.Spec.ReadinessGates ?? []).Select(gate => gate.ConditionType)).ToList();
        return pod.Status with
        {
            Phase = "Running",
            StartTime = now,
            Conditions =
            [
                .. (pod.Status.Conditions ?? []).Where(condition => !met.Contains(condition.Type)),
                .. met.Select(type => new V1PodCondition
                {
                    Type = type,
                    Status = "True",
                    LastTransitionTime = now,
                }),
            ],
        };
    }
}
