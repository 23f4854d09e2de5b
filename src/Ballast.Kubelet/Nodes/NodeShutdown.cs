using System.Runtime.InteropServices;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// Graceful node shutdown (KEP-2000). SIGPWR says that the machine is going down: the node becomes NotReady, and its pods end with their
/// hooks, from the lowest priority up. Static pods go on, because the API is reached through them.
/// </summary>
internal sealed class NodeShutdown(
    ResourceOptions options,
    PodWorkers workers,
    NodeState node,
    TimeProvider time,
    ILogger<NodeShutdown> logger
)
{
    private const int SystemCritical = 2_000_000_000;
    private const PosixSignal SIGPWR = (PosixSignal)30;

    private static readonly PodFailure Failure = new(
        "Terminated",
        "Pod was terminated in response to imminent node shutdown.",
        IsDisruption: true
    );

    /// <summary>For the runtime to kill what is left, and for the API to hear of it.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the pod with this uid still has a network volume, whose driver or server may be a pod of a later group.</summary>
    public Func<string, bool> HasMounts { get; init; } = _ => false;

    private IReadOnlyList<ShutdownGroup> Groups =>
        options.ShutdownGracePeriodByPodPriority is [_, ..] given ? given
        : options.ShutdownGracePeriod == TimeSpan.Zero ? []
        :
        [
            new(0, options.ShutdownGracePeriod - options.ShutdownGracePeriodCriticalPods),
            new(SystemCritical, options.ShutdownGracePeriodCriticalPods),
        ];

    /// <summary>Returns when the kubelet may exit.</summary>
    /// <param name="isReported">Whether the API knows all that the kubelet does.</param>
    public async Task RunAsync(Func<bool> isReported, CancellationToken cancel)
    {
        var signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = PosixSignalRegistration.Create(SIGPWR, context =>
        {
            context.Cancel = true;
            signal.TrySetResult();
        });
        await signal.Task.WaitAsync(cancel);
        await ShutDownAsync(isReported, cancel);
    }

    /// <summary>The Node says so even if its pods are left alone: that is how the control plane tells a shutdown from a death.</summary>
    public async Task ShutDownAsync(Func<bool> isReported, CancellationToken cancel)
    {
        node.BeginShutdown();
        if (Groups is not [])
            logger.LogInformation("The node is shutting down, terminating its pods");
        foreach (var group in Groups)
            await EndAsync(group, cancel);
        await new Poll(PollEvery, Margin, time).UntilAsync(isReported, cancel);
    }

    private async Task EndAsync(ShutdownGroup group, CancellationToken cancel)
    {
        var within = group.GracePeriod;
        var ending = workers.Active.Where(worker => IsOfGroup(worker.Pod)).ToList();
        // Also those that have just ended, as after a drain.
        var pods = workers.Pods.Where(pod => !pod.IsStatic && IsOfGroup(pod)).ToList();
        foreach (var worker in ending)
            worker.Fail(Failure, worker.Pod.GracePeriod < within ? worker.Pod.GracePeriod : within);
        await new Poll(PollEvery, within + Margin, time).UntilAsync(
            () => ending.TrueForAll(worker => worker.Stopped.IsCompleted) && !pods.Exists(pod => HasMounts(pod.Uid())),
            cancel
        );
        foreach (var pod in pods.Where(pod => HasMounts(pod.Uid())))
            logger.LogWarning("The shutdown goes on, although the volumes of pod {Pod} are still mounted", pod.Described);

        bool IsOfGroup(V1Pod pod) => (Groups.LastOrDefault(other => other.Priority <= (pod.Spec.Priority ?? 0)) ?? Groups[0]) == group;
    }
}
