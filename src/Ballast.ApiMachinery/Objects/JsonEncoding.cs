using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Objects;

/// <summary>Writes JSON as <see cref="JsonText.StoredWriter"/> says. Parts that are <see cref="Unopened"/> are copied.</summary>
public static class JsonEncoding
{
    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer)? _scratch;

    public static byte[] Encode(JsonNode document) => Encode(document, Write, static json => json.ToArray());

    internal static JsonElement ToText(JsonNode node) => Unopened.TryGet(node, out var text) ? text : ToText(node, Write);

    internal static JsonElement ToText<T>(T value, Action<T, Utf8JsonWriter> write) =>
        Encode(value, write, static json => JsonElement.Parse(json, JsonText.Stored));

    private static TResult Encode<T, TResult>(T value, Action<T, Utf8JsonWriter> write, Func<ReadOnlySpan<byte>, TResult> take)
    {
        var (buffer, writer) = _scratch ??= MakeScratch();
        try
        {
            write(value, writer);
            writer.Flush();
            return take(buffer.WrittenSpan);
        }
        finally
        {
            // Do not keep a buffer forever after one large object has grown it.
            if (buffer.Capacity > 1 << 20)
                _scratch = null;
            buffer.ResetWrittenCount();
            writer.Reset();
        }
    }

    private static void Write(JsonNode? node, Utf8JsonWriter writer)
    {
        switch (node)
        {
            case null:
                writer.WriteNullValue();
                break;
            case JsonObject or JsonArray when Unopened.TryGet(node, out var text):
                if (JsonMarshal.GetRawUtf8Value(text) is var bytes && CanCopy(bytes, writer.CurrentDepth))
                    writer.WriteRawValue(bytes, skipInputValidation: true);
                else
                    text.WriteTo(writer);
                break;
            case JsonObject map:
                writer.WriteStartObject();
                for (var i = 0; i < map.Count; i++)
                {
                    var (name, value) = map.GetAt(i);
                    writer.WritePropertyName(name);
                    Write(value, writer);
                }
                writer.WriteEndObject();
                break;
            case JsonArray list:
                writer.WriteStartArray();
                for (var i = 0; i < list.Count; i++)
                    Write(list[i], writer);
                writer.WriteEndArray();
                break;
            default:
                node.WriteTo(writer);
                break;
        }
    }

    /// <summary>Whether the writer would certainly make the same bytes of it, and accept its depth.</summary>
    private static bool CanCopy(ReadOnlySpan<byte> json, int depth)
    {
        if (
            json.ContainsAnyExceptInRange((byte)'!', (byte)'~')
            || depth + json.Count((byte)'{') + json.Count((byte)'[') > JsonText.StoredDepth
        )
            return false;
        for (int escape; (escape = json.IndexOf((byte)'\\')) >= 0; json = json[(escape + 2)..])
        {
            if (json[escape + 1] is not ((byte)'"' or (byte)'\\'))
                return false;
        }
        return true;
    }

    private static (ArrayBufferWriter<byte>, Utf8JsonWriter) MakeScratch()
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        return (buffer, new Utf8JsonWriter(buffer, JsonText.StoredWriter));
    }
}
