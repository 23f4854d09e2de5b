using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>A CRD, taken apart without reading its schemas, which may be a megabyte. Immutable.</summary>
/// <param name="Outline">The CRD without schemas, managed fields and annotations, where <c>kubectl apply</c> repeats the schemas.</param>
/// <param name="Schemas">By the name of their version. They point into the bytes that the CRD was read from.</param>
internal sealed record StoredCrd(JsonObject Outline, IReadOnlyDictionary<string, CustomSchema> Schemas)
{
    public static StoredCrd Read(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json, JsonText.Stored);
        var crd = document.RootElement;
        var spec = Field(document.RootElement, "spec");
        var versions = new JsonArray();
        var schemas = new Dictionary<string, CustomSchema>();
        if (Field(spec, "versions") is { ValueKind: JsonValueKind.Array } all)
        {
            foreach (var version in all.EnumerateArray())
            {
                var rest = Without(version, "schema");
                versions.Add((JsonNode)rest);
                var schema = new CustomSchema(BytesOf(Field(Field(version, "schema"), "openAPIV3Schema"), json));
                // A CRD from the days of v1beta1 prunes nothing, and may have no schema at all.
                schemas[rest.Text("name")] =
                    Field(spec, "preserveUnknownFields").ValueKind == JsonValueKind.True
                        ? new(Documents.Encode(SchemaReader.PreservingAll(schema.ToDocument())))
                        : schema;
            }
        }
        var outline = Without(crd, "metadata", "spec");
        outline["metadata"] = Without(Field(crd, "metadata"), "annotations", "managedFields");
        outline["spec"] = Without(spec, "versions");
        outline["spec"]!["versions"] = versions;
        return new(outline, schemas);
    }

    private static JsonElement Field(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : default;

    private static JsonObject Without(JsonElement source, params string[] names)
    {
        var copy = new JsonObject();
        if (source.ValueKind == JsonValueKind.Object)
            foreach (var field in source.EnumerateObject().Where(f => !names.Contains(f.Name)))
                copy[field.Name] = JsonNode.Parse(JsonMarshal.GetRawUtf8Value(field.Value), null, JsonText.Stored);
        return copy;
    }

    private static ReadOnlyMemory<byte> BytesOf(JsonElement schema, ReadOnlyMemory<byte> whole)
    {
        if (schema.ValueKind != JsonValueKind.Object)
            return "{}"u8.ToArray();
        var bytes = JsonMarshal.GetRawUtf8Value(schema);
        return whole.Span.Overlaps(bytes, out var start) ? whole.Slice(start, bytes.Length) : bytes.ToArray();
    }
}
