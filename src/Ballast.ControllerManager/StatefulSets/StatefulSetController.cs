using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ControllerManager.ControllerRevisions;
using Ballast.ControllerManager.Expectations;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.StatefulSets;

/// <summary>Keeps the pods of each StatefulSet: each with a name, a host name and volumes of its own, never two of one name.</summary>
public sealed class StatefulSetController : ObjectController<V1StatefulSet>
{
    private readonly ResourceClient<V1Pod> _podClient;
    private readonly ControllerExpectations _expectations;
    private readonly OwnedPods<V1StatefulSet> _pods;
    private readonly PodControl _control;
    private readonly VolumeClaims _claims;
    private readonly RevisionHistory<V1StatefulSet> _history;

    public StatefulSetController(ControllerContext context)
        : base(context, "statefulset", context.Options.ConcurrentStatefulSetSyncs)
    {
        _podClient = context.Client.Resources<V1Pod>();
        _expectations = new ControllerExpectations(context.Client, context.Informers.For<V1Pod>());
        _control = new PodControl(context, _expectations, Message);
        _pods = new OwnedPods<V1StatefulSet>(context, set => LabelSelector.From(set.Spec.Selector), Queue);
        _claims = new VolumeClaims(context, Queue);
        _history = new RevisionHistory<V1StatefulSet>(context, "controller.kubernetes.io/hash", Queue);
        Measure("unavailable_replicas", "Number of pods that are missing or unavailable.", set =>
            Math.Max(0, (set.Spec.Replicas ?? 1) - (set.Status?.AvailableReplicas ?? 0))
        );
        Measure("max_unavailable", "Number of pods that a rollout may take down at once.", set =>
            Math.Max(1, PodShare.Of(set.Spec.UpdateStrategy?.RollingUpdate?.MaxUnavailable ?? 1, set.Spec.Replicas ?? 1, roundUp: false))
        );
    }

    private void Measure(string name, string help, Func<V1StatefulSet, int> read) =>
        Context.Metrics.Gauge(
            "statefulset_controller_statefulset_" + name,
            help,
            ["statefulset_namespace", "statefulset_name", "pod_management_policy"],
            () => Items.List().Select(set => new Sample(read(set), set.Namespace(), set.Name(), set.Spec.PodManagementPolicy ?? ""))
        );

    private protected override void Forget(ObjectKey key) => _expectations.Forget(key);

    private protected override async Task SyncAsync(V1StatefulSet set, CancellationToken cancel)
    {
        if (!await _expectations.AreSatisfiedAsync(set, cancel))
            return; // the pod that the cache does not show yet triggers the next sync
        var revisions = await _history.ClaimAsync(set, LabelSelector.From(set.Spec.Selector), cancel);
        if (set.Metadata.DeletionTimestamp is not null && !revisions.Exists(r => r.Metadata.Name == set.Status?.UpdateRevision))
            return; // the garbage collector has deleted or orphaned its history, which must not be written anew
        var pods = await _pods.ClaimAsync(set, p => set.OrdinalOf(p) is not null, cancel);
        if (await _history.RecordAsync(set, set.Spec.Template, revisions, set.Status?.CollisionCount, cancel) is not { } update)
        {
            await ReportAsync(set, (set.Status ?? new()) with { CollisionCount = (set.Status?.CollisionCount ?? 0) + 1 }, cancel);
            return; // that triggers the next sync, which tries the next name
        }
        var current = revisions.Find(r => r.Metadata.Name == set.Status?.CurrentRevision) ?? update;
        var failure = set.Metadata.DeletionTimestamp is null ? await ManageAsync(set, pods, current, update, cancel) : null;
        var status = StatefulSetStatus.Of(set, pods, current.Name(), update.Name(), Context.Now, Context.Options.Gates.Version);
        await ReportAsync(set, status with { Conditions = BackoffCondition.In(status.Conditions, failure, Context.Now) }, cancel);
        await TruncateAsync(set, pods, revisions, [current.Metadata.Name, update.Metadata.Name], cancel);
        _pods.WakeWhenAvailable(set, pods, set.Spec.MinReadySeconds);
        if (failure is not null)
            throw failure;
    }

