using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Api;

/// <summary>The patch that syncs a pod's API status with the kubelet's. Others' fields are left alone.</summary>
internal static class PodStatusPatch
{
    private static readonly string[] Addresses = ["podIPs", "hostIPs"];

    private static readonly string[] Amounts = ["resources", "allocatedResources"];

    private static readonly string[] Owned =
    [
        "phase",
        "observedGeneration",
        "message",
        "reason",
        "hostIP",
        "hostIPs",
        "podIP",
        "podIPs",
        "startTime",
        "initContainerStatuses",
        "containerStatuses",
        "ephemeralContainerStatuses",
        "qosClass",
        .. Amounts,
    ];

    /// <summary>A strategic merge patch for <c>pods/status</c>, or null if nothing changed.</summary>
    public static JsonObject? Between(V1Pod seen, V1PodStatus known)
    {
        var before = Fields(seen.Status ?? new V1PodStatus());
        var after = Fields(known);
        var status = new JsonObject();
        foreach (var field in Owned)
        {
            if (!JsonNode.DeepEquals(before[field], after[field]))
                status[field] = after[field]?.DeepClone();
        }
        // It is immutable, and admission may have given a mirror pod other resources than its manifest has.
        if (before["qosClass"] is not null)
            status.Remove("qosClass");
        // Addresses are merged by default, which would keep those of an earlier sandbox.
        foreach (var field in Addresses.Where(field => before[field] is not null))
            status[field]?.AsArray().Add((JsonNode)new JsonObject { ["$patch"] = "replace" });
        // Upstream's kubelet reports more of them.
        foreach (var field in Amounts.Where(field => before[field] is not null))
            status[field]?.AsObject().Add("$patch", "replace");
        var over = PodConditions
            .Transient.Intersect((seen.Status?.Conditions ?? []).Select(c => c.Type))
            .Except((known.Conditions ?? []).Select(c => c.Type))
            .ToList();
        if (over.Count > 0 || !SameConditions(seen.Status?.Conditions, known.Conditions ?? []))
            status["conditions"] = new JsonArray([
                .. (after["conditions"]?.AsArray() ?? []).Select(Replacing),
                .. over.Select(type => new JsonObject { ["type"] = type, ["$patch"] = "delete" }),
            ]);
        // The uid makes the patch fail where another pod has taken the name.
        return status.Count == 0
            ? null
            : new JsonObject
            {
                ["metadata"] = new JsonObject { ["uid"] = seen.Metadata.Uid },
                ["status"] = status,
            };
    }

    /// <summary>Conditions are merged, so a reason that no longer holds has to be cleared.</summary>
    private static JsonNode Replacing(JsonNode? condition)
    {
        var fields = condition!.DeepClone().AsObject();
        fields.TryAdd("reason", null);
        fields.TryAdd("message", null);
        return fields;
    }

    private static JsonObject Fields(V1PodStatus status) => JsonCodec.Api.SerializeToNode(status)!.AsObject();

    private static bool SameConditions(IList<V1PodCondition>? before, IList<V1PodCondition> after) =>
        after.All(condition => before?.Any(b => b.Type == condition.Type && Same(b, condition)) == true);

    private static bool Same(V1PodCondition a, V1PodCondition b) =>
        (a.Status, a.Reason ?? "", a.Message ?? "", a.LastTransitionTime, a.ObservedGeneration)
        == (b.Status, b.Reason ?? "", b.Message ?? "", b.LastTransitionTime, b.ObservedGeneration);
}
