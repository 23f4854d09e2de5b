using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace Ballast.ApiMachinery.Objects;

/// <summary>
/// JSON parsing rules: depth limits, and detection of invalid Unicode, which a document tree only notices when a string is read.
/// </summary>
public static class JsonText
{
    /// <summary>
    /// The nesting limit for client input. Schemas of large custom resources reach about 40; recursive code must not overflow the stack.
    /// </summary>
    public const int MaxDepth = 200;

    /// <summary>
    /// The nesting limit for stored data. It exceeds the input limit because <c>managedFields</c> and lists add levels. An object that
    /// could be written but not read would break every list it is in.
    /// </summary>
    public const int StoredDepth = 1000;

    /// <summary>For documents that were checked when they came in.</summary>
    public static JsonDocumentOptions Stored { get; } = new() { MaxDepth = StoredDepth };

    /// <inheritdoc cref="Stored"/>
    public static JsonReaderOptions StoredReader { get; } = new() { MaxDepth = StoredDepth };

    /// <summary>Compact, with no more escapes than JSON needs.</summary>
    public static JsonWriterOptions StoredWriter { get; } =
        new()
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            SkipValidation = true,
            MaxDepth = StoredDepth,
        };

    /// <summary>The defaults. A node without options of its own looks for them in all its ancestors whenever it is opened.</summary>
    public static JsonNodeOptions Nodes => default;

    /// <summary>For what clients send.</summary>
    public static JsonDocumentOptions Sent { get; } = new() { MaxDepth = MaxDepth, AllowDuplicateProperties = false };

    /// <inheritdoc cref="Sent"/>
    public static JsonReaderOptions SentReader { get; } = new() { MaxDepth = MaxDepth };

    /// <summary>Parses embedded JSON, as in an annotation, and verifies that all its strings are readable.</summary>
    /// <exception cref="FormatException">Not JSON, a field twice, or text that is not valid Unicode.</exception>
    public static JsonNode? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            CheckUnicode(json);
            return JsonNode.Parse(json, null, Sent);
        }
        catch (JsonException failure)
        {
            throw new FormatException(failure.Message, failure);
        }
    }

    /// <exception cref="FormatException">Invalid UTF-8, or an escaped half of a surrogate pair.</exception>
    /// <exception cref="JsonException">Not JSON, found on the way.</exception>
    public static void CheckUnicode(ReadOnlySpan<byte> json)
    {
        if (!Utf8.IsValid(json))
            throw new FormatException("invalid UTF-8");
        // Escaped surrogates are rare: scan only input that contains them.
        if (json.IndexOf(@"\ud"u8) < 0 && json.IndexOf(@"\uD"u8) < 0)
            return;
        var reader = new Utf8JsonReader(json, StoredReader);
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName && reader.ValueIsEscaped)
                CheckString(ref reader);
        }
    }

    private static void CheckString(ref Utf8JsonReader reader)
    {
        try
        {
            _ = reader.GetString();
        }
        catch (InvalidOperationException incomplete)
        {
            throw new FormatException("invalid surrogate pair in an escaped string", incomplete);
        }
    }
}
