using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.ApplySets;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;

namespace Ballast.Backups.Undo.Planning;

/// <summary>Why the API would not revert an object.</summary>
/// <param name="IsReplaceable">It would create the old form, if the present one were gone.</param>
internal sealed record Refusal(string Why, bool IsReplaceable);

/// <summary>
/// Compares the past with the present. It is a pure function, and keeps no record, so the plan after an interruption is just what is left.
/// </summary>
internal sealed record UndoPlanner(ClusterState Past, ClusterState Live, UndoOptions Options, DateTimeOffset Now)
{
    /// <summary>Deleting one of these deletes data.</summary>
    private static readonly string[] Irreplaceable = [Kinds.Claim, Kinds.Volume, Kinds.Namespace, Kinds.Definition];

    /// <summary>Those that were deleted since, as they were last, by name.</summary>
    public IReadOnlyDictionary<string, ApiObject> DeletedVolumes { get; init; } = new Dictionary<string, ApiObject>();

    /// <inheritdoc cref="VolumeData.Unknown"/>
    public IReadOnlyCollection<string> UnknownVolumes { get; init; } = [];

    public IReadOnlyDictionary<ObjectId, Refusal> Refusals { get; init; } = new Dictionary<ObjectId, Refusal>();

    /// <exception cref="ClusterException">A name matches nothing, or a protected object would be deleted.</exception>
    public List<UndoStep> Plan(ObjectSelection selection)
    {
        var volumes = new VolumeData(Past, Live, DeletedVolumes) { Unknown = UnknownVolumes };
        var scope = new UndoScope(Past, Live, volumes, selection);
        var state = new OperatorState(Live, selection);
        var plan = new OrderedDictionary<ObjectId, UndoStep>();
        foreach (var item in scope.Then.Where(item => !Derived.Is(item, Past)))
        {
            if (StepFor(item, scope, volumes) is { } step)
                plan[item.Id] = (step.WritesObject || step.Problem is not null) && state.WhyLeft(item) is { } why ? Skip(item, why) : step;
        }
        HoldBackSets(plan);
        new Pruning(Past, Live, Options, state, plan).Plan(scope);
        KeepVolumesOfPruned(plan, scope);
        foreach (var revision in scope.Then.Where(item => IsNeededRevision(item, plan)).ToList())
            plan[revision.Id] = Create(revision, CreationOf(revision));
        foreach (var step in plan.Values)
            step.Needs.AddRange(NeedsOf(step));
        foreach (var step in plan.Values.Where(step => step.WritesObject))
            Spare(step, plan);
        new Leftovers(Past, Live, plan).Name(scope);
        return
        [
            .. plan.Values.OrderBy(step => (!step.Restores, step.Action == UndoAction.Skip)).ThenBy(StageOf),
            .. scope.Unreadable.Select(kind => Unreadable(Past.ResourceOf(kind.Key)!, kind.Value)),
        ];
    }

    /// <summary>As for manifests. But no pod may start before its policy and claim, and a new quota refuses all at first.</summary>
    private static int StageOf(UndoStep step) =>
        step.Item.Kind switch
        {
            "ServiceAccount" or "NetworkPolicy.networking.k8s.io" or Kinds.Volume or Kinds.Claim => ManifestSet.StageOf(Kinds.Definition),
            "ResourceQuota" when step.Action == UndoAction.Create => int.MaxValue,
            var kind => ManifestSet.StageOf(kind),
        };

    private static UndoStep Unreadable(ApiResource resource, string why) =>
        new(UndoAction.Skip, resource.Of(new() { ["metadata"] = new JsonObject { ["name"] = "*" } }))
        {
            Problem = $"they cannot be read: {why}",
        };

    private static UndoStep Skip(ApiObject item, string note) => new(UndoAction.Skip, item) { Note = note };

    /// <summary>A set would make an empty claim in place of one that the plan cannot bring back.</summary>
    private void HoldBackSets(OrderedDictionary<ObjectId, UndoStep> plan)
    {
        foreach (var step in plan.Values.Where(step => step.WritesObject).ToList())
        {
            var claims = StatefulSets.Below(step.Item, Past).SelectMany(set => StatefulSets.ClaimsOf(set, Past));
            if (claims.FirstOrDefault(IsLeftOut) is { } missing)
                plan[step.Item.Id] = new(UndoAction.Skip, step.Item) { Problem = $"it would start empty without {missing}" };
        }

        bool IsLeftOut(ApiObject claim) =>
            plan.GetValueOrDefault(claim.Id) is { Action: UndoAction.Skip, Problem: not null } && Live.FindLasting(claim.Id) is null;
    }

