using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.Volumes;
using Ballast.Scheduler.Queue;
using k8s.Models;
using Prometheus;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>
/// A pod's node must reach its volumes. Claims that wait for a pod get their volumes with the node: one that exists, or one
/// that is provisioned there.
/// </summary>
internal sealed class VolumeBindingPlugin
    : IPreFilterPlugin,
        IFilterPlugin,
        IPreScorePlugin,
        IScorePlugin,
        IReservePlugin,
        IPreBindPlugin,
        IEnqueueExtensions
{
    private const string PluginName = "VolumeBinding";

    private static readonly Counter Failures = Metrics.CreateCounter(
        "scheduler_volume_scheduling_stage_error_total",
        "Volume scheduling stage error count",
        "operation"
    );
    private static readonly Status UnboundImmediate = Status.Unresolvable(PluginName, "pod has unbound immediate PersistentVolumeClaims");
    private static readonly (Obstacles Obstacle, string Reason)[] Reasons =
    [
        (Obstacles.NotReachable, "node(s) didn't match PersistentVolume's node affinity"),
        (Obstacles.NoVolume, "node(s) didn't find available persistent volumes to bind"),
        (Obstacles.NoRoom, "node(s) did not have enough free storage"),
        (Obstacles.VolumeGone, "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)"),
    ];

    // One for each combination.
    private static readonly Status[] Refusals =
    [
        .. Enumerable
            .Range(0, 1 << Reasons.Length)
            .Select(o =>
                Status.Unresolvable(PluginName, [.. Reasons.Where(r => ((Obstacles)o).HasFlag(r.Obstacle)).Select(r => r.Reason)])
            ),
    ];

    private readonly VolumeReservations _reservations;
    private readonly VolumeCatalog _catalog;
    private readonly Store<V1Node> _nodes;

    public VolumeBindingPlugin(ApiClient client, SharedInformerFactory informers, TimeSpan bindTimeout, TimeProvider time)
    {
        _reservations = new(client, informers, bindTimeout, time);
        _catalog = new(informers, _reservations.Volumes);
        _nodes = informers.For<V1Node>().Store;
    }

    public string Name => PluginName;

    /// <summary>Null without the gate <c>StorageCapacityScoring</c>.</summary>
    public CapacityScore? Scoring { get; init; }

    public IReadOnlyList<QueueingHint> Events { get; } =
    [
        QueueingHint.On<V1StorageClass>(ClusterEvents.StorageClass, (_, old, now) =>
            old is null || !Json.Same(old.AllowedTopologies, now.AllowedTopologies)
        ),
        QueueingHint.On<V1PersistentVolumeClaim>(ClusterEvents.PersistentVolumeClaim, (pod, _, now) => pod.Uses(now)),
        new(ClusterEvents.PersistentVolume | ClusterEvents.NodeAdded | ClusterEvents.NodeLabels),
        QueueingHint.On<V1CSIDriver>(ClusterEvents.CsiDriver, (_, old, now) =>
            old?.Spec.StorageCapacity == true && now.Spec.StorageCapacity != true
        ),
        QueueingHint.On<V1CSIStorageCapacity>(ClusterEvents.CsiStorageCapacity, (_, old, now) =>
            old is null
            || (VolumeCatalog.LargestVolume(now) is { } limit && (VolumeCatalog.LargestVolume(old) is not { } before || limit > before))
        ),
    ];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        if (pod.Claims.Count == 0)
            return Status.Skip;
        var bound = new List<V1PersistentVolume?>();
        var waiting = new List<WaitingClaim>();
        var isUnbound = false;
        foreach (var wanted in pod.Claims)
        {
            if (_reservations.Claims.Get(new(pod.Namespace, wanted.Name)) is not { } claim)
                return Status.Unresolvable(
                    Name,
                    wanted.IsEphemeral
                        ? $"waiting for ephemeral volume controller to create the persistentvolumeclaim \"{wanted.Name}\""
                        : Absent.Claim(wanted.Name)
                );
            if (Problem(pod, wanted, claim) is { } problem)
                return Status.Unresolvable(Name, problem);
            if (claim.IsBound)
                bound.Add(_reservations.Volumes.Get(new("", claim.Spec.VolumeName)));
            else if (_catalog.Find(claim) is { } found)
                waiting.Add(found);
            else
                isUnbound = true;
        }
        if (isUnbound)
            return UnboundImmediate;
        state.Write(new PodVolumes(bound, [.. waiting.OrderBy(w => w.Claim.Size)]));
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var (obstacles, _) = state.Read<PodVolumes>().On(node.Name, node.Labels);
        return obstacles == Obstacles.None ? null : Refusals[(int)obstacles];
    }

    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes) =>
        Scoring is not null && state.Find<PodVolumes>() is { Waiting.Count: > 0 } ? null : Status.Skip;

    public long Score(CycleState state, PodInfo pod, NodeInfo node) =>
        state.Find<PodVolumes>() is { } volumes ? Scoring?.Of(volumes, node) ?? 0 : 0;

    public Status? Reserve(CycleState state, PodInfo pod, string nodeName)
    {
        if (state.Find<PodVolumes>() is not { Waiting.Count: > 0 } volumes)
            return null;
        var labels = _nodes.Get("", nodeName)?.Metadata.Labels ?? new Dictionary<string, string>();
        var (obstacles, chosen) = volumes.On(nodeName, labels);
        if (obstacles != Obstacles.None)
        {
            // The node has changed since it was looked at.
            Failures.WithLabels("assume").Inc();
            return Refusals[(int)obstacles];
        }
        volumes.Held = _reservations.Hold(chosen, nodeName);
        return null;
    }

    public void Unreserve(CycleState state, PodInfo pod, string nodeName)
    {
        if (state.Find<PodVolumes>()?.Held is { } held)
            _reservations.Release(held);
    }

    public bool NeedsPreBind(CycleState state, PodInfo pod, string nodeName) => state.Find<PodVolumes>()?.Held is not null;

    public async Task<Status?> PreBindAsync(CycleState state, PodInfo pod, string nodeName, CancellationToken cancel)
    {
        try
        {
            await _reservations.BindAsync(state.Read<PodVolumes>().Held!, pod, nodeName, cancel);
            return null;
        }
        catch (Exception) when (!cancel.IsCancellationRequested)
        {
            Failures.WithLabels("bind").Inc();
            throw;
        }
    }

    /// <summary>Why the pod cannot run anywhere with this claim; null if it may.</summary>
    private static string? Problem(PodInfo pod, PodClaim wanted, V1PersistentVolumeClaim claim) =>
        claim.Status?.Phase == "Lost"
            ? $"persistentvolumeclaim \"{wanted.Name}\" bound to non-existent persistentvolume \"{claim.Spec.VolumeName}\""
        : claim.Metadata.DeletionTimestamp is not null ? $"persistentvolumeclaim \"{wanted.Name}\" is being deleted"
        : wanted.IsEphemeral && !pod.Owns(claim) ? $"PVC {ObjectKey.Of(claim)} was not created for pod {pod.Key} (pod is not owner)"
        : null;
}
