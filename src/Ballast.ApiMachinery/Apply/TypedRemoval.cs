using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>Removes the fields that a manager gives up and nobody else has, with the defaults in them.</summary>
internal static class TypedRemoval
{
    /// <param name="document">Changed.</param>
    /// <param name="schema">Its schema.</param>
    /// <param name="given">The fields that the manager owned before.</param>
    /// <param name="kept">The fields now owned by any manager, including this one.</param>
    public static void Remove(JsonObject document, Schema schema, FieldSet given, FieldSet kept) =>
        RemoveFromMap(document, schema, given, kept, [], keepsUnowned: false);

    private static void RemoveFromMap(
        JsonObject map,
        Schema schema,
        FieldSet given,
        FieldSet kept,
        IReadOnlyList<string> keys,
        bool keepsUnowned
    )
    {
        HashSet<string> gone = [];
        foreach (var (step, theirs) in given.Children)
        {
            var name = step[2..];
            // A list item's key fields stay as long as the item does.
            if (!step.StartsWith("f:", StringComparison.Ordinal) || keys.Contains(name) || !map.TryGetPropertyValue(name, out var value))
                continue;
            var stays = kept.Child(step) ?? FieldSet.Empty;
            // What the server has put into the metadata, such as a claim's finalizer, is no default that would come back.
            var isMetadata = keepsUnowned || (name == "metadata" && map.Parent is null);
            var isReleased = schema.Properties.ContainsKey(name) || isMetadata ? stays.IsEmpty : theirs.IsMember && !stays.IsMember;
            if (value is JsonObject inner)
                RemoveFromMap(inner, schema.Field(name) ?? Schema.Any, theirs, stays, [], isMetadata);
            else if (value is JsonArray list && schema.Field(name) is { IsList: true, IsAtomic: false } items)
                RemoveFromList(list, items, theirs, stays);
            if (isReleased && !(isMetadata && value is JsonObject { Count: > 0 } or JsonArray { Count: > 0 }))
                _ = gone.Add(name);
        }
        if (gone.Count > 0)
            map.RemoveAll(gone.Contains);
    }

    /// <summary>An item goes with its last owner, even if somebody else has changed one of its fields.</summary>
    private static void RemoveFromList(JsonArray list, Schema schema, FieldSet given, FieldSet kept) =>
        list.RemoveAll(item =>
        {
            if (FieldStep.Item(schema, item) is not { } step || given.Child(step) is not { } theirs)
                return false;
            var stays = kept.Child(step) ?? FieldSet.Empty;
            if (theirs.IsMember && !stays.IsMember)
                return true;
            if (item is JsonObject map)
                RemoveFromMap(map, schema.Items ?? Schema.Any, theirs, stays, schema.ListMapKeys, keepsUnowned: false);
            return false;
        });
}
