using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.Kubelet.Volumes;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Kubelet.Fencing;

/// <summary>
/// Keeps the <see cref="FencingPromise"/> on the Node up to date: for the pods that have opted in, with the peers that the controller
/// manager names. A node that cannot keep a promise makes none, and its pods run as they would without fencing.
/// </summary>
internal sealed class PromiseWriter(
    OwnNode own,
    NodeFence fence,
    FenceGuard guard,
    IFencedPods fenced,
    IEventRecorder events,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WhileUnable = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(3);

    private long? _unableSince;

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            // No pod starts until we know whether an earlier kubelet has left a promise on the Node.
            var isKnown = false;
            while (!isKnown)
                isKnown = await TryAsync(() => ReadEarlierPromiseAsync(cancel), cancel);

            while (true)
            {
                var changed = own.Changed;
                await TryAsync(() => SyncAsync(cancel), cancel);

                // A node that has nothing to do with fencing does not poll.
                if (IsConcerned(own.Current))
                    await Task.Delay(PollEvery, time, cancel);
                else
                    await changed.WaitAsync(cancel);
            }
        }
        finally
        {
            await LeaveAsync();
        }
    }

    private bool IsConcerned(V1Node? node) => !IsWithdrawn(node) || node?.GetAnnotation(FencingMarks.PeersAnnotation) is not null;

    /// <summary>Neither the Node nor this kubelet has a promise.</summary>
    private bool IsWithdrawn(V1Node? node)
    {
        if (node is not null && FencingPromise.Of(node) is not null)
            return false;
        return fence.Read(f => f.Promises.Count == 0 && !f.HoldsPods);
    }

    private async Task ReadEarlierPromiseAsync(CancellationToken cancel)
    {
        var node = await own.ReadAsync(cancel);
        fence.Found(node is null ? null : FencingPromise.Of(node));
    }

    private async Task<bool> TryAsync(Func<Task> step, CancellationToken cancel)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            logger.LogInformation("Failed to update the node's promise for fencing, will retry: {Error}", e.ApiMessage);
            await Task.Delay(AfterFailure, time, cancel);
            return false;
        }
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        var pods = fenced.OptedIn;
        if (pods is null || fence.Read(f => f.MustStop))
            return;

        // The cached Node is enough to see that there is nothing to do. A write needs the current one.
        var cached = own.Current;
        if (cached is null || IsUpToDate(cached, pods))
            return;
        var node = await own.ReadAsync(cancel);
        if (node is null || IsUpToDate(node, pods))
            return;

        if (Wanted(node, pods) is { } wanted)
        {
            await PromiseAsync(node, wanted, cancel);
            return;
        }
        // The controller takes an empty promise for the sign that a fenced node is clean.
        if (FencingMarks.FenceOf(node) is not null && FencingPromise.Of(node) is { } broken)
            await fenced.StopAsync(broken.Pods, cancel);
        await WithdrawAsync(node, cancel);
    }

    /// <returns>Null if the node is to promise nothing.</returns>
    private FencingPromise? Wanted(V1Node node, IReadOnlyList<string> pods)
    {
        if (pods.Count == 0 || FencingMarks.FenceOf(node) is not null)
            return null;
        if (_unableSince is { } since && time.GetElapsedTime(since) < WhileUnable)
            return null;
        var peers = FencingMarks.PeersOf(node);
        return peers.Count > 0 ? new FencingPromise($"{Guid.NewGuid()}", peers, pods) : null;
    }

    private bool IsUpToDate(V1Node node, IReadOnlyList<string> pods)
    {
        var wanted = Wanted(node, pods);
        if (wanted is null)
            return IsWithdrawn(node);

        // Several promises mean that a write has not been confirmed. Held pods wait for a new promise, even one with the same content.
        var kept = fence.Read(f => f.Promises.Count == 1 && !f.HoldsPods ? f.Promises[0] : null);
        if (kept is null || kept.Id != FencingPromise.Of(node)?.Id)
            return false;
        return kept.Peers.SequenceEqual(wanted.Peers) && kept.Pods.SequenceEqual(wanted.Pods);
    }

    private async Task PromiseAsync(V1Node node, FencingPromise promise, CancellationToken cancel)
    {
        if (await ObstacleAsync(promise, cancel) is { } obstacle)
        {
            _unableSince = time.GetTimestamp();
            events.Event(node, EventType.Warning, "FencingUnavailable", $"The node cannot be fenced: {obstacle}");
            return;
        }
        if (!fence.Propose(promise))
            return;
        var sent = time.GetTimestamp();
        try
        {
            await WriteAsync(node, promise, cancel);
        }
        catch (Exception e) when (!(e is HttpOperationException answer && answer.IsConflict))
        {
            // Each attempt is one more promise to keep, so they must not follow each other every second.
            _unableSince = time.GetTimestamp();
            throw;
        }
        fence.Update(f => f.Confirm(promise, sent));
        logger.LogInformation("Promised to stop {Count} pods without a permit of the API or of {Peers}", promise.Pods.Count, promise.Peers);
    }

    /// <summary>Without peers that answer, the pods would stop whenever the control plane is away.</summary>
    private async Task<string?> ObstacleAsync(FencingPromise promise, CancellationToken cancel)
    {
        try
        {
            await fence.PrepareAsync(cancel);
        }
        catch (IOException e)
        {
            return e.Message;
        }

        var hasSamePeers = fence.Read(f => f.Promises).Any(kept => kept.Peers.SequenceEqual(promise.Peers));
        if (hasSamePeers || await guard.AskAsync(promise, cancel))
            return null;
        return $"too few of its peers answer: {string.Join(", ", promise.Peers)}";
    }

    private async Task WithdrawAsync(V1Node node, CancellationToken cancel)
    {
        await WriteAsync(node, new($"{Guid.NewGuid()}", [], []), cancel);
        fence.Withdrawn();
    }

    private async Task<V1Node?> WithdrawUnlessFencedAsync(CancellationToken cancel)
    {
        var node = await own.ReadAsync(cancel);
        if (node is null)
            fence.Withdrawn(); // The promise went with the Node.
        else if (FencingMarks.FenceOf(node) is null)
            await WithdrawAsync(node, cancel);
        return node;
    }

    private Task WriteAsync(V1Node node, FencingPromise promise, CancellationToken cancel)
    {
        var annotations = new JsonObject { [FencingPromise.Annotation] = $"{promise}" };
        return own.PatchAsync(
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["resourceVersion"] = node.ResourceVersion(), ["annotations"] = annotations },
            },
            cancel
        );
    }

    /// <summary>A kubelet that stops leaves its pods running. If it cannot take its promise back, the next must be quick.</summary>
    private async Task LeaveAsync()
    {
        if (fence.Read(f => f.Pods) is not [_, ..] pods)
            return;
        using var limit = new CancellationTokenSource(Farewell, time);
        try
        {
            if (fenced.AreStopped(pods))
                fence.Stopped(pods);
            else
                await Retry.OnConflictAsync(WithdrawUnlessFencedAsync, limit.Token, time);
        }
        catch (Exception e)
        {
            logger.LogError("The watchdog resets the machine unless a kubelet starts within seconds: {Error}", e.ApiMessage);
        }
    }
}
