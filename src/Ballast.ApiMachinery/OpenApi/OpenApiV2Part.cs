using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.OpenApi;

/// <summary>
/// The paths and definitions of an OpenAPI v2 document, each encoded by itself. The whole document, tens of megabytes with many CRDs, is
/// sent from such parts: it is never in one piece, and a change to a CRD renews one part.
/// </summary>
public sealed class OpenApiV2Part
{
    private readonly Dictionary<string, byte[]> _paths;
    private readonly Dictionary<string, byte[]> _definitions;

    private OpenApiV2Part(JsonObject document, Func<string, JsonObject, byte[]> path, Func<string, JsonObject, byte[]> definition)
    {
        _paths = Encode(document["paths"]!, path);
        _definitions = Encode(document["definitions"]!, definition);
    }

    public static OpenApiV2Part Json(JsonObject document) => new(document, JsonField, JsonField);

    public static OpenApiV2Part Protobuf(JsonObject document) => new(document, OpenApiV2Protobuf.Path, OpenApiV2Protobuf.Definition);

    /// <param name="frame">Has everything but the paths and definitions.</param>
    /// <param name="parts">From <see cref="Json"/>. Of two entries with one name, the first is taken.</param>
    /// <returns>The pieces of the document, in order.</returns>
    public static IReadOnlyList<ReadOnlyMemory<byte>> JoinJson(JsonObject frame, IReadOnlyList<OpenApiV2Part> parts) =>
        [
            Text("{"),
            .. Fields(frame.Where(f => f.Key is not ("paths" or "definitions")).Select(f => JsonField(f.Key, f.Value!))),
            Text(",\"paths\":{"),
            .. Fields(Sorted(parts, p => p._paths)),
            Text("},\"definitions\":{"),
            .. Fields(Sorted(parts, p => p._definitions)),
            Text("}}"),
        ];

    /// <summary>As <see cref="JoinJson"/>, for parts from <see cref="Protobuf"/>.</summary>
    public static IReadOnlyList<ReadOnlyMemory<byte>> JoinProtobuf(JsonObject frame, IReadOnlyList<OpenApiV2Part> parts) =>
        OpenApiV2Protobuf.Join(frame, Sorted(parts, p => p._paths), Sorted(parts, p => p._definitions));

    private static Dictionary<string, byte[]> Encode(JsonNode section, Func<string, JsonObject, byte[]> encode) =>
        section.AsObject().Where(entry => entry.Value is JsonObject).ToDictionary(e => e.Key, e => encode(e.Key, e.Value!.AsObject()));

    private static List<byte[]> Sorted(IEnumerable<OpenApiV2Part> parts, Func<OpenApiV2Part, Dictionary<string, byte[]>> section) =>
        [.. parts.SelectMany(section).DistinctBy(e => e.Key).OrderBy(e => e.Key, StringComparer.Ordinal).Select(e => e.Value)];

    /// <summary><c>,"name":value</c></summary>
    private static byte[] JsonField(string name, JsonNode value)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        using (var writer = new Utf8JsonWriter(buffer, JsonText.StoredWriter))
        {
            writer.WriteStartObject();
            writer.WritePropertyName(name);
            value.WriteTo(writer);
        }
        return [(byte)',', .. buffer.WrittenSpan[1..]];
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Fields(IEnumerable<byte[]> fields) =>
        fields.Select((field, i) => (ReadOnlyMemory<byte>)field.AsMemory(i == 0 ? 1 : 0));

    private static ReadOnlyMemory<byte> Text(string text) => Encoding.UTF8.GetBytes(text);
}
