using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>Takes a node out of service for a reboot or an upgrade, and back. What the user has set on it stays.</summary>
public sealed class NodeMaintenance(ApiClient api, string node, TimeProvider time)
{
    /// <summary>With it, the node hands the addresses of the pool to another. Clouds and MetalLB read it too.</summary>
    private const string Excluded = AssignedAddresses.ExcludeLabel;

    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UntilDetached = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan UntilReplicasAreReady = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SinceLastDrain = TimeSpan.FromMinutes(10);

    private readonly ResourceClient<V1Node> _nodes = api.Resources<V1Node>();

    /// <summary>The value of the label. Each kind of run has its own marks, so that none ends another's.</summary>
    private string Ours { get; init; } = "ballast-maintenance";

    private string Cordoned { get; init; } = "maintenance.ballast.dev/cordoned";

    public static NodeMaintenance ForUpgrade(ApiClient api, string node, TimeProvider time) =>
        new(api, node, time) { Ours = "ballast-upgrade", Cordoned = NodeDrain.CordonedAnnotation };

    /// <summary>Whether an unfinished run has marked the node.</summary>
    public async Task<bool> IsUnderWayAsync(CancellationToken cancel) =>
        await _nodes.FindAsync(null, node, cancel) is { } found
        && (found.GetAnnotation(Cordoned) is not null || found.GetLabel(Excluded) == Ours);

    /// <summary>For a command that sees one host, and so does not know when the last one was drained.</summary>
    public async Task AwaitReplicasAsync(ISteps steps, CancellationToken cancel)
    {
        try
        {
            // A node that is cordoned already may be the very one that those replicas wait for.
            if (
                !await IsUnderWayAsync(cancel)
                && await AwaitReplicasAsync((time.GetUtcNow() - SinceLastDrain).UtcDateTime, cancel) is { } late
            )
                steps.Warn(late);
        }
        catch (HttpOperationException worker) when (worker.IsForbidden)
        {
            steps.Print($"{node} may not see the pods of other nodes, so it does not wait for their replicas itself");
        }
    }

    /// <summary>
    /// Without a disruption budget, nothing else keeps this drain from evicting a replica while the one that the last drain has moved is
    /// still starting.
    /// </summary>
    /// <param name="since">When the run began. A pod that was not ready before is not waited for.</param>
    /// <returns>A warning if a pod did not become ready in time.</returns>
    public async Task<string?> AwaitReplicasAsync(DateTime since, CancellationToken cancel)
    {
        V1Pod? starting = null;
        await new Poll(PollEvery, UntilReplicasAreReady, time).UntilAsync(
            async () => (starting = await StartingAsync(since, cancel)) is null,
            cancel
        );
        return starting is null
            ? null
            : $"the pod {NodeDrain.NameOf(starting)} is not ready, and only a PodDisruptionBudget would keep its other replicas from eviction";
    }

    /// <param name="leaves">See <see cref="NodeDrain.Leaves"/>.</param>
    /// <returns>A few words on what was evicted.</returns>
    /// <exception cref="ClusterException">A pod cannot be evicted in time.</exception>
    public async Task<string> DrainAsync(IReadOnlyList<string> leaves, TimeSpan timeout, CancellationToken cancel)
    {
        if ((await _nodes.GetAsync(null, node, cancel)).GetLabel(Excluded) is null)
            await LabelAsync(Ours, cancel);
        var evicted = await new NodeDrain(api, node, time) { Mark = Cordoned, Leaves = leaves }.RunAsync(timeout, cancel);
        // The evicted pods' successors wait for their volumes, and only a running node lets go of them. A DaemonSet's may stay.
        await new Poll(PollEvery, UntilDetached, time).UntilAsync(
            async () => (await _nodes.GetAsync(null, node, cancel)).Status?.VolumesAttached is null or [],
            cancel
        );
        return evicted;
    }

    /// <summary>No disruption budget protects a DaemonSet, so only this keeps it from losing the next node too.</summary>
    /// <returns>A pod that did not become ready in time; null if there is none.</returns>
    public async Task<string?> AwaitDaemonsAsync(CancellationToken cancel)
    {
        V1Pod? starting = null;
        await new Poll(PollEvery, UntilReplicasAreReady, time).UntilAsync(async () => (starting = await FindAsync()) is null, cancel);
        return starting is null ? null : NodeDrain.NameOf(starting);

        async Task<V1Pod?> FindAsync() =>
            (await api.Resources<V1Pod>().ListAsync(new(FieldSelector: $"spec.nodeName={node}"), cancel)).Items.FirstOrDefault(pod =>
                !pod.IsReady && NodeDrain.ControllerOf(pod)?.Kind == "DaemonSet"
            );
    }

    /// <summary>A node that has crashed or had no time to report its shutdown is still Ready. A renewed Lease is news.</summary>
    public async Task<bool> AwaitHeartbeatAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var before = await RenewedAsync();
        return await new Poll(PollEvery, timeout, time).UntilAsync(async () => await RenewedAsync() != before, cancel);

        async Task<DateTime?> RenewedAsync() => (await api.Resources<V1Lease>().FindAsync("kube-node-lease", node, cancel))?.Spec.RenewTime;
    }

    /// <returns>A remark if it stays cordoned, else nothing.</returns>
    public async Task<string> ReturnAsync(CancellationToken cancel)
    {
        if ((await _nodes.FindAsync(null, node, cancel))?.GetLabel(Excluded) == Ours)
            await LabelAsync(null, cancel);
        return await new NodeDrain(api, node, time) { Mark = Cordoned }.UncordonAsync(cancel);
    }

    private Task LabelAsync(string? value, CancellationToken cancel) =>
        Retry.IdempotentAsync(
            () => _nodes.MergePatchAsync(null, node, new { metadata = new { labels = new JsonObject { [Excluded] = value } } }, cancel),
            cancel
        );

    private async Task<V1Pod?> StartingAsync(DateTime since, CancellationToken cancel)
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
                && pod.Metadata.CreationTimestamp >= since
            );
            if (starting is not null)
                return starting;
        }
        return null;

        static string? OwnerOf(V1Pod pod) =>
            NodeDrain.ControllerOf(pod) is { Kind: "ReplicaSet" or "StatefulSet" } owner ? owner.Uid : null;
    }
}