    /// <summary>Their old policy would delete the data along with the claim.</summary>
    private void KeepVolumesOfPruned(OrderedDictionary<ObjectId, UndoStep> plan, UndoScope scope)
    {
        foreach (var step in plan.Values.Where(step => step is { Action: UndoAction.Revert, Item.Kind: Kinds.Volume }).ToList())
        {
            if (VolumeData.ClaimOf(step.Live!) is not { } claim || plan.GetValueOrDefault(claim)?.Action != UndoAction.Delete)
                continue;
            var kept = Revert(step.Item, step.Live!, scope, volume: null, isClaimPruned: true)!;
            if (kept.Action == UndoAction.Skip && step.Disowned.Count > 0)
                kept = new(UndoAction.Link, step.Item) { Note = kept.Note };
            kept.Disowned.AddRange(step.Disowned);
            plan[step.Item.Id] = kept;
        }
    }

    private UndoStep? StepFor(ApiObject item, UndoScope scope, VolumeData volumes)
    {
        // A volume may be younger than the moment, and still have a claim's data.
        if (Past.Find(item.Id) is not null && Past.FindLasting(item.Id) is null)
            return Live.Find(item.Id) is null ? Skip(item, "it was being deleted then") : null;
        if (Live.FindLasting(item.Id) is { } present)
            return item.Kind == Kinds.Claim ? RevertClaim(item, present, scope, volumes) : Revert(item, present, scope, volume: null);
        return item.Kind switch
        {
            Kinds.Claim => CreateClaim(item, volumes),
            Kinds.Volume => CreateVolume(volumes.Last(item.Id.Name)!, volumes),
            "Pod" when item.Spec("restartPolicy") != "Always" => Skip(item, "it would run a second time"),
            "Secret" when IsJoinToken(item) => Skip(item, "a deleted join token stays invalid; ballast token create makes another"),
            Kinds.Job when HasExpired(item) => Skip(item, "its ttlSecondsAfterFinished has run out"),
            "ServiceAccount" when !Options.NewUids && HasPods(item) => Create(
                item,
                CreationOf(item) with
                {
                    Note = "the tokens of its pods are valid again",
                }
            ),
            _ => Create(item, CreationOf(item)),
        };
    }

    private static bool IsJoinToken(ApiObject item) =>
        item.Kind == "Secret" && item.Document.StringAt("type") == "bootstrap.kubernetes.io/token";

    private bool HasPods(ApiObject account) =>
        Live.In(account.Id.Namespace).Any(item => item.Kind == "Pod" && item.Spec("serviceAccountName") == account.Id.Name);

    private bool HasExpired(ApiObject job) =>
        job.Document.ObjectAt("spec").LongAt("ttlSecondsAfterFinished") is { } seconds && Creation.EndOf(job)?.AddSeconds(seconds) <= Now;

    private Creation CreationOf(ApiObject item) =>
        Creation.Of(item, Options, skipsCleanUp: Options.RemoveFinalizers && Live.Find(item.Id)?.Uid == item.Uid, Now);

    private UndoStep Create(ApiObject item, Creation creation, ApiObject? volume = null) =>
        new(UndoAction.Create, item)
        {
            Created = creation.Document,
            Note = creation.Note,
            Live = Live.Find(item.Id),
            Volume = volume,
        };

