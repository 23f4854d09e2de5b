using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Objects;

/// <summary>A field that differs between two versions of an object.</summary>
/// <param name="Path"><c>spec.containers[web].image</c>.</param>
/// <param name="Before">Null if it was not set.</param>
public sealed record FieldChange(string Path, JsonNode? Before, JsonNode? After)
{
    private const string Hidden = "(hidden)";

    private static readonly string[] Bookkeeping = ["apiVersion", "kind", "metadata.managedFields", "metadata.generation"];

    /// <summary>Tools keep a copy of the whole object in an annotation.</summary>
    private static readonly string[] Confidential = ["data", "stringData", "metadata.annotations"];

    /// <param name="before">Null for a creation.</param>
    public static IReadOnlyList<FieldChange> Between(JsonObject? before, JsonObject? after, bool showsSecrets)
    {
        List<FieldChange> found = [];
        Compare("", before, after, found);
        return !showsSecrets && (after ?? before) is { Kind: "Secret" } ? found.ConvertAll(Hide) : found;
    }

    /// <summary>As a diff. Of a file in a ConfigMap, only the lines from the first to the last that differ.</summary>
    public IEnumerable<string> Lines()
    {
        var old = Split(Before);
        var now = Split(After);
        if (old.Length <= 1 && now.Length <= 1)
            return [.. old.Select(value => $"- {Path}: {value}"), .. now.Select(value => $"+ {Path}: {value}")];
        var head = old.AsSpan().CommonPrefixLength(now);
        var tail = old.Skip(head).Reverse().Zip(now.Skip(head).Reverse()).TakeWhile(pair => pair.First == pair.Second).Count();
        return
        [
            $"  {Path}, from line {head + 1}:",
            .. old[head..^tail].Select(line => $"-   {line}"),
            .. now[head..^tail].Select(line => $"+   {line}"),
        ];
    }

    private static string[] Split(JsonNode? value) =>
        value is null ? []
        : value is JsonValue ? $"{value}".Split('\n')
        : [value.ToJsonString()];

    private static FieldChange Hide(FieldChange change) =>
        Array.Exists(Confidential, field => change.Path.StartsWith(field, StringComparison.Ordinal))
            ? new(change.Path, change.Before is null ? null : Hidden, change.After is null ? null : Hidden)
            : change;

    private static void Compare(string path, JsonNode? before, JsonNode? after, List<FieldChange> found)
    {
        if (Bookkeeping.Contains(path))
            return;
        var old = PartsOf(before);
        var now = PartsOf(after);
        if (old is not null && now is not null && old.Count + now.Count > 0 && (before is not JsonArray || KeepsOrder(old, now)))
        {
            foreach (var part in old.Keys.Union(now.Keys))
                Compare((path + part).TrimStart('.'), old.GetValueOrDefault(part), now.GetValueOrDefault(part), found);
        }
        else if (!JsonNode.DeepEquals(before, after))
            found.Add(new(path, before?.DeepClone(), after?.DeepClone()));
    }

    private static bool KeepsOrder(OrderedDictionary<string, JsonNode?> old, OrderedDictionary<string, JsonNode?> now) =>
        old.Keys.Where(now.ContainsKey).SequenceEqual(now.Keys.Where(old.ContainsKey));

    /// <summary>Null for what is compared as a whole. Items go by name where they have one, so that an insertion is one change.</summary>
    private static OrderedDictionary<string, JsonNode?>? PartsOf(JsonNode? node)
    {
        OrderedDictionary<string, JsonNode?> parts = [];
        return node switch
        {
            null => parts,
            JsonObject map when map.All(field => parts.TryAdd($".{field.Key}", field.Value)) => parts,
            JsonArray list when list.All(item => item is JsonObject named && parts.TryAdd($"[{NameOf(named)}]", item)) => parts,
            _ => null,
        };

        string NameOf(JsonObject item) => item.StringAt("name") ?? item.StringAt("type") ?? $"{parts.Count}";
    }
}
