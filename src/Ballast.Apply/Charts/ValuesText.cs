using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ballast.Apply.Charts;

/// <summary>
/// Values as YAML that no parser can take for anything else: one line of ASCII, with every string in quotes. JSON would not do, because
/// Helm cannot read its escapes of an emoji.
/// </summary>
internal static class ValuesText
{
    public static string Of(JsonNode values) => Flow(values) + "\n";

    private static string Flow(JsonNode? node) =>
        node switch
        {
            JsonObject map => $"{{{string.Join(", ", map.Select(field => $"? {Quoted(field.Key)} : {Flow(field.Value)}"))}}}",
            JsonArray list => $"[{string.Join(", ", list.Select(Flow))}]",
            _ when node?.GetValueKind() == JsonValueKind.String => Quoted((string)node!),
            _ => node?.ToJsonString() ?? "null",
        };

    private static string Quoted(string text) =>
        $"\"{string.Concat(text.EnumerateRunes().Select(c => c.Value is >= ' ' and <= '~' and not ('"' or '\\') ? $"{c}" : $"\\U{c.Value:X8}"))}\"";
}
