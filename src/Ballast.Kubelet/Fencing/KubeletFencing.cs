using Ballast.Client.Events;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Supervision;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;

namespace Ballast.Kubelet.Fencing;

/// <summary>Puts the kubelet's side of fencing together. See docs/production/fencing.md.</summary>
internal static class KubeletFencing
{
    /// <summary>Does nothing for a node without a host.</summary>
    public static async Task RunAsync(
        string? kubeconfig,
        PodEnvironment environment,
        IFencedPods pods,
        NodeLease lease,
        IEventRecorder events,
        CancellationToken cancel
    )
    {
        if (kubeconfig is null || environment is not { Fence: { } fence, Node: { } node })
            return;
        var logger = environment.Logs.CreateLogger<NodeFence>();
        using var kubelets = new KubeletClient(kubeconfig, environment.Time);
        var guard = new FenceGuard(fence, pods, kubelets, lease.Hurry, environment.Time, logger);
        var writer = new PromiseWriter(node, fence, guard, pods, events, environment.Time, logger);
        await Supervisor.RunAsync([("permits", guard.RunAsync), ("promises", writer.RunAsync)], logger, cancel);
    }
}
