using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>The metadata that the server keeps, for every kind alike: client-supplied values are ignored.</summary>
internal static class ObjectMetadata
{
    // Fields that clients cannot change.
    private static readonly string[] ServerOwned =
    [
        "uid",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "generation",
        "selfLink",
    ];

    /// <summary>Removes what only the server may set, so that a new object cannot tell a webhook that it is being deleted.</summary>
    public static void Wipe(JsonObject document)
    {
        var metadata = document.Metadata;
        foreach (var field in ServerOwned)
            metadata.Remove(field);
    }

    public static void PrepareForCreate(JsonObject document, bool hasGeneration, TimeProvider time)
    {
        Wipe(document);
        var metadata = document.Metadata;
        metadata["uid"] = RandomBytes.Uuid();
        metadata["creationTimestamp"] = KubernetesTime.Format(time.GetUtcNow());
        if (hasGeneration)
            metadata["generation"] = 1;
        EndWithManagedFields(metadata);
    }

    /// <summary>Puts back what the server owns. A uid that differs stays: it names another object, which validation refuses.</summary>
    public static void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        var metadata = document.Metadata;
        var before = old.Metadata;
        foreach (var field in ServerOwned)
        {
            if (field == "uid" && document.Uid.Length > 0)
                continue;
            if (before[field] is { } value)
                metadata[field] = value.DeepClone();
            else
                metadata.Remove(field);
        }
        metadata["name"] = old.Name;
        if (old.Namespace.Length > 0)
            metadata["namespace"] = old.Namespace;
        EndWithManagedFields(metadata);
    }

    /// <summary>Keeps the first of owner references that are equal in every field. Returns the warning, if there were any.</summary>
    public static string[] MergeOwners(JsonObject document, bool isAfterAdmission)
    {
        if (document.Metadata["ownerReferences"] is not JsonArray { Count: > 1 } owners)
            return [];
        var seen = new HashSet<(string, string, string, string, bool?, bool?)>();
        var repeated = owners
            .OfType<JsonObject>()
            .Where(o =>
                !seen.Add(
                    (
                        o.Text("uid"),
                        o.Text("apiVersion"),
                        o.Text("kind"),
                        o.Text("name"),
                        o.Bool("controller"),
                        o.Bool("blockOwnerDeletion")
                    )
                )
            )
            .ToHashSet();
        if (owners.RemoveAll(owner => owner is JsonObject reference && repeated.Contains(reference)) == 0)
            return [];
        return
        [
            $".metadata.ownerReferences contains duplicate entries{(isAfterAdmission ? " after mutating admission happens" : "")}; "
                + "API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; "
                + $"duplicate UID(s) observed: {string.Join(", ", repeated.Select(o => o.Text("uid")))}",
        ];
    }

    /// <summary>Removes fields that are not stored, and those that are meaningless when empty.</summary>
    public static void Tidy(JsonObject document)
    {
        var metadata = document.Metadata;
        metadata.Remove("resourceVersion");
        metadata.Remove("selfLink");
        RemoveEmpty(metadata, ["managedFields", "namespace"]);
        RemoveEmptyOwnable(document);
    }

    /// <summary>They are not stored. If their sender became their manager, the next apply of a label would get a conflict.</summary>
    public static void RemoveEmptyOwnable(JsonObject document) =>
        RemoveEmpty(document.Metadata, ["labels", "annotations", "finalizers", "ownerReferences", "generateName"]);

    private static void RemoveEmpty(JsonObject metadata, ReadOnlySpan<string> fields)
    {
        foreach (var field in fields)
            if (metadata.TryGetPropertyValue(field, out var value) && IsEmpty(value))
                metadata.Remove(field);
    }

    // Put managedFields last, as upstream does, for readability.
    private static void EndWithManagedFields(JsonObject metadata)
    {
        if (metadata["managedFields"] is { } managed && metadata.Remove("managedFields"))
            metadata["managedFields"] = managed;
    }

    private static bool IsEmpty(JsonNode? value) =>
        value switch
        {
            null => true,
            JsonObject map => map.Count == 0,
            JsonArray list => (Unopened.TryGet(list, out var text) ? text.GetArrayLength() : list.Count) == 0,
            _ => value.GetValueKind() == System.Text.Json.JsonValueKind.String && value.GetValue<string>().Length == 0,
        };
}
