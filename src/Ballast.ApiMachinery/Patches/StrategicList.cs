using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Patches;

/// <summary>Lists that merge: of scalars as sets, of objects by a key.</summary>
internal static class StrategicList
{
    /// <summary>Merges and orders. Both lists may lose their items to the result.</summary>
    public static JsonArray Merge(JsonArray original, JsonArray patch, Schema schema)
    {
        if (original.Count == 0 && patch.Count == 0)
            return original;
        if (original.Concat(patch).Any(v => v is JsonArray))
            throw StatusException.BadRequest("lists of lists are not supported");
        var before = (JsonArray)original.DeepClone();
        if (!original.Concat(patch).Any(v => v is JsonObject))
            return Order(MergeScalars(original, patch), patch, before, null);

        var key = schema.PatchMergeKey;
        if (string.IsNullOrEmpty(key))
            throw StatusException.BadRequest($"cannot merge lists without merge key for {schema.Items?.Name}");
        var changes = ApplySpecial(ref original, patch, key);
        before = (JsonArray)original.DeepClone();
        return Order(MergeObjects(original, changes, key, schema.Items ?? Schema.Any), changes, before, key);
    }

    /// <summary>
    /// The items of <paramref name="merged"/> that <paramref name="order"/> names, in its order, and between them the others, each where
    /// it stood relative to them in <paramref name="before"/>.
    /// </summary>
    public static JsonArray Order(JsonArray merged, JsonArray order, JsonArray before, string? mergeKey)
    {
        var asked = Positions(order, mergeKey);
        var stood = Positions(before, mergeKey);
        var items = merged
            .Select(i => Identity(i, mergeKey))
            .Select(
                (id, i) =>
                    (Item: merged[i], Asked: asked.GetValueOrDefault(id, int.MaxValue), Stood: stood.GetValueOrDefault(id, int.MaxValue))
            )
            .ToArray();
        merged.Clear();
        var first = items.Where(i => i.Asked < int.MaxValue).OrderBy(i => i.Asked).ToArray();
        var others = items.Where(i => i.Asked == int.MaxValue).OrderBy(i => i.Stood).ToArray();
        var result = new JsonArray();
        var o = 0;
        var f = 0;
        while (o < others.Length || f < first.Length)
        {
            // Items that were not in the original list go after the explicitly ordered ones.
            var isOther = f == first.Length || (o < others.Length && first[f].Stood < int.MaxValue && others[o].Stood < first[f].Stood);
            result.Add(isOther ? others[o++].Item : first[f++].Item);
        }
        return result;
    }

    /// <summary>An item's identity: its merge key if it has one, otherwise its value.</summary>
    public static string Identity(JsonNode? item, string? mergeKey) =>
        mergeKey is not null && item is JsonObject map ? "key " + Text(map[mergeKey]) : Text(item);

    /// <summary>A patch's list must be in the order that the patch itself asks for.</summary>
    public static void CheckOrder(JsonArray patch, JsonArray order, string? mergeKey)
    {
        var at = 0;
        var asked = order.Select(o => Identity(o, mergeKey)).ToArray();
        foreach (
            var item in patch.Where(p =>
                p is not JsonObject map || map[PatchDirectives.Patch]?.ToString() is not (PatchDirectives.Delete or PatchDirectives.Replace)
            )
        )
        {
            var identity = Identity(item, mergeKey);
            while (at < asked.Length && asked[at] != identity)
                at++;
            if (at++ == asked.Length)
                throw StatusException.BadRequest(
                    $"The order in patch list:\n{GoText.Of(patch)}\n doesn't match $setElementOrder list:\n{GoText.Of(order)}\n"
                );
        }
    }

    private static JsonArray MergeScalars(JsonArray original, JsonArray patch)
    {
        var merged = new JsonArray();
        foreach (var item in original.Concat(patch).DistinctBy(i => Identity(i, null)))
            merged.Add(item?.DeepClone());
        return merged;
    }

    // Carries out the items that are directives and returns the others.
    private static JsonArray ApplySpecial(ref JsonArray original, JsonArray patch, string key)
    {
        var plain = new JsonArray();
        var replace = false;
        HashSet<string> deleted = [];
        var items = patch.ToArray();
        patch.Clear();
        foreach (var item in items)
        {
            var map = item as JsonObject ?? throw StatusException.BadRequest("invalid patch: list of objects expected");
            if (!map.TryGetPropertyValue(PatchDirectives.Patch, out var directive))
            {
                plain.Add(item);
                continue;
            }
            switch (directive?.ToString())
            {
                case PatchDirectives.Delete:
                    _ = deleted.Add(Text(KeyOf(map, key)));
                    break;
                case PatchDirectives.Replace:
                    replace = true;
                    break;
                case PatchDirectives.Merge:
                    throw StatusException.BadRequest("merging lists cannot yet be specified in the patch");
                default:
                    throw StatusException.BadRequest($"unknown patch type: {directive} in map: {GoText.Of(map)}");
            }
        }
        if (deleted.Count > 0)
            _ = original.RemoveAll(i => i is JsonObject map && deleted.Contains(Text(KeyOf(map, key))));
        if (!replace)
            return plain;
        original = plain;
        return [];
    }

    private static JsonArray MergeObjects(JsonArray original, JsonArray changes, string key, Schema items)
    {
        var places = Positions(original, key);
        foreach (var change in changes)
        {
            var map = change!.AsObject();
            _ = KeyOf(map, key);
            if (places.TryAdd(Identity(map, key), original.Count))
            {
                original.Add(PatchDirectives.Drop(map.DeepClone()));
                continue;
            }
            var at = places[Identity(map, key)];
            var old = original[at]!.AsObject();
            var merged = StrategicMergePatch.MergeMap(old, map.DeepClone().AsObject(), items);
            if (merged != old)
                original[at] = merged;
        }
        return original;
    }

    private static JsonNode? KeyOf(JsonObject map, string key) =>
        map.TryGetPropertyValue(key, out var value)
            ? value
            : throw StatusException.Unknown($"map: {GoText.Of(map)} does not contain declared merge key: {key}");

    private static Dictionary<string, int> Positions(JsonArray list, string? mergeKey)
    {
        Dictionary<string, int> positions = new(list.Count);
        foreach (var (index, item) in list.Index())
            _ = positions.TryAdd(Identity(item, mergeKey), index);
        return positions;
    }

    private static string Text(JsonNode? value)
    {
        CancellationScope.ThrowIfCanceled(); // everything here compares items by their texts
        return value?.ToJsonString() ?? "null";
    }
}
