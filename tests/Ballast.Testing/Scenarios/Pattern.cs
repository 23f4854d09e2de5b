using System.Text.Json.Nodes;

namespace Ballast.Testing.Scenarios;

/// <summary>Compares an object with the part of it that a scenario cares about.</summary>
public static class Pattern
{
    /// <summary>
    /// Null matches what is absent, as do 0, false and an empty list. A text that ends in <c>*</c> is a prefix. Each item of a list must
    /// match an item of its own, in any order.
    /// </summary>
    public static bool Matches(JsonNode? pattern, JsonNode? value) =>
        pattern switch
        {
            null => value is null,
            JsonObject fields => fields.All(field => Matches(field.Value, (value as JsonObject)?[field.Key])),
            JsonArray { Count: 0 } => value is null or JsonArray { Count: 0 },
            JsonArray items => value is JsonArray values && HasEach(items, [.. values]),
            _ when value is null => pattern.ToJsonString() is "0" or "false",
            _ when pattern.ToString() is [.. var prefix, '*'] => value.ToString().StartsWith(prefix, StringComparison.Ordinal),
            _ => pattern.ToString() == value.ToString(),
        };

    private static bool HasEach(JsonArray patterns, List<JsonNode?> values) =>
        patterns.All(pattern => values.Remove(values.Find(value => Matches(pattern, value))));
}
