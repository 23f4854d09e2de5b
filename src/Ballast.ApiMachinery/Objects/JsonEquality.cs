using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Objects;

/// <summary>
/// <see cref="JsonNode.DeepEquals"/> for the old and the new object of a write. That one opens parts that have the same text, and
/// serializes a value that was built in code to compare it with a parsed one.
/// </summary>
public static class JsonEquality
{
    public static bool Equal(JsonNode? a, JsonNode? b) =>
        (a, b) switch
        {
            (JsonValue x, JsonValue y) => EqualValues(x, y),
            _ when HaveSameText(a, b) => true,
            (JsonObject x, JsonObject y) => EqualMaps(x, y),
            (JsonArray x, JsonArray y) => EqualLists(x, y),
            _ => JsonNode.DeepEquals(a, b),
        };

    /// <summary>True only if both are <see cref="Unopened"/>.</summary>
    internal static bool HaveSameText(JsonNode? a, JsonNode? b) =>
        Unopened.TryGet(a, out var x) && Unopened.TryGet(b, out var y) && Unopened.SameBytes(x, y);

    private static bool EqualMaps(JsonObject a, JsonObject b)
    {
        if (a.Count != b.Count)
            return false;
        for (var i = 0; i < a.Count; i++)
        {
            var (name, value) = a.GetAt(i);
            var (otherName, other) = b.GetAt(i);
            if ((name != otherName && !b.TryGetPropertyValue(name, out other)) || !Equal(value, other))
                return false;
        }
        return true;
    }

    private static bool EqualLists(JsonArray a, JsonArray b)
    {
        if (a.Count != b.Count)
            return false;
        for (var i = 0; i < a.Count; i++)
        {
            if (!Equal(a[i], b[i]))
                return false;
        }
        return true;
    }

    private static bool EqualValues(JsonValue a, JsonValue b) =>
        (a.TryGetValue(out JsonElement x), b.TryGetValue(out JsonElement y)) switch
        {
            (true, true) => Unopened.SameBytes(x, y) || JsonElement.DeepEquals(x, y),
            (true, false) => TryCompare(x, b),
            (false, true) => TryCompare(y, a),
            _ => null,
        } ?? JsonNode.DeepEquals(a, b);

    private static bool? TryCompare(JsonElement parsed, JsonValue built) =>
        parsed.ValueKind switch
        {
            JsonValueKind.String when built.TryGetValue(out string? text) => parsed.ValueEquals(text),
            JsonValueKind.Number when built.TryGetValue(out long number) && parsed.TryGetInt64(out var other) => number == other,
            JsonValueKind.True or JsonValueKind.False => built.GetValueKind() == parsed.ValueKind,
            _ => null,
        };
}
