using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Apply;

/// <summary>The entries of an object's <c>metadata.managedFields</c>, by manager.</summary>
internal sealed class ManagedEntries : Dictionary<ManagerId, ManagedEntry>
{
    // Updates under ever-changing manager names would grow the list without bound.
    private const int MaxUpdateManagers = 10;
    private const string AncientChanges = "ancient-changes";

    public ManagedEntries() { }

    public ManagedEntries(ManagedEntries other)
        : base(other) { }

    /// <summary>The list as text, which leaves it unopened; null if the document has none.</summary>
    public static JsonElement? TextOf(JsonObject? document) =>
        document?.MetadataOrNull?["managedFields"] is JsonArray list ? JsonEncoding.ToText(list) : null;

    /// <summary>Reads entries that a server has written.</summary>
    public static ManagedEntries Read(JsonObject? document) => Read(TextOf(document), isStored: true);

    public static ManagedEntries Read(JsonElement? list, bool isStored)
    {
        var entries = new ManagedEntries();
        if (list is null)
            return entries;
        foreach (var entry in list.Value.EnumerateArray())
        {
            var operation = Has(entry, "operation"u8, ManagerId.Update) ? ManagerId.Update : ManagerId.Apply;
            if (!Has(entry, "operation"u8, operation) || !Has(entry, "fieldsType"u8, "FieldsV1"))
                continue;
            var version = StringAt(entry, "apiVersion"u8) ?? "";
            var id = new ManagerId(
                StringAt(entry, "manager"u8) ?? "",
                operation,
                operation == ManagerId.Apply ? "" : version,
                StringAt(entry, "subresource"u8) ?? ""
            );
            var fields =
                !entry.TryGetProperty("fieldsV1"u8, out var text) || text.ValueKind != JsonValueKind.Object ? FieldSet.Empty
                : isStored ? FieldSet.FromStored(text)
                : FieldSet.FromJson(JsonObject.Create(text));
            entries[id] = new(fields, version, StringAt(entry, "time"u8));
        }
        return entries;
    }

    public static bool Has(JsonElement entry, ReadOnlySpan<byte> field, string value) =>
        entry.ValueKind == JsonValueKind.Object
        && entry.TryGetProperty(field, out var found)
        && found.ValueKind == JsonValueKind.String
        && found.ValueEquals(value);

    /// <summary>Into <c>metadata.managedFields</c>, unopened and in the typed form: appliers first, then by time and name.</summary>
    public void Write(JsonObject document)
    {
        if (Count > MaxUpdateManagers)
            Cap();
        if (Count == 0)
            _ = document.MetadataOrNull?.Remove("managedFields");
        else
            document.Metadata["managedFields"] = JsonArray.Create(JsonEncoding.ToText(this, static (all, json) => all.WriteTo(json)));
    }

    /// <summary>The union of all managers' fields.</summary>
    public FieldSet AllFields() => FieldSet.Union([.. Values.Select(entry => entry.Fields)]);

    public bool SameAs(ManagedEntries other) =>
        Count == other.Count
        && this.All(e =>
            other.TryGetValue(e.Key, out var theirs) && theirs.ApiVersion == e.Value.ApiVersion && theirs.Fields.SetEquals(e.Value.Fields)
        );

    /// <summary>Sets a manager's fields; a manager without any has no entry.</summary>
    public void Set(ManagerId id, ManagedEntry entry)
    {
        if (entry.Fields.IsEmpty)
            _ = Remove(id);
        else
            this[id] = entry;
    }

    private void Cap()
    {
        var updaters = this.Where(e => e.Key.Operation == ManagerId.Update && e.Key.Subresource.Length == 0)
            .OrderBy(e => e.Key.Name != AncientChanges)
            .ThenBy(e => e.Value.Time, StringComparer.Ordinal)
            .ToArray();
        if (updaters.Length <= MaxUpdateManagers)
            return;
        // All at once, because a client can send thousands of entries.
        foreach (var ancient in updaters[..^(MaxUpdateManagers - 1)].GroupBy(e => e.Key with { Name = AncientChanges }))
        {
            var older = this.GetValueOrDefault(ancient.Key)?.Fields ?? FieldSet.Empty;
            foreach (var (id, _) in ancient)
                _ = Remove(id);
            this[ancient.Key] = ancient.Last().Value with { Fields = FieldSet.Union([older, .. ancient.Select(e => e.Value.Fields)]) };
        }
    }

    private static string? StringAt(JsonElement entry, ReadOnlySpan<byte> field) =>
        entry.TryGetProperty(field, out var found) && found.ValueKind == JsonValueKind.String ? found.GetString() : null;

    private void WriteTo(Utf8JsonWriter json)
    {
        var sorted = this.ToArray();
        sorted.AsSpan().Sort(Compare);
        json.WriteStartArray();
        foreach (var (id, entry) in sorted)
        {
            json.WriteStartObject();
            WriteUnlessEmpty(json, "manager"u8, id.Name);
            json.WriteString("operation"u8, id.Operation);
            WriteUnlessEmpty(json, "apiVersion"u8, entry.ApiVersion);
            WriteUnlessEmpty(json, "time"u8, entry.Time);
            json.WriteString("fieldsType"u8, "FieldsV1"u8);
            json.WritePropertyName("fieldsV1"u8);
            entry.Fields.WriteTo(json);
            WriteUnlessEmpty(json, "subresource"u8, id.Subresource);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteUnlessEmpty(Utf8JsonWriter json, ReadOnlySpan<byte> field, string? value)
    {
        if (value is { Length: > 0 })
            json.WriteString(field, value);
    }

    private static int Compare(KeyValuePair<ManagerId, ManagedEntry> a, KeyValuePair<ManagerId, ManagedEntry> b) =>
        Order(a.Key.Operation, b.Key.Operation)
        ?? Order(a.Value.Time, b.Value.Time)
        ?? Order(a.Key.Name, b.Key.Name)
        ?? Order(a.Value.ApiVersion, b.Value.ApiVersion)
        ?? Order(a.Key.Subresource, b.Key.Subresource)
        ?? 0;

    private static int? Order(string? a, string? b) => string.CompareOrdinal(a, b) is not 0 and var order ? order : null;
}
