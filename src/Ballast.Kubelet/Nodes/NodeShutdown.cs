using System.Runtime.InteropServices;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Pods;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// Graceful node shutdown (KEP-2000). SIGPWR says that the machine is going down: the node becomes NotReady, and its pods end with their
/// hooks, the critical ones last. Static pods go on, because the API is reached through them.
/// </summary>
internal sealed class NodeShutdown(
    ResourceOptions options,
    PodWorkers workers,
    NodeState node,
    TimeProvider time,
    ILogger<NodeShutdown> logger
)
{
    private const PosixSignal SIGPWR = (PosixSignal)30;

    private static readonly PodFailure Failure = new(
        "Terminated",
        "Pod was terminated in response to imminent node shutdown.",
        IsDisruption: true
    );

    /// <summary>For the runtime to kill what is left, and for the API to hear of it.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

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
        if (options.ShutdownGracePeriod > TimeSpan.Zero)
        {
            logger.LogInformation("The node is shutting down, terminating its pods");
            await EndAsync(critical: false, options.ShutdownGracePeriod - options.ShutdownGracePeriodCriticalPods, cancel);
            await EndAsync(critical: true, options.ShutdownGracePeriodCriticalPods, cancel);
        }
        await new Poll(PollEvery, Margin, time).UntilAsync(isReported, cancel);
    }

    private async Task EndAsync(bool critical, TimeSpan within, CancellationToken cancel)
    {
        var ending = workers.Active.Where(w => w.Pod.IsCritical == critical).ToList();
        foreach (var worker in ending)
            worker.Fail(Failure, worker.Pod.GracePeriod < within ? worker.Pod.GracePeriod : within);
        await await Task.WhenAny(Task.WhenAll(ending.Select(w => w.Stopped)), Task.Delay(within + Margin, time, cancel));
    }
}
