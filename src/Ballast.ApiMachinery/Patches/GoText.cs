using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Patches;

/// <summary>Formats a value in Go's notation, as upstream's messages do: <c>map[name:a ports:[1 2]]</c>.</summary>
public static class GoText
{
    /// <summary>Formats like <c>%+v</c>.</summary>
    public static string Of(JsonNode? value) =>
        value switch
        {
            null => "<nil>",
            JsonObject map =>
                $"map[{string.Join(' ', map.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => $"{p.Key}:{Of(p.Value)}"))}]",
            JsonArray list => $"[{string.Join(' ', list.Select(Of))}]",
            _ => value.ToString(),
        };

    /// <summary>Formats like <c>%#v</c>, in Go syntax: <c>map[string]interface {}{"name":"a"}</c>.</summary>
    public static string Literal(JsonNode? value) =>
        value switch
        {
            null => "interface {}(nil)",
            JsonObject map => $"map[string]interface {{}}{{{string.Join(", ", LiteralEntries(map))}}}",
            JsonArray list => $"[]interface {{}}{{{string.Join(", ", list.Select(Literal))}}}",
            _ => value.ToJsonString(),
        };

    private static IEnumerable<string> LiteralEntries(JsonObject map) =>
        map.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => $"\"{p.Key}\":{Literal(p.Value)}");
}
