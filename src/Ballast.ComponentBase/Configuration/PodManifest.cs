using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.ComponentBase.Configuration;

/// <summary>A pod in a file. Its values must have the types of the API: unlike in a configuration file, 8080 is not a string.</summary>
public static class PodManifest
{
    public static Schema Schema => SchemaCatalog.Of(KubernetesVersion.Unstated.Minor)["io.k8s.api.core.v1.Pod"];

    /// <summary>The fields that are known and of the right type. The others are reported to the document's file.</summary>
    public static JsonObject Fields(ConfigurationField document)
    {
        document.File.AllowsRepeatedKeys = true;
        return Of(document.OfKind("Pod", "v1").AllowUnknownFields(), Schema) as JsonObject ?? [];
    }

    /// <param name="document">For problems.</param>
    /// <param name="fields">From <see cref="Fields"/>.</param>
    public static V1Pod ToPod(ConfigurationField document, JsonObject fields)
    {
        try
        {
            return JsonCodec.Api.Deserialize<V1Pod>(fields.ToJsonString())!;
        }
        catch (Exception wrong) when (wrong is JsonException or FormatException or ArgumentException or ArithmeticException)
        {
            // The package reads fewer spellings of times and quantities than the API does.
            document.Mistyped($"cannot be read as a pod: {wrong.Message}");
            return new();
        }
    }

    private static JsonNode? Of(ConfigurationField field, Schema schema)
    {
        if (field.Value is null)
            return null;
        if (schema.IsList && field.Items() is var items)
            return new JsonArray([.. items.Select(item => Of(item, schema.Items!) ?? Blank(schema.Items!))]);
        if (schema.IsObject && !IsQuantity(schema))
            return schema.Properties.Count == 0 && schema.AdditionalProperties is null ? field.Value.DeepClone() : Map(field, schema);
        if (Expected(field, schema) is not { } expected)
            return field.Value.DeepClone();
        field.Mistyped(expected);
        return null;
    }

    private static JsonObject Map(ConfigurationField field, Schema schema)
    {
        var copy = new JsonObject();
        foreach (var (name, child) in field.Entries())
        {
            if (schema.Field(name) is not { } known)
                child.Warn($"has no effect: {ConfigurationField.Unknown(name, [.. schema.Properties.Keys])}");
            else if (Of(child, known) is { } value)
                copy[name] = value;
        }
        return copy;
    }

    // A refused item leaves a blank, so that those after it keep their numbers.
    private static JsonNode Blank(Schema schema) =>
        schema.IsObject ? new JsonObject()
        : schema.Type == "string" ? ""
        : 0;

    private static bool IsQuantity(Schema schema) => schema.Name.EndsWith(".Quantity", StringComparison.Ordinal);

    /// <summary>Null if the value is right.</summary>
    private static string? Expected(ConfigurationField field, Schema schema)
    {
        var kind = field.Value!.GetValueKind();
        var text = field.Value.ToString();
        var shown = field.Written is { Length: < 80 } written ? $"\"{written}\" is not" : "must be";
        var isWhole = kind == JsonValueKind.Number && (schema.Format == "int64" ? long.TryParse(text, out _) : int.TryParse(text, out _));
        if (IsQuantity(schema))
            return Quantity.TryParse(text.Trim(), out _, out _) ? null : $"{shown} a quantity like 500m, 1Gi or 1G";
        if (schema.IntOrString)
            return isWhole || kind == JsonValueKind.String ? null : $"{shown} a whole number or a name";
        var quotes = kind == JsonValueKind.String ? " without quotes" : "";
        return schema.Type switch
        {
            "string" when kind != JsonValueKind.String => $"must be a string: put {field.Written ?? "it"} in quotes",
            "string" when schema.Format == "date-time" && !KubernetesTime.TryParse(text, out _) =>
                $"{shown} a time like 2026-01-02T15:04:05Z",
            "boolean" when kind is not (JsonValueKind.True or JsonValueKind.False) => $"{shown} true or false{quotes}",
            "integer" when !isWhole => $"{shown} a whole number{quotes}",
            _ => null,
        };
    }
}
