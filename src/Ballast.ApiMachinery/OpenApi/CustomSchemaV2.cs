using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.OpenApi;

/// <summary>
/// Loosens a custom resource's schema for OpenAPI v2, which knows neither null nor unknown fields. A client that validates by it must not
/// refuse what the server accepts.
/// </summary>
internal static class CustomSchemaV2
{
    private const string Kinds = "x-kubernetes-group-version-kind";

    public static JsonObject Of(JsonObject schema)
    {
        if (KeepsUnknownFields(schema))
        {
            var open = new JsonObject { ["type"] = "object", [Kinds] = schema[Kinds]?.DeepClone() };
            if (schema[ComponentSchemas.SelectableFields] is { } fields)
                open[ComponentSchemas.SelectableFields] = fields.DeepClone();
            return open;
        }
        var copy = schema.DeepClone().AsObject();
        Loosen(copy);
        return copy;
    }

    private static void Loosen(JsonObject schema)
    {
        schema.Remove("default");
        if (IsNullable(schema) || KeepsUnknownFields(schema))
        {
            schema.Remove("items");
            schema.Remove("properties");
            if (IsNullable(schema) || schema.StringAt("type") is "object" or "array")
                schema.Remove("type");
        }
        var properties = schema["properties"] as JsonObject ?? [];
        if (schema["required"] is JsonArray required)
        {
            required.RemoveAll(name => IsNullable(properties[name!.ToString()] ?? schema["additionalProperties"]));
            if (required.Count == 0)
                schema.Remove("required");
        }
        foreach (var inner in properties.Select(p => p.Value).Append(schema["items"]).Append(schema["additionalProperties"]))
            if (inner is JsonObject child)
                Loosen(child);
    }

    private static bool IsNullable(JsonNode? schema) => (schema as JsonObject)?.BoolAt("nullable") == true;

    private static bool KeepsUnknownFields(JsonObject schema) => schema.BoolAt("x-kubernetes-preserve-unknown-fields") == true;
}
