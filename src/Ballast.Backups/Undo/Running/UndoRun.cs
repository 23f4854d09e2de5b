using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.Undo.Planning;
using Ballast.Client;
using k8s.Autorest;

namespace Ballast.Backups.Undo.Running;

/// <summary>Carries out a plan. Each method of a step returns what it waits for, or null when it is done.</summary>
/// <param name="live">As the plan has seen it.</param>
internal sealed class UndoRun(
    IReadOnlyList<UndoStep> plan,
    ClusterState live,
    ApiClient api,
    UndoOptions options,
    ISteps steps,
    TimeProvider time
)
{
    private readonly Rounds _rounds = new(steps, options.Timeout, time);
    private readonly Dictionary<ObjectId, UndoStep> _steps = plan.ToDictionary(step => step.Item.Id);
    private readonly HashSet<UndoStep> _deleted = [];
    private readonly HashSet<UndoStep> _written = [];

    private Dependents Dependents => field ??= new(_steps, live, api);

    public async Task RunAsync(CancellationToken cancel)
    {
        var restoring = plan.Where(s => s.Restores);
        var pruning = plan.Where(s => s is { Action: UndoAction.Delete, Cause: null });
        await _rounds.RunAsync("Keep the volumes", restoring.Where(MustHold), HoldAsync, cancel);
        await _rounds.RunAsync("Keep the dependents", restoring.Where(step => step.Spared.Count > 0), SpareAsync, cancel);
        await _rounds.RunAsync("Delete later webhooks and policies", pruning.Where(s => Kinds.IsPolicy(s.Item.Kind)), PruneAsync, cancel);
        await _rounds.RunAsync("Restore the objects", restoring.Where(step => step.WritesObject), WriteAsync, cancel);
        await _rounds.RunAsync("Link owners and volumes", restoring, LinkAsync, cancel);
        // What is newer may be all that works until the old is back.
        if (_rounds.Failed.Count == 0)
            await _rounds.RunAsync("Delete what came later", pruning.Where(step => !step.Done), PruneAsync, cancel);
        else if (pruning.Any(step => !step.Done))
            steps.Warn("what came later is deleted only once all else is back");
        foreach (var step in plan.Where(step => step.Cause is not null))
            step.Done = _steps[step.Cause!.Value].Done;
    }

    private static bool MustHold(UndoStep step) =>
        step.Volume is not null && (step.Action == UndoAction.Create || step.Item.Kind == Kinds.Volume);

    private static void RequireAsPlanned(UndoStep step, ApiObject? found)
    {
        if (found is null || step.Live?.Uid != found.Uid || !HasContent(found, Content.Of(step.Live)))
            throw new ClusterException("it has changed since the plan: run the command again");
    }

    private static bool HasContent(ApiObject found, JsonObject content) =>
        FieldChange.Between(Content.Of(found), content, showsSecrets: true) is [];

    private RetainedVolume VolumeOf(UndoStep step) => new(step.Volume!, step.Item.Kind == Kinds.Claim ? step.Item.Id : null, api);

    private async Task<Wait?> HoldAsync(UndoStep step, CancellationToken cancel)
    {
        await VolumeOf(step).HoldAsync(cancel);
        return null;
    }

    private async Task<Wait?> SpareAsync(UndoStep step, CancellationToken cancel)
    {
        await Dependents.FreeAsync(step, cancel);
        return null;
    }

    private async Task<Wait?> WriteAsync(UndoStep step, CancellationToken cancel)
    {
        // A controller may have given them their owner back, or deleted them.
        await Dependents.FreeAsync(step, cancel);
        var found = await step.Item.FindAsync(api, cancel);
        if (step.Action != UndoAction.Revert && found is { Document.IsBeingDeleted: true })
            return await AwaitDeletionAsync(step, found, cancel);
        // Only once the set is gone. Its controller may not have seen its deletion yet, and a pod that it made again would be orphaned.
        foreach (var pod in _deleted.Contains(step) ? step.Displaced : [])
            await pod.Resource.On(api).TryDeleteAsync(pod.Id.Namespace, pod.Id.Name, pod.Uid, cancel);
        if (Predecessor(step) is { } first)
            return new($"it waits for {first.Object}", WaitKind.OtherStep);

        if (step.Action == UndoAction.Replace && found is not null && !_deleted.Contains(step))
        {
            // A policy may have come since the plan. Then it is better to keep the wrong object than to have none.
            await new DryRuns(api).CreateAsync(step, cancel);
            await DeleteAsync(step, found, Kinds.IsReplacedWithPods(step.Item.Kind) ? "Background" : "Orphan", cancel);
            _deleted.Add(step);
            return await WriteAsync(step, cancel);
        }
        if (found is not null || step.Action == UndoAction.Revert)
            await RevertAsync(step, found, cancel);
        else if (await CreateWithinLimitsAsync(step, cancel) is { } refused)
            return refused;
        if (step is { Action: UndoAction.Create, Item.Kind: Kinds.Claim, Volume: not null } && found?.Phase != "Bound" && GetsLimits(step))
            return new("it is not bound yet");
        _written.Add(step);
        return null;
    }

    /// <summary>A LimitRange also refuses the binder's update of a claim that is too large.</summary>
    private bool GetsLimits(UndoStep claim) =>
        plan.Any(step => step is { Action: UndoAction.Create, Item.Kind: "LimitRange" } && step.Namespace == claim.Namespace);

    /// <summary>A step that must be written first, and is not.</summary>
    /// <exception cref="ClusterException">One that it cannot do without has failed.</exception>
    private UndoStep? Predecessor(UndoStep step)
    {
        var needed = step.Needs.Select(_steps.GetValueOrDefault).OfType<UndoStep>().Where(IsPending).ToList();
        // A workload does without its history.
        if (needed.Find(other => _rounds.Failed.Contains(other) && !Kinds.IsRevision(other.Item.Kind)) is { } failed)
            throw new ClusterException($"it needs {failed.Object}");
        var admitted = step.Action == UndoAction.Create && Kinds.IsPolicy(step.Item.Kind) ? plan.Where(WasAdmittedEarlier) : [];
        return needed.Concat(admitted).FirstOrDefault(other => !_rounds.Failed.Contains(other));

        bool IsPending(UndoStep other) => other.Action == UndoAction.Create && !_written.Contains(other);

        // A policy may refuse what is older than it. But the pods of workloads should get a LimitRange's defaults.
        bool WasAdmittedEarlier(UndoStep other) =>
            IsPending(other)
            && !Kinds.IsPolicy(other.Item.Kind)
            && (step.Namespace.Length == 0 || other.Namespace == step.Namespace)
            && string.CompareOrdinal(other.Item.Created, step.Item.Created) <= 0
            && (step.Item.Kind != "LimitRange" || other.Item.Kind is Kinds.Claim or "Pod");
    }

    private async Task<Wait> AwaitDeletionAsync(UndoStep step, ApiObject old, CancellationToken cancel)
    {
        if (old.Kind == Kinds.Claim && live.FindLasting(new(Kinds.Namespace, null, step.Namespace)) is not null)
            return _rounds.Ask(step, $"the old one terminates until no pod uses it: {HowToStop(old)}");
        // Those keep a volume from being pulled from under a pod.
        var byProtection = old.Document.Finalizers.ToLookup(finalizer => finalizer.Contains("kubernetes.io/", StringComparison.Ordinal));
        var others = byProtection[false].Except(["orphan", "foregroundDeletion"]).ToList();
        if (others.Count == 0 || old.Kind is Kinds.Definition or Kinds.Volume)
            return new("the old one is still terminating");
        if (options.RemoveFinalizers)
        {
            var kept = new JsonArray([.. old.Document.Finalizers.Except(others).Select(finalizer => (JsonNode)finalizer)]);
            await old.PatchAsync(api, new() { ["metadata"] = new JsonObject { ["finalizers"] = kept } }, cancel);
        }
        return new($"the old one waits for {string.Join(", ", others)}; --remove-finalizers skips that clean-up");
    }

    private string HowToStop(ApiObject claim) =>
        StatefulSets.HowToStop(claim.Id, live) is { } how
            ? $"{how}. If you only delete the pod, it gets a new, empty claim"
            : "scale its workload to 0, or delete the pod";

    /// <summary>What is older than a LimitRange may be beyond it, and no second run would help.</summary>
    private async Task<Wait?> CreateWithinLimitsAsync(UndoStep step, CancellationToken cancel)
    {
        try
        {
            await CreateAsync(step, cancel);
            return null;
        }
        catch (HttpOperationException refused)
            when (refused.IsForbidden
                && step.Item.Kind is Kinds.Claim or "Pod"
                && live.In(step.Namespace).Where(item => item.Kind == "LimitRange").ToList() is [_, ..] limits
            )
        {
            // The Status has no cause that says who has refused.
            var remedy = $"delete {string.Join(" or ", limits)}, run this again, and then undo that too";
            return new($"{refused.StatusMessage}; if that is a LimitRange's limit, {remedy}", WaitKind.Refused);
        }
    }

    private async Task CreateAsync(UndoStep step, CancellationToken cancel)
    {
        if (step is { Item.Kind: Kinds.Claim, Volume: not null })
            await VolumeOf(step).ReserveAsync(cancel);
        // A ReplicaSet starts its pods at once, so its Deployment must be able to follow.
        foreach (var owner in Kinds.IsRevision(step.Item.Kind) ? step.Item.Owners : [])
        {
            if (_steps.GetValueOrDefault(live.IdOf(owner, step.Item)) is { Action: UndoAction.Create } workload)
                await new DryRuns(api).CreateAsync(workload, cancel);
        }
        try
        {
            await step.Item.Resource.On(api).CreateDocumentAsync(step.Created!, UndoStep.Manager, cancel);
        }
        catch (HttpOperationException refused)
            when (step.Item.Kind == "Service" && ServiceAddresses.GiveUp(step.Created!, refused) is { } lost)
        {
            // With the old uid, the next undo would take the other address for an edit.
            Creation.MakeCopy(step.Created!);
            step.Problem = step.Problem is null ? lost : $"{step.Problem}; {lost}";
            await CreateAsync(step, cancel);
            return;
        }
        if (step.Item.Kind == "Service")
            step.Problem = await ServiceAddresses.RestoreExternalAsync(step.Item, api, cancel) ?? step.Problem;
    }

    private async Task RevertAsync(UndoStep step, ApiObject? found, CancellationToken cancel)
    {
        if (found is null)
            throw new ClusterException("it was deleted since the plan: run the command again");
        if (step is { Item.Kind: Kinds.Claim, Volume: { } volume } && found.Spec("volumeName") != volume.Id.Name)
            throw new ClusterException(VolumeData.NameTaken(found, volume, isRetained: true, live));
        // An earlier attempt may have got through without its answer.
        var wanted = Content.ToRevert(step.Item, found);
        var isRestored = step.Action != UndoAction.Revert && (found.Uid == step.Created!.Uid || Kinds.IsRevision(found.Kind));
        if (isRestored || HasContent(found, wanted))
            return;
        // Each new namespace gets that one at once.
        if (step is not { Action: UndoAction.Create, Item.Id: { Kind: "ServiceAccount", Name: "default" } })
            RequireAsPlanned(step, found);
        await found.Resource.On(api).UpdateDocumentAsync(Content.Onto(found, wanted), UndoStep.Manager, dryRun: false, cancel);
    }

    private async Task<Wait?> LinkAsync(UndoStep step, CancellationToken cancel)
    {
        if (await step.Item.FindAsync(api, cancel) is not { } found)
            return Kinds.IsRevision(step.Item.Kind) ? Done() : throw new ClusterException("something has deleted it again");
        var added = new List<JsonObject>();
        var gone = new List<string>();
        foreach (var reference in OwnerLinks.Missing(step.Item, found, live, step.Disowned).Select(owner => owner.DeepClone().AsObject()))
        {
            reference["uid"] = await UidOfAsync(live.IdOf(reference, step.Item), cancel);
            if (reference["uid"] is not null)
                added.Add(reference);
            else
                gone.Add($"{reference.Kind} {reference["name"]}");
        }
        if (OwnerLinks.Patch(step.Item, found, added, step.Disowned) is { Count: > 0 } patch)
            await found.PatchAsync(api, patch, cancel);
        await Dependents.LinkAsync(step, found.Uid, cancel);
        if (gone.Count > 0)
            _rounds.Tell(step, step.Note = $"without its owner {string.Join(", ", gone)}, which is gone");
        return step is { Item.Kind: Kinds.Claim, Volume: not null } && await VolumeOf(step).ReleaseHoldAsync(found.Uid, cancel) is { } why
            ? new(why)
            : Done();

        Wait? Done()
        {
            step.Done = step is not { Action: UndoAction.Link, Problem: not null };
            return null;
        }
    }

    /// <summary>Null if that owner is gone or going, by itself or by this plan.</summary>
    private async Task<string?> UidOfAsync(ObjectId owner, CancellationToken cancel) =>
        live.ResourceOf(owner.Kind) is { } resource
        && _steps.GetValueOrDefault(owner)?.Action != UndoAction.Delete
        && await resource.On(api).FindDocumentAsync(owner.Namespace, owner.Name, cancel) is { IsBeingDeleted: false } found
            ? found.Uid
            : null;

    private async Task<Wait?> PruneAsync(UndoStep step, CancellationToken cancel)
    {
        if (await step.Item.FindAsync(api, cancel) is { Document.IsBeingDeleted: false } found)
            await DeleteAsync(step, found, Dependents.PropagationOf(found), cancel);
        await Dependents.CollectAsync(step.Item, [], cancel);
        step.Done = true;
        return null;
    }

    private Task<bool> DeleteAsync(UndoStep step, ApiObject found, string propagation, CancellationToken cancel)
    {
        RequireAsPlanned(step, found);
        return found.Resource.On(api).TryDeleteAsync(found.Id.Namespace, found.Id.Name, found.Uid, cancel, propagation);
    }
}
