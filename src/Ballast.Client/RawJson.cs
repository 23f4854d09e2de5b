using System.Text.Json;

namespace Ballast.Client;

/// <summary>Splits a JSON document without decoding its parts, so that a malformed one does not affect the others.</summary>
internal static class RawJson
{
    /// <summary>Skipping a part uses no stack, however deeply it nests. Decoding has its own limit.</summary>
    public static readonly JsonReaderOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>The values of an object by name; empty for anything else.</summary>
    public static Dictionary<string, ArraySegment<byte>> Fields(ArraySegment<byte> json)
    {
        var fields = new Dictionary<string, ArraySegment<byte>>();
        var reader = new Utf8JsonReader(json, AnyDepth);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            fields[name] = Value(json, ref reader);
        }
        return fields;
    }

    /// <summary>They are often half of an object, in short tokens, which a reader takes long to skip. A template keeps its own.</summary>
    public static ArraySegment<byte> WithoutManagedFields(ArraySegment<byte> json)
    {
        var reader = new Utf8JsonReader(json, AnyDepth);
        reader.Read();
        if (!TryEnter(ref reader, "metadata"u8) || !TryEnter(ref reader, "managedFields"u8) || reader.TokenType != JsonTokenType.StartArray)
            return json;
        var start = (int)reader.TokenStartIndex;
        return (byte[])[.. json.AsSpan(..start), .. "null"u8, .. json.AsSpan(start + LengthOfArray(json.AsSpan(start)))];
    }

    /// <summary>Moves from the start of an object to the value of one of its fields.</summary>
    private static bool TryEnter(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            return false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals(name))
                return reader.Read();
            reader.Skip();
        }
        return false;
    }

    private static int LengthOfArray(ReadOnlySpan<byte> json)
    {
        var depth = 0;
        var isInString = false;
        for (var i = 0; i < json.Length; i++)
        {
            if (json[i] == '"')
                isInString = !isInString;
            else if (json[i] == '\\')
                i++;
            else if (!isInString && json[i] == '[')
                depth++;
            else if (!isInString && json[i] == ']' && --depth == 0)
                return i + 1;
        }
        throw new JsonException("an array has no end");
    }

    private static ArraySegment<byte> Value(ArraySegment<byte> json, ref Utf8JsonReader reader)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json.Slice(start, (int)reader.BytesConsumed - start);
    }
}
