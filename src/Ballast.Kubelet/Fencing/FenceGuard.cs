using Ballast.Client.Fencing;
using Ballast.Client.Nodes;

namespace Ballast.Kubelet.Fencing;

/// <summary>
/// Keeps the node's promises: gets permits, sets the watchdog, and stops the pods when no permit has come in time. It never waits for the
/// network or the runtime, and costs nothing without a promise.
/// </summary>
/// <param name="hurryLease">Has the Lease renewed now.</param>
internal sealed class FenceGuard(
    NodeFence fence,
    IFencedPods pods,
    IKubelets kubelets,
    Action hurryLease,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenRequests = TimeSpan.FromSeconds(1);

    /// <summary>Peers are asked first, because that costs the control plane nothing.</summary>
    private static readonly TimeSpan AskPeersAfter = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan AskApiAfter = TimeSpan.FromSeconds(3);

    private readonly List<Task> _asking = [];
    private Task _stopping = Task.CompletedTask;
    private long? _asked;

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await fence.Armed.WaitAsync(cancel);
                SetWatchdog();
                if (!fence.Read(f => f.MustStop))
                    AskForPermit(cancel);
                else if (_stopping.IsCompleted)
                    _stopping = StopAsync(cancel);
                await Task.Delay(Tick, time, cancel);
            }
        }
        finally
        {
            await Task.WhenAll([_stopping, .. _asking]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>True if enough of these peers grant a permit to the node.</summary>
    public async Task<bool> AskAsync(FencingPromise promise, CancellationToken cancel) =>
        (await AskAsync(promise.Peers, cancel)).Count >= promise.GrantsNeeded;

    private void SetWatchdog()
    {
        try
        {
            fence.SetWatchdog();
        }
        catch (IOException e)
        {
            logger.LogError("Failed to set the watchdog, so its last timeout stands: {Error}", e.Message);
        }
    }

    private void AskForPermit(CancellationToken cancel)
    {
        var age = fence.Read(f => f.PermitAge) ?? TimeSpan.MaxValue;
        if (age < AskPeersAfter)
            return;
        if (_asked is { } asked && time.GetElapsedTime(asked) < BetweenRequests)
            return;

        _asked = time.GetTimestamp();
        var peers = fence.Read(f => f.Promises).SelectMany(promise => promise.Peers).DistinctBy(peer => peer.Node).ToList();
        _asking.RemoveAll(round => round.IsCompleted);
        _asking.Add(AskAsync(peers, cancel));
        if (age >= AskApiAfter)
            hurryLease();
    }

    /// <summary>Each answer counts as it arrives, so a peer that does not answer holds nothing up.</summary>
    private async Task<List<string>> AskAsync(IReadOnlyList<KubeletAddress> peers, CancellationToken cancel)
    {
        var sent = time.GetTimestamp();
        var granted = new List<string>();
        await Task.WhenAll(
            peers.Select(async peer =>
            {
                if (await kubelets.RequestPermitAsync(peer, cancel) is not true)
                    return;
                fence.Update(f =>
                {
                    granted.Add(peer.Node);
                    f.Granted(granted, sent);
                });
            })
        );
        return granted;
    }

    private async Task StopAsync(CancellationToken cancel)
    {
        var promised = fence.Read(f => f.Pods);
        logger.LogError("Neither the API nor the node's peers have given a permit in time: stopping {Count} pods", promised.Count);
        try
        {
            await pods.StopAsync(promised, cancel);
            fence.Stopped(promised);
            logger.LogInformation("The pods have stopped, and so has the watchdog");
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            logger.LogError(e, "Failed to stop the pods, so the watchdog may reset the machine");
        }
    }
}
