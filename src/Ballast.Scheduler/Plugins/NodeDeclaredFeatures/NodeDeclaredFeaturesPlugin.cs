using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.NodeDeclaredFeatures;

/// <summary>
/// A pod that needs a new feature of the kubelet runs only on nodes that say they have it: in a cluster that is being upgraded not all do.
/// </summary>
internal sealed class NodeDeclaredFeaturesPlugin : IPreFilterPlugin, IFilterPlugin, IEnqueueExtensions
{
    private static readonly Status Rejected = Status.Unresolvable("NodeDeclaredFeatures", "node(s) didn't match Pod's required features");

    /// <summary>The features whose need can be inferred from the pod.</summary>
    private static readonly (string Feature, Func<V1PodSpec, bool> IsNeeded)[] Features =
    [
        ("RestartAllContainersOnContainerExits", RestartsAllContainers),
        ("UserNamespacesHostNetworkSupport", spec => spec is { HostNetwork: true, HostUsers: false }),
    ];

    public string Name => "NodeDeclaredFeatures";

    public IReadOnlyList<QueueingHint> Events { get; } = [new(ClusterEvents.NodeAdded | ClusterEvents.NodeFeatures)];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        List<string>? needed = null;
        foreach (var (feature, isNeeded) in Features)
            if (isNeeded(pod.Pod.Spec))
                (needed ??= []).Add(feature);
        if (needed is null)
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

    private static bool RestartsAllContainers(V1PodSpec spec)
    {
        foreach (var containers in (ReadOnlySpan<IList<V1Container>?>)[spec.Containers, spec.InitContainers])
        foreach (var container in containers ?? [])
        foreach (var rule in container.RestartPolicyRules ?? [])
            if (rule.Action == "RestartAllContainers")
                return true;
        return false;
    }

    private sealed record NeededFeatures(IReadOnlyList<string> Names) : ICycleData
    {
        public ICycleData Copy() => this;
    }
}
