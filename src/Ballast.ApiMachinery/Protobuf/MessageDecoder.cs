using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>Turns protobuf into a document. Go writes the zero of every field that is not a pointer; those are left out.</summary>
/// <param name="count">Null for stored objects, which must be readable whatever their size.</param>
internal sealed class MessageDecoder(ValueCount? count)
{
    /// <exception cref="FormatException">The bytes are not a message of this type.</exception>
    public JsonObject Decode(ReadOnlySpan<byte> bytes, MessageType type, JsonObject into, int depth = 0)
    {
        if (depth > JsonText.MaxDepth)
            throw new FormatException("protobuf: nested too deeply");
        var reader = new WireReader(bytes);
        while (reader.ReadTag())
        {
            CancellationScope.ThrowIfCanceled();
            // A field of a later version is dropped, as a JSON decoder drops one it does not know.
            if (type.Find(reader.Number) is not { } field)
                reader.Skip();
            else if (field.Shape == FieldShape.Map)
                ReadEntry(reader.ReadBytes(), field, into.ObjectAt(field.Name), depth);
            else if (field.Shape == FieldShape.List)
                ReadItem(ref reader, field, (into[field.Name] ??= new JsonArray()).AsArray(), depth);
            else if (field.Name.Length == 0)
                Decode(reader.ReadBytes(), field.Message, into, depth);
            else if (ReadValue(ref reader, field, depth) is var value && !TypedForm.IsEmpty(value, field))
                into[field.Name] = Counted(value);
        }
        return into;
    }

    private void ReadEntry(ReadOnlySpan<byte> bytes, MessageField field, JsonObject map, int depth)
    {
        var key = "";
        JsonNode? value = null;
        var reader = new WireReader(bytes);
        while (reader.ReadTag())
        {
            if (reader.Number == 1)
                key = reader.ReadText();
            else if (reader.Number == 2)
                value = ReadValue(ref reader, field, depth);
            else
                reader.Skip();
        }
        map[key] = Counted(value);
    }

    private void ReadItem(ref WireReader reader, MessageField field, JsonArray list, int depth)
    {
        if (field.Type is not (FieldType.Int32 or FieldType.Int64 or FieldType.Bool) || reader.WireType != 2)
        {
            list.Add(Counted(ReadValue(ref reader, field, depth), isItem: true));
            return;
        }
        for (var packed = new WireReader(reader.ReadBytes()); !packed.IsAtEnd; )
            list.Add(Counted(ReadValue(ref packed, field, depth)));
    }

    private JsonNode? ReadValue(ref WireReader reader, MessageField field, int depth) =>
        field.Type switch
        {
            FieldType.String => reader.ReadText(),
            FieldType.Bytes => Convert.ToBase64String(reader.ReadBytes()),
            FieldType.Bool => reader.ReadInteger() != 0,
            FieldType.Int32 => (long)(int)reader.ReadInteger(),
            FieldType.Int64 => reader.ReadInteger(),
            FieldType.Double => reader.ReadDouble(),
            FieldType.Time => ReadTime(reader.ReadBytes(), KubernetesTime.Format),
            FieldType.MicroTime => ReadTime(reader.ReadBytes(), KubernetesTime.FormatMicro),
            FieldType.Quantity => WireReader.TextAt(reader.ReadBytes(), 1) is { Length: > 0 } amount ? amount : "0",
            FieldType.IntOrString => ReadIntOrString(reader.ReadBytes()),
            FieldType.Json => WireReader.BytesAt(reader.ReadBytes(), 1) is { IsEmpty: false } json ? ReadJson(json) : null,
            _ when field.Message.IsOneOf => ReadOneOf(reader.ReadBytes(), field.Message, depth),
            _ => Decode(reader.ReadBytes(), field.Message, [], depth + 1),
        };

    private JsonNode? Counted(JsonNode? value, bool isItem = false)
    {
        count?.AddOne(isItem && value is JsonObject);
        return value;
    }

    private JsonNode? ReadJson(ReadOnlySpan<byte> json)
    {
        count?.AddJson(json);
        return JsonText.Parse(json);
    }

    private JsonNode? ReadOneOf(ReadOnlySpan<byte> bytes, MessageType type, int depth)
    {
        var values = Decode(bytes, type, [], depth).TakeAll().Select(f => f.Value).ToArray();
        return values.OfType<JsonObject>().FirstOrDefault()
            ?? values.FirstOrDefault()
            ?? (type.Choice(isObject: false)!.Type == FieldType.Bool ? (JsonNode)false : new JsonArray());
    }

    /// <summary>An empty message is the zero time, which JSON shows as null.</summary>
    private static string? ReadTime(ReadOnlySpan<byte> bytes, Func<DateTimeOffset, string> format)
    {
        if (bytes.IsEmpty)
            return null;
        // Upstream stores times beyond the year 9999, for example after a huge grace period. The object must still be readable.
        var first = DateTimeOffset.MinValue.ToUnixTimeSeconds();
        var last = DateTimeOffset.MaxValue.ToUnixTimeSeconds();
        var seconds = Math.Clamp(WireReader.IntegerAt(bytes, 1), first, last);
        var nanoseconds = Math.Clamp(WireReader.IntegerAt(bytes, 2), 0, 999_999_999);
        return format(DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick));
    }

    private static JsonNode ReadIntOrString(ReadOnlySpan<byte> bytes) =>
        WireReader.IntegerAt(bytes, 1) == 1 ? WireReader.TextAt(bytes, 3) : (JsonNode)WireReader.IntegerAt(bytes, 2);
}
