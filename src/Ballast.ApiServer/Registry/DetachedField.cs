using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// Keeps a part of a document out of the walks over it, until this is disposed. What the server itself has stored needs no check and no
/// tidying, and a part that nothing opens is compared and written as bytes.
/// </summary>
internal readonly struct DetachedField : IDisposable
{
    private const string Entries = "managedFields";

    private readonly JsonObject? _parent;
    private readonly string _field;
    private readonly JsonNode _part;

    private DetachedField(JsonObject parent, string field, JsonNode part)
    {
        _parent = parent;
        _field = field;
        _part = part;
        // An object is stood in for, so that it keeps its place. Managed fields come last anyway.
        if (part is JsonObject)
            parent[field] = new JsonObject();
        else
            parent.Remove(field);
    }

    public static DetachedField Object(JsonObject document, string field) =>
        document[field] is JsonObject part ? new(document, field, part) : default;

    /// <summary>For a stored or checked document: the checks open a list that a client has sent.</summary>
    public static DetachedField UnopenedManagedFields(JsonObject document) =>
        ManagedFieldsOf(document) is JsonArray list && Unopened.TryGet(list, out _) ? new(document.Metadata, Entries, list) : default;

    public static JsonNode? ManagedFieldsOf(JsonObject document) => document.MetadataOrNull?[Entries];

    public void Dispose() => _parent?[_field] = _part;
}