    private UndoStep CreateClaim(ApiObject claim, VolumeData volumes)
    {
        // Provisioners name a volume after its claim's uid. So a claim that needs a new one is a copy, or it would get the old name.
        if (volumes.Of(claim) is not { } volume)
            return Create(claim, Creation.Copy(claim));
        if (volumes.WhyLost(volume, claim.Id) is { } lost)
        {
            if (UnknownVolumes.Contains(volume.Id.Name))
                return new(UndoAction.Skip, claim) { Problem = lost };
            var empty = Create(claim, Creation.Copy(claim));
            empty.Created!.ObjectAt("spec").Remove("volumeName");
            empty.Problem = $"it comes back empty: {lost}";
            return empty;
        }
        var creation = CreationOf(claim) with { Note = $"with the data of {volume}" };
        if (VolumeData.OtherClaimOf(volume, claim.Id) is { } other)
            creation = creation with { Note = $"{creation.Note}, as the later claim {other.Name} has left it" };
        if (Live.Find(claim.Id) is not null && volume.Spec(VolumeData.Policy) != "Retain")
            creation = creation with { Note = $"{creation.Note}, which this undo retains first: stop no pod of the claim before that" };
        creation.Document.ObjectAt("spec")["volumeName"] = volume.Id.Name;
        return Create(claim, creation, volume);
    }

    private UndoStep CreateVolume(ApiObject last, VolumeData volumes)
    {
        if (volumes.WhyLost(last, claim: null) is { } lost)
            return new(UndoAction.Skip, last) { Problem = lost };
        if (Live.Find(last.Id) is null || volumes.UserOf(last) is not { } claim)
            return Create(last, CreationOf(volumes.ToRestore(last)), last);
        return new(VolumeData.IsHeld(last) || last.Spec(VolumeData.Policy) == "Retain" ? UndoAction.Skip : UndoAction.Link, last)
        {
            Volume = last,
            Problem = $"it terminates until {claim} is deleted. Its data is retained, so both can come back then",
        };
    }

    private UndoStep? RevertClaim(ApiObject claim, ApiObject present, UndoScope scope, VolumeData volumes)
    {
        if (volumes.Of(claim) is not { } volume)
            return Revert(claim, present, scope, volume: null);
        var lost = volumes.WhyLost(volume, claim.Id);
        if (present.Spec("volumeName") == volume.Id.Name && VolumeData.OtherClaimOf(volume, claim.Id) is { } other)
            lost ??= $"it has lost the volume {volume.Id.Name} to {other.Name}, which is gone: delete this claim, and run this again";
        if (lost is null && present.Spec("volumeName") == volume.Id.Name)
            return Revert(claim, present, scope, VolumeData.IsHeld(Live.FindLasting(volume.Id)) ? volume : null);
        // The binder is about to give it the volume.
        if (lost is null && present.Uid == claim.Uid)
            return Revert(claim, present, scope, volume: null);
        var isRetained = volume.Spec(VolumeData.Policy) == "Retain" || volume.Phase is not ("Released" or "Bound");
        return new(UndoAction.Skip, claim) { Problem = lost ?? VolumeData.NameTaken(present, volume, isRetained, Live) };
    }

    private UndoStep? Revert(ApiObject item, ApiObject present, UndoScope scope, ApiObject? volume, bool isClaimPruned = false)
    {
        var kept = KeptField.Of(item, present, Past, Live, isClaimPruned);
        item = kept?.Onto(item, present) ?? item;
        var wanted = Content.ToRevert(item, present);
        var remark = Remarks.On(item, present, Live);
        // A volume does not stay with a claim that is going.
        if (kept is not null)
            remark = remark is null || item.Kind == Kinds.Volume ? kept.Note : $"{kept.Note}; {remark}";
        var diff = FieldChange.Between(Content.Of(present), wanted, Options.ShowSecrets);
        if (diff is [])
            return volume is not null || LacksLinks(item, present, scope) ? new(UndoAction.Link, item) { Volume = volume, Note = remark }
                : remark is null ? null
                : Skip(item, remark);
        // Another secret, an earlier end or fewer usages revoke it as a deletion does.
        if (IsJoinToken(item))
            return Skip(item, "a changed join token stays as it is; ballast token create makes another");

        var refusal = Refusals.GetValueOrDefault(item.Id);
        var creation = CreationOf(item);
        var mayReplace = refusal?.IsReplaceable == true && MayReplace(item, present);
        var action =
            refusal is null ? UndoAction.Revert
            : mayReplace && Options.Replace ? UndoAction.Replace
            : UndoAction.Skip;
        return new(action, item)
        {
            Reverted = wanted,
            Created = creation.Document,
            Live = present,
            Volume = volume,
            Diff = diff,
            Note = action == UndoAction.Replace ? creation.Note : remark,
            Problem = action == UndoAction.Skip ? (mayReplace ? "it needs --replace: " : "") + refusal!.Why : null,
        };
    }

