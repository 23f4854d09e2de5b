using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Patches;

/// <summary>RFC 6902, <c>application/json-patch+json</c>: add, remove, replace, move, copy, test.</summary>
/// <remarks>As upstream, an absent field or <c>value</c> counts as null. Only remove and move need the field to exist.</remarks>
public static class JsonPatch
{
    private const int MaxOperations = 10_000;

    /// <summary>Carries out the operations in order. <paramref name="document"/> is changed; after an exception it is of no use.</summary>
    /// <exception cref="StatusException">
    /// BadRequest for what is not a patch, RequestEntityTooLarge for one with too many operations, and upstream's one answer,
    /// Unprocessable, for one that does not fit the document or whose test fails.
    /// </exception>
    public static JsonObject Apply(JsonObject document, JsonNode? patch) =>
        ApplyIfTestsHold(document, patch) ?? throw StatusException.Unprocessable();

    /// <summary>As <see cref="Apply"/>, but null if a <c>test</c> fails.</summary>
    public static JsonObject? ApplyIfTestsHold(JsonObject document, JsonNode? patch)
    {
        if (patch is not JsonArray operations)
            throw StatusException.BadRequest(
                $"error decoding patch: json: cannot unmarshal {TypeErrors.Describe(patch)} into Go value of type []handlers.jsonPatchOp"
            );
        if (operations.Count > MaxOperations)
            throw StatusException.RequestEntityTooLarge(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The allowed maximum operations in a JSON patch is {MaxOperations}, got {operations.Count}"
                )
            );
        JsonNode root = document;
        var limits = new PatchLimits();
        foreach (var node in operations)
        {
            CancellationScope.ThrowIfCanceled();
            var operation =
                node as JsonObject
                ?? throw StatusException.BadRequest(
                    $"error decoding patch: json: cannot unmarshal {TypeErrors.Describe(node)} into Go value of type handlers.jsonPatchOp"
                );
            if (operation.StringAt("op") != "test")
                root = ApplyOne(root, operation, limits);
            else if (!JsonNode.DeepEquals(Get(root, Pointer(operation, "path")), operation["value"]))
                return null;
        }
        return root as JsonObject ?? throw StatusException.Unprocessable();
    }

    /// <summary>
    /// One message for each field of an operation that RFC 6902 does not know: <c>json patch unknown field "[0].foo"</c>.
    /// </summary>
    public static IEnumerable<string> UnknownFields(JsonNode? patch) =>
        (
            from operation in (patch as JsonArray ?? []).Index()
            from field in operation.Item as JsonObject ?? []
            where field.Key is not ("op" or "from" or "path" or "value")
            select string.Create(CultureInfo.InvariantCulture, $"json patch unknown field \"[{operation.Index}].{field.Key}\"")
        ).Take(FieldProblems.MaxCount);

    private static JsonNode ApplyOne(JsonNode root, JsonObject operation, PatchLimits limits)
    {
        var path = Pointer(operation, "path");
        switch (operation.StringAt("op"))
        {
            case "add":
                return Add(root, path, Value(operation), limits);
            case "remove":
                _ = Remove(root, path, limits);
                return root;
            case "replace":
                return Replace(root, path, Value(operation), limits);
            case "move":
                var source = Pointer(operation, "from");
                if (source.IsPrefixOf(path))
                    throw StatusException.Unprocessable();
                return source.Text == path.Text ? root : Add(root, path, Remove(root, source, limits), limits);
            case "copy":
                var original = Get(root, Pointer(operation, "from"));
                limits.Copy(original);
                return Add(root, path, original?.DeepClone(), limits);
            default:
                throw StatusException.Unprocessable();
        }
    }

    private static JsonNode Add(JsonNode root, JsonPointer path, JsonNode? value, PatchLimits limits)
    {
        limits.Place(path, value);
        switch (path.IsRoot ? null : path.Parent(root))
        {
            case JsonObject parent:
                parent[path.Last] = value;
                return root;
            case JsonArray list:
                limits.Change(list.Count);
                list.Insert(path.Last == "-" ? list.Count : Index(path, list.Count + 1), value);
                return root;
            default:
                return path.IsRoot && value is not null ? value : throw StatusException.Unprocessable();
        }
    }

    private static JsonNode? Remove(JsonNode root, JsonPointer path, PatchLimits limits)
    {
        switch (path.IsRoot ? null : path.Parent(root))
        {
            case JsonObject parent when parent.TryGetPropertyValue(path.Last, out var value):
                limits.Change(parent.Count);
                _ = parent.Remove(path.Last);
                return value;
            case JsonArray list:
                var index = Index(path, list.Count);
                limits.Change(list.Count);
                var item = list[index];
                list.RemoveAt(index);
                return item;
            default:
                throw StatusException.Unprocessable();
        }
    }

    private static JsonNode Replace(JsonNode root, JsonPointer path, JsonNode? value, PatchLimits limits)
    {
        limits.Place(path, value);
        switch (path.IsRoot ? null : path.Parent(root))
        {
            case JsonObject parent:
                parent[path.Last] = value;
                return root;
            case JsonArray list:
                list[Index(path, list.Count)] = value;
                return root;
            default:
                return path.IsRoot && value is not null ? value : throw StatusException.Unprocessable();
        }
    }

    private static JsonNode? Get(JsonNode root, JsonPointer path) =>
        path.IsRoot
            ? root
            : path.Parent(root) switch
            {
                JsonObject parent => parent[path.Last],
                JsonArray list => list[Index(path, list.Count)],
                _ => throw StatusException.Unprocessable(),
            };

    // Upstream's library counts negative indexes from the end.
    private static int Index(JsonPointer path, int end)
    {
        if (!int.TryParse(path.Last, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var index))
            throw StatusException.Unprocessable();
        if (index < 0)
            index += end;
        return index >= 0 && index < end ? index : throw StatusException.Unprocessable();
    }

    private static JsonPointer Pointer(JsonObject operation, string field) =>
        operation.StringAt(field) is { } text && JsonPointer.TryParse(text) is { } pointer
            ? pointer
            : throw StatusException.Unprocessable();

    private static JsonNode? Value(JsonObject operation) => operation["value"]?.DeepClone();
}
