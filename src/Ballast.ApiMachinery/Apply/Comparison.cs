using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>How two documents differ, field by field.</summary>
/// <param name="Changed">Fields that were added or modified.</param>
/// <param name="Removed">Fields that were removed.</param>
internal sealed record Comparison(FieldSet Changed, FieldSet Removed)
{
    public bool IsSame => Changed.IsEmpty && Removed.IsEmpty;

    /// <param name="unwanted">Fields whose changes the caller will drop. They need not be looked into.</param>
    public static Comparison Of(JsonObject old, JsonObject document, Schema schema, FieldSet? unwanted = null)
    {
        var (changed, removed) = Compare(old, document, schema, unwanted);
        return new(changed ?? FieldSet.Empty, removed ?? FieldSet.Empty);
    }

    /// <summary>Excludes these fields, but not their children.</summary>
    public Comparison Except(FieldSet fields) => new(Changed.Difference(fields), Removed.Difference(fields));

    /// <summary>Excludes these fields and their children.</summary>
    public Comparison Without(FieldSet ignored) => new(Changed.RecursiveDifference(ignored), Removed.RecursiveDifference(ignored));

    // Null is the empty set, so the unchanged bulk of a document allocates nothing.
    private static (FieldSet? Changed, FieldSet? Removed) Compare(JsonNode? old, JsonNode? value, Schema schema, FieldSet? unwanted) =>
        (old, value) switch
        {
            _ when unwanted is { IsMember: true } || JsonEquality.HaveSameText(old, value) => (null, null),
            (JsonObject o, JsonObject n) when !schema.IsAtomic || schema.IsList => CompareMaps(o, n, schema, unwanted),
            _ when JsonEquality.Equal(old, value) => (null, null),
            (JsonArray o, JsonArray n) when schema.IsList && !schema.IsAtomic => CompareLists(o, n, schema),
            (null, JsonObject or JsonArray) => (All(value, schema, isMember: false), null),
            _ => (FieldSet.Leaf, null),
        };

    private static (FieldSet?, FieldSet?) CompareMaps(JsonObject old, JsonObject value, Schema schema, FieldSet? unwanted)
    {
        var changed = new Branch();
        var removed = new Branch();
        var kept = 0;
        for (var i = 0; i < value.Count; i++)
        {
            var (name, after) = value.GetAt(i);
            var field = schema.Field(name) ?? Schema.Any;
            if (!old.TryGetPropertyValue(name, out var before))
            {
                changed.Add(FieldStep.Field(name), All(after, field, isMember: true));
                continue;
            }
            kept++;
            var (c, r) = Compare(before, after, field, after is JsonValue ? null : unwanted?.Child(FieldStep.Field(name)));
            if (c is null && r is null)
                continue;
            changed.Add(FieldStep.Field(name), c);
            removed.Add(FieldStep.Field(name), r);
        }
        for (var i = 0; kept < old.Count && i < old.Count; i++)
        {
            var (name, before) = old.GetAt(i);
            if (!value.ContainsKey(name))
                removed.Add(FieldStep.Field(name), All(before, schema.Field(name) ?? Schema.Any, isMember: true));
        }
        return (changed.ToSet(), removed.ToSet());
    }

    private static (FieldSet?, FieldSet?) CompareLists(JsonArray old, JsonArray value, Schema schema)
    {
        var changed = new Branch();
        var removed = new Branch();
        var items = schema.Items ?? Schema.Any;
        var before = Index(old, schema);
        var after = Index(value, schema);
        var oldTwins = Twins(old, before.Count, schema);
        var newTwins = Twins(value, after.Count, schema);
        foreach (var (step, item) in after)
        {
            if (!before.TryGetValue(step, out var was))
            {
                changed.Add(step, All(item, items, isMember: true));
                continue;
            }
            var (c, r) =
                oldTwins?[step].Count() > 1 || newTwins?[step].Count() > 1
                    ? CompareTwins(oldTwins?[step] ?? [was], newTwins?[step] ?? [item])
                    : Compare(was, item, items, null);
            changed.Add(step, c);
            removed.Add(step, r);
        }
        foreach (var (step, item) in before)
        {
            if (!after.ContainsKey(step))
                removed.Add(step, All(item, items, isMember: true));
        }
        return (changed.ToSet(), removed.ToSet());
    }

    // Adding or removing a value also adds or removes every field in it.
    private static FieldSet All(JsonNode? value, Schema schema, bool isMember)
    {
        var children = new Branch();
        if (value is JsonObject map && (!schema.IsAtomic || schema.IsList))
        {
            foreach (var (name, child) in map)
                children.Add(FieldStep.Field(name), All(child, schema.Field(name) ?? Schema.Any, isMember: true));
        }
        else if (value is JsonArray list && schema.IsList && !schema.IsAtomic)
        {
            var index = Index(list, schema);
            var byKey = Twins(list, index.Count, schema);
            foreach (var (step, child) in index)
                children.Add(step, byKey?[step].Count() > 1 ? FieldSet.Leaf : All(child, schema.Items ?? Schema.Any, isMember: true));
        }
        else
        {
            return FieldSet.Leaf;
        }
        return children.ToSet(isMember) ?? (isMember ? FieldSet.Leaf : FieldSet.Empty);
    }

    /// <summary>The items by their keys, if some share one. Those are owned as a whole.</summary>
    private static ILookup<string?, JsonNode?>? Twins(JsonArray list, int keys, Schema schema) =>
        keys < list.Count ? list.ToLookup(item => FieldStep.Item(schema, item)) : null;

    private static (FieldSet?, FieldSet?) CompareTwins(IEnumerable<JsonNode?> old, IEnumerable<JsonNode?> value) =>
        (old.SequenceEqual(value, EqualityComparer<JsonNode?>.Create(JsonEquality.Equal)) ? null : FieldSet.Leaf, null);

    private static Dictionary<string, JsonNode?> Index(JsonArray list, Schema schema)
    {
        Dictionary<string, JsonNode?> index = new(list.Count);
        foreach (var item in list)
        {
            if (FieldStep.Item(schema, item) is { } step)
                _ = index.TryAdd(step, item);
        }
        return index;
    }

    private struct Branch
    {
        private Dictionary<string, FieldSet>? _children;

        public void Add(string step, FieldSet? set)
        {
            if (set is { IsEmpty: false })
                (_children ??= []).Add(step, set);
        }

        public readonly FieldSet? ToSet(bool isMember = false) => _children is null ? null : new FieldSet(isMember, _children);
    }
}
