using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo.Planning;

/// <summary>What stays different although an object is reverted. A plan must not pass over it.</summary>
internal static class Remarks
{
    /// <returns>Null if nothing does.</returns>
    public static string? On(ApiObject past, ApiObject present, ClusterState live)
    {
        var then = past.Document["spec"] as JsonObject ?? [];
        var now = present.Document["spec"] as JsonObject ?? [];
        return past.Kind switch
        {
            Kinds.Claim when Differs("resources") => $"it keeps its size of {now["resources"]?["requests"]?["storage"]}",
            Kinds.Volume when Differs(VolumeData.Policy) && !VolumeData.IsHeld(present) && VolumeData.WouldBeReclaimed(past, present) =>
                $"it keeps the policy {now[VolumeData.Policy]}: it has no claim, so {then[VolumeData.Policy]} would delete its data",
            Kinds.Volume when VolumeData.ClaimOf(present) is { } claim && claim != VolumeData.ClaimOf(past) => present.Phase
                is "Released"
                    or "Failed"
                ? $"it was last used by the claim {claim.Namespace}/{claim.Name}, which is gone"
                : $"it stays with the claim {claim.Namespace}/{claim.Name}",
            "Service" when Differs("clusterIP") && HasAddress(then) && HasAddress(now) => $"it keeps its address {now["clusterIP"]}",
            Kinds.Deployment when Differs("template") && then.BoolAt("paused") == true => "it is paused, so its pods stay as they are",
            Kinds.StatefulSet when Differs("template") && (string?)then["updateStrategy"]?["type"] == "OnDelete" =>
                "its strategy is OnDelete, so its pods stay as they are until you delete them",
            Kinds.StatefulSet
                when then.StringAt("podManagementPolicy") != "Parallel"
                    && live.DependentsOf(present).FirstOrDefault(IsStuck) is { } stuck =>
                $"it does not replace {stuck}, which is not ready: delete that pod afterwards",
            Kinds.StatefulSet
                when (then["updateStrategy"]?["rollingUpdate"] as JsonObject)?.LongAt("partition") > 0 && IsAtOtherRevision() =>
                $"pods below its partition stay at the revision {present.Document["status"]?["currentRevision"]}",
            "ServiceAccount" when past.Uid != present.Uid && live.In(past.Id.Namespace).FirstOrDefault(IsLockedOut) is { } pod =>
                $"it was made anew, so older pods have invalid tokens until they are replaced, such as {pod.Id.Name}",
            _ => null,
        };

        bool Differs(string field) => !JsonNode.DeepEquals(then[field], now[field]);

        static bool HasAddress(JsonObject spec) => spec.StringAt("clusterIP") is not (null or "None");

        bool IsAtOtherRevision() =>
            past.Document["status"]?["currentRevision"] is { } old
            && !JsonNode.DeepEquals(old, present.Document["status"]?["currentRevision"]);

        // A set that keeps the order waits for such a pod, also to take its update back.
        bool IsStuck(ApiObject item) =>
            item is { Kind: "Pod", Document.IsBeingDeleted: false }
            && (string?)past.Document["status"]?["updateRevision"] is { } wanted
            && item.Document.Labels?.StringAt("controller-revision-hash") != wanted
            && !(item.Document["status"]?["conditions"] as JsonArray ?? []).Any(condition =>
                ((string?)condition?["type"], (string?)condition?["status"]) is ("Ready", "True")
            );

        bool IsLockedOut(ApiObject item) =>
            item is { Kind: "Pod", Phase: "Running" }
            && item.Spec("serviceAccountName") == present.Id.Name
            && string.CompareOrdinal(item.Created, present.Created) < 0;
    }

    /// <summary>Finalizers and later owners are the business of controllers, so no undo changes them.</summary>
    /// <param name="isLeaving">Whether the plan takes this owner away.</param>
    public static IEnumerable<string> OnMetadata(ApiObject past, ApiObject present, ClusterState live, Func<JsonObject, bool> isLeaving)
    {
        var then = past.Document.Finalizers;
        var now = present.Document.Finalizers;
        var gained = present.Owners.ExceptBy(past.Owners.Select(owner => live.IdOf(owner, past)), owner => live.IdOf(owner, present));
        return
        [
            .. from owner in gained
            where !isLeaving(owner)
            select $"it keeps its new owner {owner.Kind} {owner["name"]}, and may be deleted with that",
            .. then.Except(now).Select(finalizer => $"it stays without the finalizer {finalizer}"),
            .. from finalizer in now.Except(then)
            where !finalizer.Contains("kubernetes.io/", StringComparison.Ordinal)
            select $"it keeps its new finalizer {finalizer}",
        ];
    }
}
