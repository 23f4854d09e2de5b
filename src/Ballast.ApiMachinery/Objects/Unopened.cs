using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Objects;

/// <summary>
/// A parsed object or list stays text until something looks into it. Such a part can be compared, copied and written as bytes.
/// System.Text.Json does not tell which parts those are, so its private fields are read. On a runtime that has other fields, every part
/// counts as opened: that is slower, and gives the same results. A test fails then.
/// </summary>
/// <remarks>
/// Managed fields are half of an object, and each write would otherwise open them twice. A tree of our own would not fit the strategies and
/// plugins, and keeping trees in the cache would take several times the memory of the text.
/// </remarks>
public static class Unopened
{
    private static readonly bool CanTell = Probe();

    /// <summary>False for what was opened, built in code, or is neither an object nor a list.</summary>
    public static bool TryGet(JsonNode? node, out JsonElement text)
    {
        text = default;
        return CanTell && Read(node, out text);
    }

    internal static bool SameBytes(JsonElement a, JsonElement b) =>
        JsonMarshal.GetRawUtf8Value(a).SequenceEqual(JsonMarshal.GetRawUtf8Value(b));

    private static bool Read(JsonNode? node, out JsonElement text)
    {
        var parsed =
            node is JsonObject map ? TextOf(map)
            : node is JsonArray list ? TextOf(list)
            : null;
        text = parsed.GetValueOrDefault();
        if (parsed is null)
            return false;
        // Another thread may be opening a shared document. It sets the children before it clears the text.
        Volatile.ReadBarrier();
        return node is JsonObject ? ChildrenOf((JsonObject)node) is null : ChildrenOf((JsonArray)node!) is null;
    }

    private static bool Probe()
    {
        try
        {
            var (map, list) = (JsonNode.Parse("""{"a":1}""")!.AsObject(), JsonNode.Parse("[1]")!.AsArray());
            var seesText = Read(map, out _) && Read(list, out _);
            map.Clear();
            list.Add((JsonNode?)null);
            return seesText && !Read(map, out _) && !Read(list, out _);
        }
        catch (MissingFieldException)
        {
            return false;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_jsonElement")]
    private static extern ref JsonElement? TextOf(JsonObject map);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_jsonElement")]
    private static extern ref JsonElement? TextOf(JsonArray list);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_dictionary")]
    private static extern ref OrderedDictionary<string, JsonNode?>? ChildrenOf(JsonObject map);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_list")]
    private static extern ref List<JsonNode?>? ChildrenOf(JsonArray list);
}
