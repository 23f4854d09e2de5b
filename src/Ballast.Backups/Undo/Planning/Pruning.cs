using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>
/// Plans what is deleted: by the undo, and by the controllers that follow it. Without <c>--prune</c>, only Helm's records of later
/// revisions are.
/// </summary>
/// <param name="plan">The steps for the objects of the past, which this completes.</param>
internal sealed class Pruning(
    ClusterState past,
    ClusterState live,
    UndoOptions options,
    OperatorState state,
    OrderedDictionary<ObjectId, UndoStep> plan
)
{
    private const string DataNote = "its data may be deleted too, beyond any undo";

    /// <exception cref="ClusterException">A protected object would be deleted.</exception>
    public void Plan(UndoScope scope)
    {
        foreach (var step in plan.Values.Where(step => step.WritesObject).ToList())
            ScaleDown(step);
        var releases = scope.Then.Where(item => past.FindLasting(item.Id) is not null).Select(ReleaseOf).OfType<string>().ToHashSet();
        var later = scope.Later.Where(item => live.FindLasting(item.Id) is not null && !Derived.Is(item, live));
        // Claims last: they depend on which sets stay.
        foreach (var item in later.OrderBy(item => item.Kind == Kinds.Claim))
        {
            if (plan.GetValueOrDefault(item.Id)?.Action != UndoAction.Delete)
                plan[item.Id] = LeftOver(item, isLaterRelease: releases.Contains(ReleaseOf(item) ?? ""));
        }
        Cascade();
    }

    /// <summary>Null unless it is Helm's record of a revision.</summary>
    private static string? ReleaseOf(ApiObject item) =>
        item.Kind is "Secret" or "ConfigMap" && item.Id.Name.StartsWith("sh.helm.release.v1.", StringComparison.Ordinal)
            ? $"{item.Id.Namespace}/{item.Document.Labels?["name"]}"
            : null;

    private static UndoStep Delete(ApiObject item, string why, ObjectId? cause = null)
    {
        // Skipping it alone would still empty a protected namespace.
        if (item.IsProtected)
            throw new ClusterException($"--prune would delete {item}, which has the label {ProtectedLabel.Name}");
        return new(UndoAction.Delete, item)
        {
            Live = item,
            Cause = cause,
            Note = item.Kind is Kinds.Claim or Kinds.Volume ? $"{why}; {DataNote}" : why,
        };
    }

    private static UndoStep Keep(ApiObject item, string note) => new(UndoAction.Skip, item) { Note = note };

    private static JsonObject WithoutOwners(ApiObject item)
    {
        var document = item.Document.DeepClone().AsObject();
        document.Metadata.Remove("ownerReferences");
        return document;
    }

    private void ScaleDown(UndoStep step)
    {
        var claims = StatefulSets.Below(step.Item, past).SelectMany(set => StatefulSets.ScaledAway(set, live)).ToList();
        var problem =
            claims.Find(claim => past.FindLasting(claim.Id) is not null) is { } old
                ? $"scaling down deletes {old}, which existed then: scale it down with whenScaled set to Retain, and run this again"
            : claims is [var first, .. var more] && !options.Prune
                ? $"it needs --prune: scaling down deletes {first}" + (more.Count > 0 ? $" and {more.Count} more" : "")
            : null;
        if (problem is not null)
            plan[step.Item.Id] = new(UndoAction.Skip, step.Item) { Diff = step.Diff, Problem = problem };
        else
            claims.ForEach(claim => plan[claim.Id] = Delete(claim, $"it goes when {step.Object} is scaled down", step.Item.Id));
    }

    private UndoStep LeftOver(ApiObject item, bool isLaterRelease)
    {
        var why = past.Find(item.Id) is null ? "it did not exist then" : "it was being deleted then";
        if (item.Kind == Kinds.Volume)
            return Keep(item, $"{why}, but its data could not come back");
        if (UserOf(item) is { } set)
            return Keep(item, $"{why}, but {set} uses it");
        if (item.Controller is { } owner and not "StatefulSet")
            return Keep(item, $"{why}; it is left to its {owner}");
        if (state.WhyLeft(item) is { } left)
            return Keep(item, $"{why}, but {left}");
        if (isLaterRelease && (options.Prune || !item.IsProtected))
            return Delete(item, "Helm would take this later revision for the deployed one");
        return options.Prune ? Delete(item, why) : Keep(item, $"{why}; --prune deletes it");
    }

    /// <summary>The StatefulSet that uses this claim once the plan has run; null if none does, or it is no claim.</summary>
    private ApiObject? UserOf(ApiObject claim) =>
        claim.Kind != Kinds.Claim
            ? null
            : past.OfKind(Kinds.StatefulSet)
                .Concat(live.OfKind(Kinds.StatefulSet))
                .Where(set => set.Id.Namespace == claim.Id.Namespace)
                .Select(set => Afterwards(set.Id))
                .FirstOrDefault(set => set is not null && StatefulSets.Uses(set, claim.Id));

    private ApiObject? Afterwards(ObjectId id) =>
        plan.GetValueOrDefault(id) is { WritesObject: true } written ? written.Item
        : live.FindLasting(id) is { } present && !Goes(present, []) ? present
        : null;

    /// <summary>Whether the plan deletes it, or <see cref="Cascade"/> will.</summary>
    private bool Goes(ApiObject item, string[] below)
    {
        if (plan.GetValueOrDefault(item.Id)?.Action == UndoAction.Delete)
            return true;
        if (past.FindLasting(item.Id) is not null || below.Contains(item.Uid))
            return false;
        return live.ParentsOf(item).Any(AlsoGoes)
            || (item.Owners.Any() && item.Owners.All(owner => AlsoGoes(live.Find(live.IdOf(owner, item)))));

        bool AlsoGoes(ApiObject? above) => above is not null && Goes(above, [.. below, item.Uid]);
    }

    /// <summary>The garbage collector takes what has no owner left. What must stay is freed from its new owners first.</summary>
    private void Cascade()
    {
        var going = new Queue<(ApiObject Item, ObjectId Cause)>(
            plan.Values.Where(step => step.Action == UndoAction.Delete).Select(step => (step.Item, step.Cause ?? step.Item.Id))
        );
        var uids = going.Select(next => next.Item.Uid).ToHashSet();
        while (going.TryDequeue(out var next))
        {
            var orphans = live.DependentsOf(next.Item).Where(dependent => dependent.Owners.All(owner => uids.Contains($"{owner["uid"]}")));
            foreach (var item in live.ContentOf(next.Item).Concat(orphans).Where(item => live.FindLasting(item.Id) is not null))
            {
                if (past.FindLasting(item.Id) is { } old && !Derived.Is(old, past))
                    Disown(old, item);
                else if (!uids.Contains(item.Uid) && UserOf(item) is not null)
                    Disown(new(item.Resource, WithoutOwners(item)), item);
                else if (uids.Add(item.Uid))
                {
                    going.Enqueue((item, next.Cause));
                    if (!Derived.Is(item, live))
                        plan[item.Id] = Delete(
                            item,
                            $"it goes with {next.Item}{(state.WhyLeft(item) is null ? "" : $"; {DataNote}")}",
                            next.Cause
                        );
                }
            }
        }
    }

    private void Disown(ApiObject old, ApiObject present)
    {
        var planned = plan.GetValueOrDefault(old.Id);
        if (planned is null or { Action: UndoAction.Skip })
            plan[old.Id] = planned = new(UndoAction.Link, old)
            {
                Note = "it is freed from an owner that is deleted",
                Problem = planned?.Problem,
            };
        planned.Disowned.AddRange(present.Owners.Select(owner => $"{owner["uid"]}"));
    }
}
