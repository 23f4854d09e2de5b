using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Ballast.ApiMachinery.Yaml;

/// <summary>One document of a file, read as <see cref="YamlBody"/> reads, with the place of every value.</summary>
public sealed partial record YamlDocument(JsonNode? Value, YamlSource Source, IReadOnlyList<string> Duplicates)
{
    /// <summary>Each costs another pass over the text.</summary>
    private const int MostUnindentedScalars = 100;

    /// <summary>Leaves out empty documents, such as the one after a final <c>---</c>.</summary>
    /// <exception cref="YamlSyntaxException">The text is not YAML, too deep, or too large once its aliases are followed.</exception>
    public static IReadOnlyList<YamlDocument> ParseAll(string text)
    {
        // Files that were joined with cat have a byte order mark each.
        text = text.TrimStart('\uFEFF').Replace("\n\uFEFF", "\n", StringComparison.Ordinal);
        YamlSyntaxException? first = null;
        for (var mended = 0; ; mended++)
        {
            var reader = new YamlReader(text, keepsSources: true);
            try
            {
                return ReadAll(reader);
            }
            catch (YamlSyntaxException wrong)
            {
                // If indenting does not help, a quote is probably missing there.
                first ??= wrong;
                if (reader.UnindentedScalar is not { } start || mended == MostUnindentedScalars)
                    throw first;
                text = Indented(text, (int)start.Index, (int)start.Column) ?? throw first;
            }
        }
    }

    /// <summary>Go's parser, and so kubectl and Helm, let a quoted scalar go on in any column. Its indentation is no content.</summary>
    private static string? Indented(string text, int start, int columns) =>
        QuotedScalar().Match(text, start) is { Success: true } scalar
            ? text[..start]
                + scalar.Value.Replace("\n", "\n" + new string(' ', columns), StringComparison.Ordinal)
                + text[(start + scalar.Length)..]
            : null;

    [GeneratedRegex("""\G("(?>[^"\\]+|\\.)*"|'(?>[^']+|'')*')""", RegexOptions.Singleline)]
    private static partial Regex QuotedScalar();

    private static List<YamlDocument> ReadAll(YamlReader reader)
    {
        List<YamlDocument> documents = [];
        while (reader.Next() is { } document)
        {
            if (document.Value is not null)
                documents.Add(document);
        }
        return documents;
    }
}

/// <summary>Where a value stands in its file, and how it was written.</summary>
/// <param name="Line">From 1. For the value of a field, the line of its key.</param>
public sealed record YamlSource(long Line)
{
    /// <summary>A scalar before it got its type: <c>1.10</c>, <c>0644</c>, <c>no</c>.</summary>
    public string? Text { get; init; }

    /// <summary>An unquoted scalar after a tag that means nothing here, as in <c>! ready</c>. It was probably meant as text.</summary>
    public bool HasStrayTag { get; init; }

    public IReadOnlyDictionary<string, YamlSource>? Fields { get; init; }

    public IReadOnlyList<YamlSource>? Items { get; init; }

    /// <summary>For a field with a scalar: the characters from its key to the end of its value.</summary>
    public Range? Span { get; init; }

    /// <summary>The line of an earlier key of the same name, whose value this one replaced.</summary>
    public long? Replaces { get; init; }
}

public sealed class YamlSyntaxException(long line, string message) : Exception(message)
{
    public long Line { get; } = line;
}
