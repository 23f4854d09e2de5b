using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Schemas;

/// <summary>Fields that a schema does not know: named (field validation) or removed (pruning).</summary>
public static class UnknownFields
{
    private static readonly Schema NoFields = new() { Type = "object" };

    /// <summary>
    /// One message per field, as field validation reports it: <c>unknown field "spec.template.spec.containers[0].imag"</c>.
    /// </summary>
    public static IReadOnlyList<string> Find(JsonObject document, Schema schema)
    {
        var found = new FieldProblems();
        _ = Walk(document, schema, DocumentPath.Root, found, prune: false, isResource: true);
        return found.Sentences;
    }

    /// <summary>Removes them. True if there were any.</summary>
    public static bool Prune(JsonObject document, Schema schema) =>
        Walk(document, schema, DocumentPath.Root, null, prune: true, isResource: true);

    /// <summary>Removes them, and names what was removed.</summary>
    public static IReadOnlyList<string> FindAndPrune(JsonObject document, Schema schema)
    {
        var found = new FieldProblems();
        _ = Walk(document, schema, DocumentPath.Root, found, prune: true, isResource: true);
        return found.Sentences;
    }

    // A list that preserves unknown fields preserves those of its items.
    private static bool Walk(
        JsonNode? node,
        Schema schema,
        DocumentPath path,
        FieldProblems? found,
        bool prune,
        bool isResource,
        bool preserve = false
    ) =>
        node switch
        {
            JsonObject value => WalkObject(value, schema, path, found, prune, isResource || schema.EmbeddedResource, preserve),
            JsonArray list when schema.Items is { } items => WalkList(
                list,
                items,
                path,
                found,
                prune,
                preserve || schema.PreserveUnknownFields
            ),
            // A list where none belongs: the schema knows no field of its items.
            JsonArray list when schema.Type is not ("" or "array") && !preserve && !schema.PreserveUnknownFields => WalkList(
                list,
                NoFields,
                path,
                found,
                prune,
                preserve: false
            ),
            _ => false,
        };

    private static bool WalkObject(
        JsonObject value,
        Schema schema,
        DocumentPath path,
        FieldProblems? found,
        bool prune,
        bool isResource,
        bool preserve
    )
    {
        var any = false;
        HashSet<string>? unknown = null;
        for (var i = 0; i < value.Count; i++)
        {
            var (name, child) = value.GetAt(i);
            var known =
                schema.EmbeddedResource && name == "metadata"
                    ? SchemaCatalog.ObjectMeta
                    : schema.Field(name) ?? (isResource ? Envelope(name) : null);
            if (known is not null)
            {
                any |= child is JsonObject or JsonArray && Walk(child, known, path.Child(name), found, prune, isResource: false);
                continue;
            }
            if (preserve || schema.PreserveUnknownFields)
                continue;
            Report(found, path, name);
            (unknown ??= []).Add(name);
        }
        if (unknown is null)
            return any;
        if (prune)
            value.RemoveAll(unknown.Contains);
        return true;
    }

    // Separate from the walk, so that known fields cause no allocations.
    private static void Report(FieldProblems? found, DocumentPath path, string name) =>
        found?.Add(() => $"unknown field \"{path.Child(name)}\"");

    private static bool WalkList(JsonArray list, Schema items, DocumentPath path, FieldProblems? found, bool prune, bool preserve)
    {
        var any = false;
        for (var i = 0; i < list.Count; i++)
            any |= list[i] is JsonObject or JsonArray && Walk(list[i], items, path.Index(i), found, prune, isResource: false, preserve);
        return any;
    }

    // CRD schemas need not spell out what every object has.
    private static Schema? Envelope(string field) =>
        field switch
        {
            "apiVersion" or "kind" => Schema.Any,
            "metadata" => SchemaCatalog.ObjectMeta,
            _ => null,
        };
}
