using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>What controllers create, change and delete. Only the paths of fields are named: their values may be secret.</summary>
internal static class ControllerChanges
{
    private const int MostFields = 3;

    /// <summary>These come and go with their workloads, which <see cref="Rollouts"/> judges.</summary>
    private static readonly string[] OfWorkloads = ["pods", "replicasets.apps", "controllerrevisions.apps"];

    private static readonly string[] OfServices = ["endpoints", "endpointslices.discovery.k8s.io"];

    private static readonly string[] Bookkeeping =
    [
        "metadata.resourceVersion",
        "metadata.managedFields",
        "metadata.generation",
        "metadata.annotations.node.alpha.kubernetes.io/ttl",
    ];

    /// <remarks>
    /// A restored copy first catches up with what was under way, and with its own control plane. So there statuses and endpoints say
    /// nothing about the build, and a deletion breaks nothing.
    /// </remarks>
    public static IEnumerable<Finding> Between(StoredState before, StoredState after, Stage stage)
    {
        var catchesUp = stage == Stage.Restored;
        foreach (var key in before.Items.Keys.Union(after.Items.Keys).Order(StringComparer.Ordinal))
        {
            var old = before.Find(key);
            var now = after.Find(key);
            if (old?.Revision == now?.Revision || (now ?? old) is not { } item || ClusterOwn.Has(item))
                continue;
            if (catchesUp ? OfWorkloads.Concat(OfServices).Contains(item.Resource) : OfWorkloads.Contains(item.Resource) && now is null)
                continue;
            var was = WithoutEmpty(old?.ToDocument());
            var document = WithoutEmpty(now?.ToDocument());
            if (was?.IsBeingDeleted == true)
                continue;
            var isDeleted = document is null || document.IsBeingDeleted;
            var what =
                was is null ? "is created"
                : isDeleted ? "is deleted"
                : Describe([.. Differences(was, document, "").Where(field => !catchesUp || field.Split('.')[0] != "status")]);
            if (what is not null)
                yield return new("change", isDeleted && !catchesUp, item.Resource, item.Name, $"{what} {stage.When}");
        }
    }

    private static string? Describe(List<string> fields) =>
        fields.Count switch
        {
            0 => null,
            1 => $"{fields[0]} changes",
            <= MostFields => $"{string.Join(", ", fields)} change",
            _ => $"{string.Join(", ", fields.Take(MostFields))} and {fields.Count - MostFields} more fields change",
        };

    private static IEnumerable<string> Differences(JsonNode? old, JsonNode? now, string path)
    {
        if (Bookkeeping.Contains(path) || JsonNode.DeepEquals(old, now))
            return [];
        if (path == "status.conditions")
            (old, now) = (ByType(old), ByType(now));
        if (old is not (JsonObject or null) || now is not (JsonObject or null))
            return [path];
        return NamesIn(old)
            .Union(NamesIn(now))
            .SelectMany(name => Differences(old?[name], now?[name], path.Length == 0 ? name : $"{path}.{name}"));
    }

    /// <summary>Builds differ in whether they store an empty text or list. It means the same as none.</summary>
    private static T? WithoutEmpty<T>(T? node)
        where T : JsonNode
    {
        foreach (var item in node as JsonArray ?? [])
            WithoutEmpty(item);
        foreach (var (name, value) in (node as JsonObject ?? []).ToList())
        {
            if (WithoutEmpty(value) is null or JsonArray { Count: 0 } || (value is JsonValue && value.ToString().Length == 0))
                node!.AsObject().Remove(name);
        }
        return node;
    }

    private static IEnumerable<string> NamesIn(JsonNode? map) => (map as JsonObject ?? []).Select(field => field.Key);

    /// <summary>A condition counts for its status. Its times and words change when a controller starts.</summary>
    private static JsonObject ByType(JsonNode? conditions) =>
        new(
            (conditions as JsonArray ?? [])
                .OfType<JsonObject>()
                .DistinctBy(condition => condition.StringAt("type") ?? "")
                .Select(condition => KeyValuePair.Create(condition.StringAt("type") ?? "", (JsonNode?)condition.StringAt("status")))
        );
}
