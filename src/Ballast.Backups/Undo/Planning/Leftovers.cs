using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>Completes a plan with what would still differ from the past, or be in its way, once all steps have run.</summary>
internal sealed class Leftovers(ClusterState past, ClusterState live, OrderedDictionary<ObjectId, UndoStep> plan)
{
    public void Name(UndoScope scope)
    {
        foreach (var item in scope.Then.Where(item => past.FindLasting(item.Id) is not null && !Derived.Is(item, past)))
        {
            if (plan.GetValueOrDefault(item.Id) is not { Action: UndoAction.Create or UndoAction.Replace } step)
            {
                NameMetadata(item);
                continue;
            }
            NameMissingClaims(item);
            if (item.Kind == Kinds.StatefulSet)
                NamePodsInTheWay(step);
        }
        foreach (var step in plan.Values.Where(step => step.Action == UndoAction.Revert).ToList())
            NameMissingClaims(step.Item);
    }

    private void NameMetadata(ApiObject item)
    {
        if (live.FindLasting(item.Id) is not { } present)
            return;
        foreach (var remark in Remarks.OnMetadata(item, present, live, IsLeaving))
        {
            plan.TryAdd(item.Id, new(UndoAction.Skip, item));
            plan[item.Id].AddNote(remark);
        }

        // A set owns its claims, or has its pods own them, as its retention policy says.
        bool IsLeaving(JsonObject owner) =>
            plan.GetValueOrDefault(item.Id)?.Disowned.Contains($"{owner["uid"]}") == true
            || (
                item.Kind == Kinds.Claim
                && owner.Kind is "Pod" or "StatefulSet"
                && plan.Values.Any(step =>
                    step is { WritesObject: true, Item.Kind: Kinds.StatefulSet } && StatefulSets.Uses(step.Item, item.Id)
                )
            );
    }

    private void NameMissingClaims(ApiObject workload)
    {
        var spec = workload.Kind switch
        {
            "Pod" => workload.Document["spec"],
            "CronJob.batch" => workload.Document["spec"]?["jobTemplate"]?["spec"]?["template"]?["spec"],
            Kinds.Deployment or Kinds.StatefulSet or Kinds.Job or "DaemonSet.apps" or "ReplicaSet.apps" or "ReplicationController" =>
                workload.Document["spec"]?["template"]?["spec"],
            _ => null,
        };
        foreach (var volume in spec?["volumes"] as JsonArray ?? [])
        {
            var id = new ObjectId(Kinds.Claim, workload.Id.Namespace, $"{volume?["persistentVolumeClaim"]?["claimName"]}");
            if (past.FindLasting(id) is { } claim && live.FindLasting(id) is null)
                plan.TryAdd(
                    id,
                    new(UndoAction.Skip, claim) { Problem = $"it is gone too, and {workload} cannot start without it: name it as well" }
                );
        }
    }

    /// <summary>A replaced set leaves its pods, so that its claims stay. Those that the old form does not select must go.</summary>
    private void NamePodsInTheWay(UndoStep step)
    {
        var isOwn = StatefulSets
            .InTheWayOf(step.Item, live)
            .Where(pod => plan.GetValueOrDefault(pod.Id)?.Action != UndoAction.Delete)
            .ToLookup(pod => step.Live is { } set && pod.Owners.Any(owner => $"{owner["uid"]}" == set.Uid));
        if (step.Action == UndoAction.Replace && isOwn[true].Any())
        {
            step.Displaced.AddRange(isOwn[true]);
            step.AddNote("its pods are deleted, because they have other labels");
        }
        if (isOwn[false].FirstOrDefault() is { } other)
            step.AddNote($"it does not select {other}, which has the name of one of its pods: delete that");
    }
}
