using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>
/// Server-side apply and the record it rests on: which manager set which field. Pure: documents in, documents out.
/// </summary>
public static class ManagedFields
{
    private const string BeforeFirstApply = "before-first-apply";

    private static readonly FieldSet Record = FieldSet.Of("metadata", "managedFields");

    // Fields that every object has, or that the server sets, have no owner.
    private static readonly FieldSet Unowned = (
        (string[])["creationTimestamp", "generation", "managedFields", "name", "namespace", "resourceVersion", "selfLink", "uid"]
    ).Aggregate(FieldSet.Of("apiVersion").Union(FieldSet.Of("kind")).Union(FieldSet.Of("metadata")), (set, field) =>
        set.Union(FieldSet.Of("metadata", field))
    );

    /// <summary>
    /// Merges <paramref name="applied"/> into the object: applied fields win, fields the manager applied before and leaves out now are
    /// removed if nobody else owns them.
    /// </summary>
    /// <param name="live">The object as stored; null if there is none yet. Not changed.</param>
    /// <param name="applied">What the client sent. Not changed.</param>
    /// <param name="manager">Who applies.</param>
    /// <param name="force">Take the fields that others have.</param>
    /// <param name="schema">The object's.</param>
    /// <param name="converted">Null if all managers speak one version.</param>
    /// <exception cref="StatusException">Conflict, with one cause per field; BadRequest if the client sends managedFields.</exception>
    public static JsonObject Apply(
        JsonObject? live,
        JsonObject applied,
        FieldManager manager,
        bool force,
        Schema schema,
        ConvertedChange? converted = null
    )
    {
        if (applied.MetadataOrNull?["managedFields"] is JsonArray { Count: > 0 })
            throw StatusException.BadRequest("metadata.managedFields must be nil");
        var id = new ManagerId(manager.Name, ManagerId.Apply, "", manager.Subresource);
        var before = EntriesBefore(live, manager, schema);
        var entries = new ManagedEntries(before);
        var last = before.GetValueOrDefault(id);
        var set = TypedFields.Of(applied, schema).Difference(Unowned).RecursiveDifference(manager.Ignored);
        entries.Set(id, new(set, manager.ApiVersion, last?.Time));
        if (live is null)
            return Written(applied.DeepClone().AsObject(), entries, id, manager);

        var result = converted?.Result ?? TypedMerge.Merge(live, applied, schema);
        if (last is not null && converted is null && !last.Fields.Difference(set).IsEmpty)
            TypedRemoval.Remove(
                result,
                schema,
                last.Fields,
                FieldSet.Union([entries.AllFields(), Unowned, manager.OutOfReach(last.Fields)])
            );
        var comparison = Compare(live, result, manager, schema);
        var conflicts = ApplyConflicts.Of(entries, id, comparison, converted);
        if (conflicts.Any && !force)
            conflicts = Allowed(conflicts, live, manager, schema);
        conflicts.Force(entries);
        Forget(entries, id, comparison, converted);
        if (comparison.IsSame && entries.SameAs(before))
            return live.DeepClone().AsObject();
        if (manager.Name == "kubectl" && LastApplied.IsOn(live))
            LastApplied.Write(result, applied);
        return Written(result, entries, id, manager);
    }

    /// <summary>
    /// Records in <paramref name="document"/> who made it different from <paramref name="old"/>: the manager gets the fields that changed,
    /// and their previous owners lose them. An object whose managedFields were emptied is not tracked until it is next applied to.
    /// </summary>
    /// <param name="old">The object before; null on creation. Not changed.</param>
    /// <param name="document">The object after. It continues from the managedFields that it has, unless through a subresource.</param>
    /// <param name="manager">Who updates, patches or creates.</param>
    /// <param name="schema">The object's.</param>
    /// <param name="converted">Null if all managers speak one version.</param>
    public static void TrackUpdate(
        JsonObject? old,
        JsonObject document,
        FieldManager manager,
        Schema schema,
        ConvertedChange? converted = null
    )
    {
        // Whoever may only write a status must not change who owns the spec.
        var sent = manager.Subresource.Length > 0 ? null : ManagedEntries.TextOf(document);
        var stored = ManagedEntries.TextOf(old);
        var isReset = sent?.GetArrayLength() switch
        {
            0 => old is not null,
            1 => sent.Value[0] is { ValueKind: JsonValueKind.Object } only && only.GetPropertyCount() == 0,
            _ => false,
        };
        var isEchoed = sent is { } a && stored is { } b && Unopened.SameBytes(a, b);
        var entries = isReset || isEchoed ? [] : ManagedEntries.Read(sent, isStored: false);
        if (entries.Count == 0 && !isReset)
            entries = ManagedEntries.Read(stored, isStored: true);
        if (isReset || (entries.Count == 0 && old is not null))
        {
            _ = document.MetadataOrNull?.Remove("managedFields");
            return;
        }
        var comparison = converted?.In(manager.ApiVersion) ?? Compare(old, document, manager, schema);
        if (!comparison.IsSame)
            Take(entries, new(manager.Name, ManagerId.Update, manager.ApiVersion, manager.Subresource), comparison, converted, manager);
        entries.Write(document);
    }

