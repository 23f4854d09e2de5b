using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.Cel;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>One of a policy's <c>mutations</c>: a JSON patch, or a configuration that is merged as by server-side apply.</summary>
internal sealed class PolicyMutation(JsonObject mutation, ExpressionCompiler compiler)
{
    /// <summary>In values and characters. A cheap expression can repeat a large value many times.</summary>
    private const int MaxPatchSize = 3 * 1024 * 1024;

    private readonly AdmissionExpression _expression =
        mutation.Text("patchType") == "JSONPatch"
            ? compiler.JsonPatch(mutation.Text("jsonPatch", "expression"))
            : compiler.ApplyConfiguration(mutation.Text("applyConfiguration", "expression"));

    /// <returns>The mutated object; <paramref name="document"/> is not changed.</returns>
    /// <exception cref="EvaluationException">The expression fails, or its patch does not fit.</exception>
    public async ValueTask<JsonObject> ApplyAsync(JsonObject document, Schema schema, Evaluation evaluation)
    {
        var room = MaxPatchSize;
        var patch = ToJson(await evaluation.EvaluateAsync(_expression), 0, ref room);
        return patch is JsonObject configuration ? Merge(document, configuration, schema) : Patch(document, patch);
    }

    private static JsonObject Patch(JsonObject document, JsonNode? patch)
    {
        try
        {
            return JsonPatch.ApplyIfTestsHold(document.DeepClone().AsObject(), patch) ?? document;
        }
        catch (StatusException)
        {
            throw new EvaluationException("JSON Patch: an operation does not apply to the object; the parent of each path must exist");
        }
    }

    private static JsonObject Merge(JsonObject document, JsonObject configuration, Schema schema)
    {
        if (TypedErrors.Find(configuration, schema) is [var error, ..])
            throw new EvaluationException($"error applying patch: failed to convert patch object to typed object: {error}");
        if (string.Join(", ", AtomicPaths(configuration, schema, "").Take(10)) is { Length: > 0 } atomic)
            throw new EvaluationException(
                $"error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: {atomic}"
            );
        return TypedMerge.Merge(document, configuration, schema);
    }

    /// <summary>Merging would replace these as a whole, and silently drop what the client wrote there.</summary>
    private static IEnumerable<string> AtomicPaths(JsonNode? value, Schema? schema, string path) =>
        (value, schema) switch
        {
            (JsonObject or JsonArray, { IsAtomic: true }) => [path],
            (JsonObject map, not null) => map.SelectMany(f => AtomicPaths(f.Value, schema.Field(f.Key), $"{path}.{f.Key}")),
            (JsonArray list, not null) => list.SelectMany((item, i) => AtomicPaths(item, schema.Items, $"{path}[{i}]")),
            _ => [],
        };

    private static JsonNode? ToJson(CelValue value, int depth, ref int room)
    {
        CancellationScope.ThrowIfCanceled();
        room -=
            4
            + value.Kind switch
            {
                CelKind.String => value.AsString.Length,
                CelKind.Bytes => value.AsBytes.Length,
                _ => 0,
            };
        if (room < 0 || depth > JsonText.MaxDepth)
            throw new EvaluationException("the patch is too large");
        switch (value.Kind)
        {
            case CelKind.List:
                var list = new JsonArray();
                foreach (var item in value.AsList)
                    list.Add(ToJson(item, depth + 1, ref room));
                return list;
            case CelKind.Map:
                var map = new JsonObject();
                foreach (var key in value.AsMap.Keys)
                    if (value.AsMap.TryGet(key, out var entry))
                        map[$"{ToJson(key, depth, ref room)}"] = ToJson(entry, depth + 1, ref room);
                return map;
            default:
                return ToScalar(value);
        }
    }

    private static JsonNode? ToScalar(CelValue value) =>
        value.Kind switch
        {
            CelKind.Null => null,
            CelKind.Bool => value.AsBool,
            CelKind.Int => value.AsInt,
            CelKind.Uint => value.AsUint,
            CelKind.Double when double.IsFinite(value.AsDouble) => value.AsDouble,
            CelKind.String => value.AsString,
            CelKind.Bytes => Convert.ToBase64String(value.AsBytes.Span),
            _ => throw new EvaluationException($"a patch cannot hold a value of type {value.Type}; convert it with string()"),
        };
}
