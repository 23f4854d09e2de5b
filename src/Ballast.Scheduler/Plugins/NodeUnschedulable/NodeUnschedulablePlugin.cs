using Ballast.ApiMachinery.Selectors;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.NodeUnschedulable;

/// <summary>Keeps pods off cordoned nodes, except those that tolerate the taint of a cordon.</summary>
internal sealed class NodeUnschedulablePlugin : IFilterPlugin, INodeLocalPlugin, IEnqueueExtensions
{
    private static readonly V1Taint Cordoned = new() { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" };
    private static readonly Status Rejected = Status.Unresolvable("NodeUnschedulable", "node(s) were unschedulable");

    public string Name => "NodeUnschedulable";

    public IReadOnlyList<QueueingHint> Events { get; } =
    [
        new(ClusterEvents.NodeAdded | ClusterEvents.NodeTaints, (pod, e) =>
            e.Node is null || (Find(pod, e.Node) is null && (e.OldNode is null || Find(pod, e.OldNode) is not null))
        ),
        new(ClusterEvents.PodUpdated, (_, e) => e.Pod is null || Tolerations.Tolerate(e.Pod.Pod.Spec.Tolerations, Cordoned)),
    ];

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node) => Find(pod, node);

    private static Status? Find(PodInfo pod, NodeInfo node) =>
        node.IsUnschedulable && !Tolerations.Tolerate(pod.Pod.Spec.Tolerations, Cordoned) ? Rejected : null;
}
