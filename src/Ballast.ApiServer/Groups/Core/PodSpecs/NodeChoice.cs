using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>A pod's node selector and node affinity, which a queue may set until it releases the pod (KEP-3838, KEP-2926).</summary>
internal static class NodeChoice
{
    private const string Required = "requiredDuringSchedulingIgnoredDuringExecution";

    private static readonly string[] Requirements = ["matchExpressions", "matchFields"];

    /// <summary>Undoes their changes, so that the rest of the specs can be compared.</summary>
    public static void CarryOver(JsonObject spec, JsonObject old)
    {
        spec.CarryOver("nodeSelector", old);
        if (IsSame("podAffinity") && IsSame("podAntiAffinity"))
            spec.CarryOver("affinity", old);

        bool IsSame(string field) => JsonNode.DeepEquals(spec.Node("affinity", field), old.Node("affinity", field));
    }

    /// <summary>No node may be added: admission has seen only the first choice.</summary>
    public static void CheckNarrowed(Field spec, JsonObject old)
    {
        var selector = spec["nodeSelector"];
        selector.Labels();
        if (old.Object("nodeSelector")?.Any(label => !JsonNode.DeepEquals(selector[label.Key].Value, label.Value)) == true)
            selector.Invalid("only additions to spec.nodeSelector are allowed (no mutations or deletions)");
        if (JsonNode.DeepEquals(spec["affinity"].Value, old["affinity"]))
            return;
        AffinityValidation.Check(spec["affinity"]);
        var terms = spec["affinity"]["nodeAffinity"][Required]["nodeSelectorTerms"];
        var before = old.Objects("affinity", "nodeAffinity", Required, "nodeSelectorTerms").ToList();
        if (before.Count > 0 && before.Count != terms.Items.Count())
            terms.Invalid("no additions/deletions to non-empty NodeSelectorTerms list are allowed");
        foreach (var (term, _) in terms.Items.Zip(before).Where(pair => !Narrows(pair.First.Object, pair.Second)))
            term.Invalid("only additions are allowed (no mutations or deletions)");
    }

    // An empty term matches no node.
    private static bool Narrows(JsonObject? term, JsonObject old) =>
        IsEmpty(term) == IsEmpty(old)
        && Requirements.All(list => term.Objects(list).Zip(old.Objects(list), JsonNode.DeepEquals).Count(same => same) == old.Count(list));

    private static bool IsEmpty(JsonObject? term) => Requirements.All(list => term.Count(list) == 0);
}
