using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;

namespace Ballast.ApiMachinery.Schemas;

/// <summary>
/// Normalizes well-typed values as upstream's decoder does, so that typed clients can read the stored object: a null in a list or a map is
/// the zero value of its type, and a quantity is written in its canonical form.
/// </summary>
public static class DecodedValues
{
    /// <param name="document">Has no <see cref="TypeErrors"/>; is changed.</param>
    /// <param name="schema">The schema of its kind.</param>
    public static void Apply(JsonObject document, Schema schema) => Walk(document, schema);

    private static void Walk(JsonNode? node, Schema schema)
    {
        switch (node)
        {
            case JsonObject map when schema.AdditionalProperties is { } values:
                for (var i = 0; i < map.Count; i++)
                {
                    if (Replacement(map[i], values) is { } better)
                        map[i] = better;
                    else
                        Walk(map[i], values);
                }
                break;
            case JsonObject fields:
                for (var i = 0; i < fields.Count; i++)
                {
                    var (name, value) = fields.GetAt(i);
                    if (value is null || schema.Field(name) is not { } known)
                        continue; // a null field counts as omitted
                    if (Replacement(value, known) is { } better)
                        fields[i] = better;
                    else
                        Walk(value, known);
                }
                break;
            case JsonArray list when schema.Items is { } items:
                for (var i = 0; i < list.Count; i++)
                {
                    if (Replacement(list[i], items) is { } better)
                        list[i] = better;
                    else
                        Walk(list[i], items);
                }
                break;
        }
    }

    /// <summary>Null if the value stays.</summary>
    private static JsonNode? Replacement(JsonNode? value, Schema schema)
    {
        CancellationScope.ThrowIfCanceled();
        if (IsQuantity(schema))
        {
            var text = value switch
            {
                null => "0",
                _ when value.GetValueKind() == JsonValueKind.String => value.GetValue<string>().Trim(),
                _ => value.ToJsonString(),
            };
            var canonical = Quantity.Parse(text).ToString();
            return value is not null && value.GetValueKind() == JsonValueKind.String && value.GetValue<string>() == canonical
                ? null
                : canonical;
        }
        if (value is not null)
            return null;
        return (schema.Type, schema.Format) switch
        {
            _ when schema.IntOrString => 0,
            ("object", _) when schema.AdditionalProperties is null => new JsonObject(),
            ("string", not "byte") => "",
            ("integer" or "number", _) => 0,
            ("boolean", _) => false,
            _ => null, // Go's nil
        };
    }

    internal static bool IsQuantity(Schema schema) => schema.Name == "io.k8s.apimachinery.pkg.api.resource.Quantity";
}
