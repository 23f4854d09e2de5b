using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>A pod's QoS class, derived from its containers' CPU and memory resources.</summary>
internal static class PodQos
{
    private static readonly string[] Counted = ["cpu", "memory"];

    public static string Of(JsonObject pod)
    {
        List<JsonObject?> demands = PodLevelResources.AreSet(pod.Object("spec"))
            ? [pod.Object("spec", "resources")]
            : [.. pod.Objects("spec", "containers").Concat(pod.Objects("spec", "initContainers")).Select(c => c.Object("resources"))];
        if (!demands.Any(d => Counted.Any(r => Amount(d, "requests", r) is not null || Amount(d, "limits", r) is not null)))
            return "BestEffort";
        var guaranteed = demands.All(d =>
            Counted.All(r => Amount(d, "limits", r) is { } limit && (Amount(d, "requests", r) ?? limit) == limit)
        );
        return guaranteed ? "Guaranteed" : "Burstable";
    }

    /// <summary>Null if it is absent or zero.</summary>
    private static Quantity? Amount(JsonObject? resources, string list, string resource) =>
        Quantity.TryParse(Cells.Scalar(resources.Node(list, resource)), out var quantity) && quantity.Sign > 0 ? quantity : null;
}