    private bool MayReplace(ApiObject item, ApiObject present) =>
        !Irreplaceable.Contains(item.Kind)
        && !present.IsProtected
        && (item.Kind != "Pod" || item.Spec("restartPolicy") == "Always")
        && (!Kinds.IsReplacedWithPods(item.Kind) || Live.DependentsOf(present).All(dependent => Derived.Is(dependent, Live)));

    private bool LacksLinks(ApiObject item, ApiObject present, UndoScope scope) =>
        OwnerLinks.IsManagedByUndo(present)
        || OwnerLinks
            .Missing(item, present, Live, [])
            .Select(owner => Live.IdOf(owner, item))
            .Any(owner => Live.FindLasting(owner) is not null || (scope.Has(owner) && Past.FindLasting(owner) is not null));

    /// <summary>
    /// A workload's ReplicaSets or ControllerRevisions come back with it. Without them a paused Deployment has no pods, and a partitioned
    /// StatefulSet only knows the version that was held back.
    /// </summary>
    private bool IsNeededRevision(ApiObject item, OrderedDictionary<ObjectId, UndoStep> plan)
    {
        if (Options.NewUids || !Kinds.IsRevision(item.Kind) || Live.FindLasting(item.Id) is not null || Past.FindLasting(item.Id) is null)
            return false;
        return item
            .Owners.Where(owner => owner.BoolAt("controller") == true)
            .Select(owner => Past.IdOf(owner, item))
            .Any(owner =>
                plan.GetValueOrDefault(owner)?.Action == UndoAction.Create
                || (IsPaused(Past.Find(owner)) && IsPaused(Live.FindLasting(owner)) && HasNoPods(owner))
            );

        static bool IsPaused(ApiObject? deployment) => (deployment?.Document["spec"] as JsonObject)?.BoolAt("paused") == true;

        bool HasNoPods(ObjectId owner) => !Live.DependentsOf(Live.Find(owner)!).Any();
    }

    /// <summary>The dependents of an owner that still terminates, and the claims of pods that are being scaled away.</summary>
    private void Spare(UndoStep step, OrderedDictionary<ObjectId, UndoStep> plan)
    {
        var old = step.Live ?? step.Item;
        var dependents =
            from item in step.Action == UndoAction.Create ? Live.DependentsOf(old) : []
            where !Derived.Is(item, Live)
            select (item, owner: item.Owners.First(owner => $"{owner["uid"]}" == old.Uid));
        var claims =
            from set in StatefulSets.Below(step.Item, Past)
            from item in StatefulSets.ClaimsOf(set, Live)
            from owner in item.Owners
            where owner.Kind == "Pod"
            select (item, owner);
        step.Spared.AddRange(
            dependents
                .Concat(claims)
                .Where(pair =>
                    Live.FindLasting(pair.item.Id) is not null && plan.GetValueOrDefault(pair.item.Id)?.Action != UndoAction.Delete
                )
        );
        if (step.Spared is not [var (first, _), .. var more])
            return;
        step.AddNote($"this undo first keeps {first}{(more.Count > 0 ? $" and {more.Count} more" : "")} from being deleted");
    }

    /// <summary>Its parents, and what its controller would otherwise make anew, as an empty claim or another password.</summary>
    private IEnumerable<ObjectId> NeedsOf(UndoStep step)
    {
        var item = step.Item;
        var needed = Past.ParentsOf(item).Concat(StatefulSets.Below(item, Past).SelectMany(set => StatefulSets.ClaimsOf(set, Past)));
        if (!IsData(item) && item.Kind is not (Kinds.Namespace or Kinds.Definition))
            needed = needed.Concat(Past.DependentsOf(item).Where(dependent => IsData(dependent) && !Content.IsToken(dependent)));
        return
        [
            .. needed.Select(other => other.Id),
            .. item.Kind == Kinds.Claim && step.Volume is { } volume ? [volume.Id] : Array.Empty<ObjectId>(),
            .. Content.AccountOf(item) is { } account ? [account] : Array.Empty<ObjectId>(),
        ];

        static bool IsData(ApiObject item) => item.Kind is "Secret" or "ConfigMap" or Kinds.Claim || Kinds.IsRevision(item.Kind);
    }
}
