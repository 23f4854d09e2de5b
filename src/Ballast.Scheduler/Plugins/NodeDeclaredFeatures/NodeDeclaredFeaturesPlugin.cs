using Ballast.Client.Nodes;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Plugins.NodeDeclaredFeatures;

/// <summary>
/// A pod that needs a new feature of the kubelet runs only on nodes that say they have it: in a cluster that is being upgraded not all do.
/// </summary>
internal sealed class NodeDeclaredFeaturesPlugin : IPreFilterPlugin, IFilterPlugin, IEnqueueExtensions
{
    private static readonly Status Rejected = Status.Unresolvable("NodeDeclaredFeatures", "node(s) didn't match Pod's required features");

    public string Name => "NodeDeclaredFeatures";

    public IReadOnlyList<QueueingHint> Events { get; } = [new(ClusterEvents.NodeAdded | ClusterEvents.NodeFeatures)];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        if (DeclaredFeatures.NeededBy(pod.Pod.Spec) is not { } needed)
            return Status.Skip;
        state.Write(new NeededFeatures(needed));
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        foreach (var feature in state.Read<NeededFeatures>().Names)
            if (node.Node!.Status?.DeclaredFeatures?.Contains(feature) != true)
                return Rejected;
        return null;
    }

    private sealed record NeededFeatures(IReadOnlyList<string> Names) : ICycleData
    {
        public ICycleData Copy() => this;
    }
}
