using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Patches;

/// <summary>The keys and values in a strategic merge patch that are not data.</summary>
internal static class PatchDirectives
{
    public const string Patch = "$patch";
    public const string Delete = "delete";
    public const string Replace = "replace";
    public const string Merge = "merge";
    public const string RetainKeys = "$retainKeys";
    public const string SetElementOrder = "$setElementOrder/";
    public const string DeleteFromPrimitiveList = "$deleteFromPrimitiveList/";

    public static bool IsParallelList(string key) =>
        key.StartsWith(SetElementOrder, StringComparison.Ordinal) || key.StartsWith(DeleteFromPrimitiveList, StringComparison.Ordinal);

    /// <summary>The value without a parent, so that it can move. A null stays in its place.</summary>
    public static JsonNode? Take(JsonObject from, string key)
    {
        var value = from[key];
        from[key] = null;
        return value;
    }

    /// <summary>
    /// Converts a patch value to plain data when there is nothing to merge it with. Strips directives, deleted items and nulls. Null if
    /// nothing is left.
    /// </summary>
    public static JsonNode? Drop(JsonNode? value)
    {
        CancellationScope.ThrowIfCanceled();
        switch (value)
        {
            case JsonObject map:
                if (map[Patch]?.ToString() == Delete)
                    return null;
                foreach (var (key, kept) in map.TakeAll())
                {
                    if (key is Patch or RetainKeys || IsParallelList(key) || kept is null)
                        continue;
                    if (Drop(kept) is { } data)
                        map[key] = data;
                }
                return map;
            case JsonArray list:
                var items = list.ToArray();
                list.Clear();
                foreach (var item in items)
                {
                    if (item is JsonObject special && special.ContainsKey(Patch) && special[Patch]?.ToString() is Delete or Replace)
                        continue;
                    list.Add(item is JsonObject or JsonArray ? Drop(item) : item);
                }
                return list;
            default:
                return value;
        }
    }
}
