using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>Workloads that were at rest, and that a controller gives a new revision or other pods.</summary>
internal static class Rollouts
{
    private static readonly Dictionary<string, string> Prefixes = new()
    {
        ["apps/v1 Deployment"] = "deployments",
        ["apps/v1 ReplicaSet"] = "replicasets",
        ["apps/v1 StatefulSet"] = "statefulsets",
        ["apps/v1 DaemonSet"] = "daemonsets",
        ["v1 ReplicationController"] = "controllers",
    };

    public static IEnumerable<Finding> Between(StoredState before, StoredState after, Stage stage)
    {
        var revised = after
            .Of("replicasets.apps")
            .Concat(after.Of("controllerrevisions.apps"))
            .Where(revision => !before.Items.ContainsKey(revision.Key))
            .Select(revision => WorkloadOf(revision, before));
        var replaced = before.Of("pods").Where(pod => IsStopped(pod, after.Find(pod.Key))).ToLookup(pod => WorkloadOf(pod, before));
        return from workload in replaced.Select(pods => pods.Key).Union(revised).OfType<StoredItem>()
            where IsAtRest(workload.ToDocument(), before)
            let count = replaced[workload].Count()
            let what = count == 0 ? "it gets a new revision"
            : count == 1 ? "1 pod is replaced"
            : $"{count} pods are replaced"
            select new Finding("roll", Breaks: true, workload.Resource, workload.Name, $"{what} {stage.When}");
    }

    private static bool IsStopped(StoredItem old, StoredItem? now) =>
        old.Revision != now?.Revision
        && old.ToDocument() is { IsBeingDeleted: false } pod
        && (string?)pod["status"]?["phase"] is not ("Succeeded" or "Failed")
        && (now?.ToDocument() is not { IsBeingDeleted: false } same || same.Uid != pod.Uid);

    /// <summary>The topmost of the built-in controllers above an object; null if it has none.</summary>
    private static StoredItem? WorkloadOf(StoredItem item, StoredState state)
    {
        if (
            item.Controller is not { } owner
            || Prefixes.GetValueOrDefault($"{owner.ApiVersion} {owner.Kind}") is not { } prefix
            || state.Find($"{prefix}/{item.Name.Split('/')[0]}/{owner.StringAt("name")}") is not { } found
            || found.ToDocument().Uid != owner.StringAt("uid")
        )
            return null;
        return item.Resource == "pods" && prefix == "replicasets" ? WorkloadOf(found, state) ?? found : found;
    }

    /// <summary>A rollout that was under way goes on in the copy, and is not the upgrade's doing.</summary>
    private static bool IsAtRest(JsonObject workload, StoredState state)
    {
        var status = workload["status"] as JsonObject ?? [];
        if (workload.IsBeingDeleted || state.Find($"namespaces/{workload.Namespace}")?.ToDocument().IsBeingDeleted == true)
            return false;
        var wanted = workload.ObjectAt("spec").LongAt("replicas") ?? 1;
        return Count("observedGeneration") >= workload.Generation
            && workload.Kind switch
            {
                "DaemonSet" => Count("updatedNumberScheduled") == Count("desiredNumberScheduled") && Count("numberMisscheduled") == 0,
                "Deployment" or "StatefulSet" => Count("replicas") == wanted && Count("updatedReplicas") == wanted,
                _ => Count("replicas") == wanted,
            };

        long Count(string field) => status.LongAt(field) ?? 0;
    }
}
