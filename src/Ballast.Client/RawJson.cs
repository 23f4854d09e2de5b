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

    private static ArraySegment<byte> Value(ArraySegment<byte> json, ref Utf8JsonReader reader)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json.Slice(start, (int)reader.BytesConsumed - start);
    }
}