    /// <returns>The failure that kept it from finishing, if any.</returns>
    private async Task<Exception?> ManageAsync(
        V1StatefulSet set,
        List<V1Pod> pods,
        V1ControllerRevision current,
        V1ControllerRevision update,
        CancellationToken cancel
    )
    {
        try
        {
            var replicas = new Replicas(set, pods, Context.Now, ordinal => _claims.AreFree(set, ordinal));
            var step = replicas.Next(update.Metadata.Name);
            var mayScaleDown = replicas.MayScaleDown;
            List<V1Pod> ordered = [.. pods.OrderBy(pod => set.OrdinalOf(pod))];
            var (_, unkept) = await SlowStart.RunAsync(ordered.Count, i => KeepAsync(set, ordered[i], mayScaleDown, cancel));
            // Missing replicas come back whatever fails for others. Nothing that runs is deleted before its claims have their owners.
            if (unkept is not null && mayScaleDown)
                return unkept;
            var heldBack = HeldBack(set, pods, current);
            var former = new Lazy<V1PodTemplateSpec>(() => RevisionData.TemplateOf(current));
            V1Pod PodOf(int ordinal) =>
                ordinal < (long)set.FirstOrdinal + heldBack
                    ? set.NewPod(ordinal, former.Value, current.Metadata.Name)
                    : set.NewPod(ordinal, set.Spec.Template, update.Metadata.Name);
            var (prepared, unprepared) = await PrepareAsync(set, step.Create, cancel);
            var create = prepared.Select(ordinal => new NewPod(set.PodName(ordinal), () => PodOf(ordinal))).ToList();
            var failure = await _control.ApplyAsync(set, create, step.Delete, cancel);
            return unkept ?? unprepared ?? failure?.Cause;
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            return e;
        }
    }

    /// <summary>
    /// How many of the lowest pods come back at the former revision: those below the partition, or without one, those that a rollout has
    /// yet to reach.
    /// </summary>
    private static int HeldBack(V1StatefulSet set, List<V1Pod> pods, V1ControllerRevision current) =>
        set.Spec.UpdateStrategy switch
        {
            { RollingUpdate: { } rolling } => rolling.Partition ?? 0,
            { Type: "RollingUpdate" } => pods.Count(p => !p.IsTerminating && p.Revision == current.Metadata.Name),
            _ => 0,
        };

    /// <summary>Repairs outside changes to a pod's identity and claims.</summary>
    private async Task KeepAsync(V1StatefulSet set, V1Pod pod, bool mayScaleDown, CancellationToken cancel)
    {
        var ordinal = set.OrdinalOf(pod)!.Value;
        if (pod.Status?.Phase == "Pending" && set.Wants(ordinal))
            await _claims.EnsureAsync(set, ordinal, cancel);
        // While a scale-down is held, the surplus pod may be the only healthy one, and a drain must not take its data.
        if (mayScaleDown || !ClaimOwners.GoWith(set, pod))
            await _claims.SetOwnersAsync(set, pod, ordinal, cancel);
        if (pod.HasIdentityLabel || pod.IsTerminating)
            return;
        await _podClient.MergePatchAsync(
            pod.Metadata.NamespaceProperty,
            pod.Metadata.Name,
            new V1Pod
            {
                Metadata = new() { Uid = pod.Metadata.Uid, Labels = set.IdentityLabels(ordinal) },
            },
            cancel
        );
        Context.Events.Event(set, EventType.Normal, "SuccessfulUpdate", Message("update", set.Metadata.Name, pod.Metadata.Name, null));
    }

    /// <returns>The ordinals that have their claims, and why the others do not.</returns>
    private async Task<(IEnumerable<int> Prepared, Exception? Failure)> PrepareAsync(
        V1StatefulSet set,
        IReadOnlyList<int> ordinals,
        CancellationToken cancel
    )
    {
        var isPrepared = new bool[ordinals.Count];
        var (_, failure) = await SlowStart.RunAsync(ordinals.Count, async i =>
        {
            await PrepareAsync(set, ordinals[i], cancel);
            isPrepared[i] = true;
        });
        return (ordinals.Where((_, i) => isPrepared[i]), failure);
    }

    private async Task PrepareAsync(V1StatefulSet set, int ordinal, CancellationToken cancel)
    {
        try
        {
            await _claims.EnsureAsync(set, ordinal, cancel);
        }
        catch (InvalidOperationException e)
        {
            Context.Events.Event(
                set,
                EventType.Warning,
                "FailedCreate",
                Message("create", set.Metadata.Name, set.PodName(ordinal), e.Message)
            );
            throw;
        }
    }

    private Task ReportAsync(V1StatefulSet set, V1StatefulSetStatus status, CancellationToken cancel) =>
        Json.SameStatus<V1StatefulSet, V1StatefulSetStatus>(set.Status, status)
            ? Task.CompletedTask
            : Client.ReportAsync(set with { Status = status }, cancel);

    /// <summary>Revisions that no pod has and no rollout needs are history. So many are kept, or all if the limit is negative.</summary>
    private Task TruncateAsync(
        V1StatefulSet set,
        List<V1Pod> pods,
        List<V1ControllerRevision> revisions,
        IEnumerable<string> needed,
        CancellationToken cancel
    )
    {
        var live = pods.Select(p => p.Revision).Concat(needed).ToHashSet();
        var history = revisions.FindAll(r => !live.Contains(r.Metadata.Name));
        var limit = set.Spec.RevisionHistoryLimit ?? 10;
        return _history.TruncateAsync(history, limit < 0 ? 0 : history.Count - limit, cancel);
    }

    private static string Message(string verb, string owner, string? pod, string? error) =>
        $"{char.ToUpperInvariant(verb[0])}{verb[1..]} Pod {pod} in StatefulSet {owner} "
        + (error is null ? "successful" : $"failed error: {error}");
}
