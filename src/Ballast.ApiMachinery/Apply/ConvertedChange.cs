using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>Shows the objects of one resource in its other API versions.</summary>
public interface IVersionConverter
{
    /// <summary>Null if objects cannot be converted to that version, or need not be.</summary>
    Schema? SchemaOf(string apiVersion);

    /// <summary>Returns copies, in the same order. The version is one that has a schema.</summary>
    Task<IReadOnlyList<JsonObject>> ConvertAsync(IReadOnlyList<JsonObject> documents, string apiVersion);
}

/// <summary>
/// A write as it looks in each API version that the object's managers speak. One field may have a different path in each, and a manager
/// owns the path of its own version.
/// </summary>
public sealed class ConvertedChange
{
    private readonly Dictionary<string, Comparison> _byVersion = [];

    private ConvertedChange(JsonObject result) => Result = result;

    /// <summary>The object after the write.</summary>
    internal JsonObject Result { get; }

    /// <summary>False for almost all objects: their managers all speak <paramref name="apiVersion"/>.</summary>
    public static bool IsNeeded(JsonObject? document, string apiVersion)
    {
        if (ManagedEntries.TextOf(document) is not { } entries)
            return false;
        foreach (var entry in entries.EnumerateArray())
            if (!ManagedEntries.Has(entry, "apiVersion"u8, apiVersion))
                return true;
        return false;
    }

    /// <summary>For <see cref="ManagedFields.TrackUpdate"/>, with the same arguments.</summary>
    public static async Task<ConvertedChange> OfUpdateAsync(
        JsonObject? old,
        JsonObject document,
        FieldManager manager,
        IVersionConverter converter
    )
    {
        var change = new ConvertedChange(document);
        foreach (var version in ManagedEntries.Read(old).Values.Select(entry => entry.ApiVersion).Union([manager.ApiVersion]))
        {
            if (converter.SchemaOf(version) is not { } schema)
                continue;
            var views = await converter.ConvertAsync(old is null ? [document] : [document, old], version);
            change._byVersion[version] = ManagedFields.Compare(old is null ? null : views[1], views[0], manager, schema);
        }
        return change;
    }

    /// <summary>For <see cref="ManagedFields.Apply"/>, with the same arguments. Null if the resource needs no conversion.</summary>
    public static async Task<ConvertedChange?> OfApplyAsync(
        JsonObject live,
        JsonObject applied,
        FieldManager manager,
        IVersionConverter converter
    )
    {
        if (converter.SchemaOf(manager.ApiVersion) is not { } schema)
            return null;
        var entries = ManagedEntries.Read(live);
        var result = TypedMerge.Merge(live, applied, schema);
        if (entries.Remove(new(manager.Name, ManagerId.Apply, "", manager.Subresource), out var last))
        {
            var owned = entries
                .Values.Append(new(TypedFields.Of(applied, schema).Union(manager.OutOfReach(last.Fields)), manager.ApiVersion, null))
                .ToLookup(VersionOf, entry => entry.Fields);
            result = await RemoveAsync(result, last with { ApiVersion = VersionOf(last) }, owned, converter);
        }
        return await OfUpdateAsync(live, result, manager, converter);

        string VersionOf(ManagedEntry entry) => converter.SchemaOf(entry.ApiVersion) is null ? manager.ApiVersion : entry.ApiVersion;
    }

    internal Comparison? In(string apiVersion) => _byVersion.GetValueOrDefault(apiVersion);

    /// <summary>Removes what an applier had, in its version. Each other version then puts back what its managers own.</summary>
    private static async Task<JsonObject> RemoveAsync(
        JsonObject merged,
        ManagedEntry last,
        ILookup<string, FieldSet> owned,
        IVersionConverter converter
    )
    {
        var whole = (await converter.ConvertAsync([merged], last.ApiVersion))[0];
        var pruned = whole.DeepClone().AsObject();
        TypedRemoval.Remove(pruned, converter.SchemaOf(last.ApiVersion)!, last.Fields, FieldSet.Union([.. owned[last.ApiVersion]]));
        if (JsonNode.DeepEquals(whole, pruned))
            return merged;
        foreach (var version in owned.Where(version => version.Key != last.ApiVersion))
        {
            var schema = converter.SchemaOf(version.Key)!;
            var views = await converter.ConvertAsync([merged, pruned], version.Key);
            // A removed field that has a default comes back from the conversion as a changed one.
            var (changed, removed) = Comparison.Of(views[0], views[1], schema);
            var untouched = TypedFields.Of(views[1], schema).Difference(changed);
            pruned = views[0];
            TypedRemoval.Remove(pruned, schema, changed.Union(removed), FieldSet.Union([untouched, .. version]));
        }
        return (await converter.ConvertAsync([pruned], merged.ApiVersion))[0];
    }
}