    /// <summary>
    /// Whether two objects differ only in the times of their <c>managedFields</c>. That happens when an apply sets a value that is not
    /// stored, such as <c>readOnly: false</c>.
    /// </summary>
    public static bool DifferOnlyInTimes(JsonObject old, JsonObject document)
    {
        return SameExcept("metadata", old, document)
            && SameExcept("managedFields", old.Metadata, document.Metadata)
            && ManagedEntries.Read(old).SameAs(ManagedEntries.Read(document));

        static bool SameExcept(string field, JsonObject a, JsonObject b) =>
            a.Count == b.Count
            && a.All(f => b.TryGetPropertyValue(f.Key, out var other) && (f.Key == field || JsonEquality.Equal(f.Value, other)));
    }

    internal static Comparison Compare(JsonObject? old, JsonObject document, FieldManager manager, Schema schema) =>
        Comparison.Of(old ?? Fresh(document), document, schema, manager.Ignored.Union(Record)).Except(Unowned).Without(manager.Ignored);

    private static void Take(ManagedEntries entries, ManagerId id, Comparison comparison, ConvertedChange? converted, FieldManager manager)
    {
        ApplyConflicts.Of(entries, id, comparison, converted).Force(entries);
        Forget(entries, default, comparison, converted);
        if (comparison.Changed.IsEmpty)
            return;
        var had = entries.GetValueOrDefault(id)?.Fields ?? FieldSet.Empty;
        entries.Set(id, new(had.Union(comparison.Changed), manager.ApiVersion, KubernetesTime.Format(manager.Now)));
    }

    private static void Forget(ManagedEntries entries, ManagerId but, Comparison comparison, ConvertedChange? converted)
    {
        if (comparison.Removed.IsEmpty && converted is null)
            return;
        foreach (var (id, entry) in entries.Where(e => e.Key != but).ToArray())
            entries.Set(id, entry with { Fields = entry.Fields.Difference((converted?.In(entry.ApiVersion) ?? comparison).Removed) });
    }

    // The existing fields of a previously untracked object go to a placeholder manager.
    private static ManagedEntries EntriesBefore(JsonObject? live, FieldManager manager, Schema schema)
    {
        var entries = ManagedEntries.Read(live);
        if (live is null || entries.Count > 0)
            return entries;
        var all = Comparison.Of(Fresh(live), live, schema).Except(Unowned).Changed;
        // Not the status, or its controller's next apply would conflict.
        if (manager.Subresource.Length == 0)
            all = all.RecursiveDifference(manager.Ignored);
        entries.Set(
            new(BeforeFirstApply, ManagerId.Update, live.ApiVersion, ""),
            new(all, live.ApiVersion, KubernetesTime.Format(manager.Now))
        );
        return entries;
    }

    private static ApplyConflicts Allowed(ApplyConflicts conflicts, JsonObject live, FieldManager manager, Schema schema)
    {
        var left = manager.Name == "kubectl" ? conflicts.Without(LastApplied.UnchangedFields(live, schema)) : conflicts;
        return left.Any ? throw left.ToException() : conflicts;
    }

    private static JsonObject Written(JsonObject document, ManagedEntries entries, ManagerId id, FieldManager manager)
    {
        if (entries.TryGetValue(id, out var entry))
            entries[id] = entry with { Time = KubernetesTime.Format(manager.Now) };
        entries.Write(document);
        return document;
    }

    // The zero-value fields of a built-in kind have no owner.
    private static JsonObject Fresh(JsonObject document) =>
        TypedForm.Apply(new() { ["kind"] = document.Kind, ["apiVersion"] = document.ApiVersion });
}
