using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// One node's turn in a change, a reboot or a removal: check, drain, act, wait, uncordon, check. What the user has set on it stays.
/// A turn that does not drain only acts. <see cref="TurnWatch"/> tells whether a turn has hurt the node.
/// </summary>
public sealed class HostTurn(ApiClient api, string node, TurnOptions options, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UntilUncordoned = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UntilDetached = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan UntilReplicasAreReady = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SinceLastDrain = TimeSpan.FromMinutes(10);

    private readonly ResourceClient<V1Node> _nodes = api.Resources<V1Node>();

    /// <summary>Reboots and upgrades have marks of their own, so that neither ends the other's.</summary>
    public bool IsReboot { get; init; }

    /// <inheritdoc cref="NodeDrain.Leaves"/>
    public IReadOnlyList<string> Leaves { get; init; } = [];

    /// <summary>When the run began, if that is known. A pod that was not ready before is not waited for.</summary>
    public DateTime Since { get; init; } = (time.GetUtcNow() - SinceLastDrain).UtcDateTime;

    private NodeCordon Cordon => new(api, node, IsReboot ? "maintenance" : "upgrade");

    /// <param name="act">Ends when the host is healthy again.</param>
    /// <param name="isDrained">An interrupted run has come further than the drain.</param>
    /// <exception cref="ClusterException">A step has failed. If that was the act, the node stays cordoned.</exception>
    public async Task RunAsync(Func<Task> act, CancellationToken cancel, bool isDrained = false)
    {
        if (!options.Drains)
        {
            await act();
            // An interrupted run may have drained it for a change that is done by now, or is no longer asked for.
            if (await IsUnderWayAsync(cancel))
                await steps.RunAsync($"Uncordon {node}", ReturnAsync, cancel);
            return;
        }
        var isChecked = await CheckAsync(cancel);
        var broken = await IsUnderWayAsync(cancel) ? [] : await UnreadyDaemonsAsync(cancel);
        if (!isDrained)
            await steps.RunAsync($"Drain {node}", DrainAsync, cancel);
        await act();
        await AwaitDaemonsAsync(except: broken, cancel);
        await steps.RunAsync($"Uncordon {node}", ReturnAsync, cancel);
        if (isChecked)
            await AwaitHealthChecksAsync(cancel);
    }

    /// <summary>Whether an unfinished run has marked the node.</summary>
    public Task<bool> IsUnderWayAsync(CancellationToken cancel) => Cordon.IsSetAsync(cancel);

    /// <summary>Waits until the applications can do without this node. One that is out already may be what they wait for.</summary>
    /// <returns>False if it is down by itself: no check holds up its repair, or that of the next.</returns>
    public async Task<bool> CheckAsync(CancellationToken cancel)
    {
        if (await IsUnderWayAsync(cancel))
            return true;
        if (await _nodes.FindAsync(null, node, cancel) is not { IsReady: true })
            return false;
        await AwaitReplicasAsync(cancel);
        await AwaitHealthChecksAsync(cancel);
        return true;
    }

    /// <returns>A few words on what was evicted.</returns>
    /// <exception cref="ClusterException">A pod cannot be evicted in time.</exception>
    public async Task<string> DrainAsync(CancellationToken cancel)
    {
        // No run checks a node that it finds cordoned. Without checks, a reboot keeps its place until it goes on or is aborted.
        var keepsCordon = await IsUnderWayAsync(cancel) || (IsReboot && options.Checks is []);
        try
        {
            await Cordon.SetAsync(cancel);
            var evicted = await new NodeDrain(api, node, time) { Leaves = Leaves }.RunAsync(options.DrainTimeout, cancel);
            // The evicted pods' successors wait for their volumes, and only a running node lets go of them. A DaemonSet's may stay.
            await new Poll(PollEvery, UntilDetached, time).UntilAsync(
                async () => (await _nodes.GetAsync(null, node, cancel)).Status?.VolumesAttached is null or [],
                cancel
            );
            return evicted;
        }
        catch when (!keepsCordon)
        {
            await GiveUpAsync();
            throw;
        }
    }

    /// <summary>A node that has crashed or had no time to report its shutdown is still Ready. A renewed Lease is news.</summary>
    public async Task<bool> AwaitHeartbeatAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var before = await RenewedAsync();
        return await new Poll(PollEvery, timeout, time).UntilAsync(async () => await RenewedAsync() != before, cancel);

        async Task<DateTime?> RenewedAsync() => (await api.Resources<V1Lease>().FindAsync("kube-node-lease", node, cancel))?.Spec.RenewTime;
    }

    public async Task<string> ReturnAsync(CancellationToken cancel)
    {
        if (!await Cordon.LiftAsync(cancel))
            steps.Warn($"it stays cordoned, as before; to change that: kubectl uncordon {node}");
        return "";
    }

    /// <summary>Uncordons it after a failure, which another must not hide.</summary>
    public async Task GiveUpAsync()
    {
        using var deadline = new CancellationTokenSource(UntilUncordoned, time);
        try
        {
            await Cordon.LiftAsync(deadline.Token);
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure || unavailable is OperationCanceledException)
        {
            steps.Warn($"{node} may stay cordoned until you run the same command again: {unavailable.ApiMessage}");
        }
    }

    private Task AwaitHealthChecksAsync(CancellationToken cancel) =>
        options.Checks is []
            ? Task.CompletedTask
            : steps.RunAsync("Wait for the health checks", new HealthGate(api, options.Checks, time).WaitAsync, cancel);

    /// <summary>Without a disruption budget, only this keeps a replica from eviction while the last drain's is still starting.</summary>
    private async Task AwaitReplicasAsync(CancellationToken cancel)
    {
        try
        {
            if (await StillAsync(() => StartingAsync(cancel), cancel) is { } pod)
                steps.Warn($"the pod {pod} is not ready, and only a PodDisruptionBudget would keep its other replicas from eviction");
        }
        catch (HttpOperationException worker) when (worker.IsForbidden)
        {
            steps.Print($"{node} may not see the pods of other nodes, so it does not wait for their replicas itself");
        }
    }

    /// <summary>No disruption budget protects a DaemonSet, so only this keeps it from losing the next node too.</summary>
    private async Task AwaitDaemonsAsync(List<V1Pod> except, CancellationToken cancel)
    {
        if (
            await StillAsync(
                async () => (await UnreadyDaemonsAsync(cancel)).ExceptBy(except.Select(SetOf), SetOf).FirstOrDefault(),
                cancel
            ) is
            { } pod
        )
            steps.Warn($"the pod {pod} of a DaemonSet is not ready");

        static string SetOf(V1Pod pod) => NodeDrain.ControllerOf(pod)!.Uid;
    }

    private async Task<List<V1Pod>> UnreadyDaemonsAsync(CancellationToken cancel) =>
        [
            .. (await api.Resources<V1Pod>().ListAsync(new(FieldSelector: $"spec.nodeName={node}"), cancel)).Items.Where(pod =>
                !pod.IsReady && NodeDrain.ControllerOf(pod)?.Kind == "DaemonSet"
            ),
        ];

    /// <returns>The name of a pod that is still found when the time is over; null as soon as there is none.</returns>
    private async Task<string?> StillAsync(Func<Task<V1Pod?>> find, CancellationToken cancel)
    {
        var found = await new Poll(PollEvery, UntilReplicasAreReady, time).ReadUntilAsync(find, pod => pod is null, cancel);
        return found is null ? null : NodeDrain.NameOf(found);
    }

    private async Task<V1Pod?> StartingAsync(CancellationToken cancel)
    {
        var pods = api.Resources<V1Pod>();
        var serving = (await pods.ListAsync(new(FieldSelector: $"spec.nodeName={node}"), cancel)).Items.Where(pod =>
            pod.IsReady && OwnerOf(pod) is not null
        );
        foreach (var owners in serving.GroupBy(pod => pod.Namespace(), OwnerOf))
        {
            var starting = (await pods.ListAsync(new(owners.Key), cancel)).Items.FirstOrDefault(pod =>
                owners.Contains(OwnerOf(pod))
                && pod is { IsReady: false, Metadata.DeletionTimestamp: null }
                && pod.Status?.Phase is "Pending" or "Running"
                && pod.Metadata.CreationTimestamp >= Since
            );
            if (starting is not null)
                return starting;
        }
        return null;

        static string? OwnerOf(V1Pod pod) =>
            NodeDrain.ControllerOf(pod) is { Kind: "ReplicaSet" or "StatefulSet" } owner ? owner.Uid : null;
    }
}
