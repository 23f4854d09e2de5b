using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;
using Ballast.Apply.Charts;
using k8s.Models;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>
/// The traces of APIs that are not served after the upgrade: stored objects, the clients that wrote them, references, and Helm's releases.
/// An API that the upgrade removes breaks its users. One that was gone before is only named, where somebody will stumble over it.
/// </summary>
internal static partial class RemovedApis
{
    public static IEnumerable<Finding> InUse(StoredState before, StoredState after)
    {
        var groups = before.Kinds.Select(GroupOf).Append("extensions").ToHashSet();
        foreach (var item in after.Readable)
        {
            if (!item.IsServed)
            {
                if (before.Find(item.Key) is { IsServed: true } && !ClusterOwn.Has(item))
                    yield return Found(item, true, "its kind is no longer served");
                continue;
            }
            foreach (var use in UsesIn(item).Distinct().Where(use => !after.Kinds.Contains(use.Kind)))
            {
                if (before.Kinds.Contains(use.Kind) && !ClusterOwn.Has(item))
                    yield return Found(item, true, $"{use.By} {use.Kind}, which is no longer served");
                else if (!before.Kinds.Contains(use.Kind) && !use.IsHistory && groups.Contains(GroupOf(use.Kind)))
                    yield return Found(item, false, $"{use.By} {use.Kind}, which this build does not serve");
            }
        }
    }

    private static Finding Found(StoredItem item, bool breaks, string detail) =>
        new("removed-api", breaks, item.Resource, item.Name, detail);

    private static string GroupOf(string kind) => kind.IndexOf('/', StringComparison.Ordinal) is > 0 and var slash ? kind[..slash] : "";

    private static IEnumerable<Use> UsesIn(StoredItem item)
    {
        var document = item.ToDocument();
        foreach (var entry in ObjectsIn(document.Metadata["managedFields"]))
            yield return new($"{entry.StringAt("manager")} writes it as", $"{entry.ApiVersion} {document.Kind}", IsHistory: true);
        if (Parse(document.Annotations?.StringAt("kubectl.kubernetes.io/last-applied-configuration")) is { } applied)
            yield return new("it was applied as", KindOf(applied), IsHistory: true);
        foreach (var owner in ObjectsIn(document.Metadata["ownerReferences"]))
            yield return new("its owner is a", KindOf(owner));
        if (item.Resource == "horizontalpodautoscalers.autoscaling" && document["spec"]?["scaleTargetRef"] is JsonObject target)
            yield return new("it scales a", KindOf(target), IsHistory: true);
        if (item.Resource == "secrets" && IsDeployedRelease(document))
            foreach (var kind in KindsIn(new ReleaseRecord(item.As<V1Secret>()).Manifest))
                yield return new("this release of Helm has a", kind);
    }

    private static bool IsDeployedRelease(JsonObject secret) =>
        secret.StringAt("type") == "helm.sh/release.v1" && secret.Labels?.StringAt("status") == "deployed";

    private static IEnumerable<string> KindsIn(string manifest) =>
        from document in manifest.Split("\n---")
        let fields = TypeField().Matches(document).ToLookup(field => field.Groups["name"].Value, field => field.Groups["value"].Value)
        where fields.Count == 2
        select $"{fields["apiVersion"].First()} {fields["kind"].First()}";

    private static JsonObject? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonNode.Parse(json, null, JsonText.Stored) as JsonObject;
        }
        catch (JsonException)
        {
            return null; // Anybody can write anything there.
        }
    }

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? list) => (list as JsonArray ?? []).OfType<JsonObject>();

    private static string KindOf(JsonObject reference) => $"{reference.ApiVersion} {reference.Kind}";

    [GeneratedRegex("""^(?<name>apiVersion|kind): *["']?(?<value>[\w./-]+)""", RegexOptions.Multiline)]
    private static partial Regex TypeField();

    /// <param name="IsHistory">It does no harm by itself, and only tells what a client may still send.</param>
    private sealed record Use(string By, string Kind, bool IsHistory = false);
}
