using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Ballast.ApiMachinery.Yaml;

/// <summary>Turns the parser's events into JSON, one document at a time.</summary>
internal sealed class YamlReader
{
    // Aliases of aliases grow exponentially; no legitimate object has this many values.
    private const int MaxValues = 500_000;

    // Limits text expanded from aliases and tags: repeated references to a long one would exhaust memory.
    private const int MaxRepeatedText = 3 * 1024 * 1024;

    private static readonly YamlSource Nowhere = new(0);

    private readonly string _text;
    private readonly bool _keepsSources;
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, Node> _anchors = [];
    private FieldProblems _duplicates = new();
    private int _values;
    private int _repeatedText;

    /// <param name="text">May begin with a byte order mark.</param>
    /// <param name="keepsSources">False for request bodies, whose errors name no lines of fields.</param>
    public YamlReader(string text, bool keepsSources)
    {
        _text = text.TrimStart('\uFEFF');
        _keepsSources = keepsSources;
        _scanner = new(new StringReader(_text));
        _parser = new(_scanner);
    }

    /// <summary>Where the quoted scalar begins, if the reader has failed at one whose next lines are not indented.</summary>
    public Mark? UnindentedScalar { get; private set; }

    private long Line => _parser.Current?.Start.Line ?? 1;

    /// <summary>Null after the last document.</summary>
    /// <exception cref="YamlSyntaxException">The document cannot be read.</exception>
    public YamlDocument? Next()
    {
        try
        {
            _ = _parser.TryConsume<StreamStart>(out _) || _parser.TryConsume<DocumentEnd>(out _);
            if (!_parser.TryConsume<DocumentStart>(out _))
                return null;
            _duplicates = new();
            var (value, source) = ReadValue(0);
            return new(value, source, _duplicates.Sentences);
        }
        catch (YamlException error)
        {
            // Some errors, such as a tab in the indentation, come without a position.
            var position = error.End.Index == 0 ? _scanner.CurrentPosition : error.Start;
            if (error.Message.Contains("quoted scalar, found wrong indentation", StringComparison.Ordinal))
                UnindentedScalar = error.Start;
            throw YamlMistakes.Explain(_text, position.Line, _scanner.CurrentPosition.Line, error.InnerException?.Message ?? error.Message);
        }
        catch (Exception broken) when (broken is InvalidOperationException or ArgumentException)
        {
            // The parser has no specific error for some malformed input, such as tags that are not URIs.
            var line = _scanner.CurrentPosition.Line;
            throw YamlMistakes.Explain(_text, line, line, "did not find expected node content");
        }
    }

    private Node ReadValue(int depth)
    {
        Count(depth);
        if (_parser.TryConsume<AnchorAlias>(out var alias))
            return Followed(alias, depth);
        // A %TAG directive is written out for each value that uses it.
        if (_parser.Current is NodeEvent { Tag: { IsEmpty: false, IsNonSpecific: false } tag })
            Count(tag.Value);
        var anchor = (_parser.Current as NodeEvent)?.Anchor ?? AnchorName.Empty;
        var node =
            _parser.TryConsume<Scalar>(out var scalar) ? Resolve(scalar)
            : _parser.TryConsume<SequenceStart>(out var list) ? ReadList(list, depth)
            : ReadMap(_parser.Consume<MappingStart>(), depth);
        if (!anchor.IsEmpty)
            _anchors[anchor] = node;
        return node;
    }

    private Node Resolve(Scalar scalar)
    {
        try
        {
            return new(YamlScalar.Resolve(scalar), _keepsSources ? SourceOf(scalar) : Nowhere);
        }
        catch (NotSupportedException notJson)
        {
            throw new YamlSyntaxException(scalar.Start.Line, notJson.Message);
        }
    }

    private static YamlSource SourceOf(Scalar scalar) =>
        new(scalar.Start.Line) { Text = scalar.Value, HasStrayTag = scalar is { Style: ScalarStyle.Plain, Tag.IsLocal: true } };

    private Node ReadList(SequenceStart start, int depth)
    {
        var list = new JsonArray();
        List<YamlSource>? sources = _keepsSources ? [] : null;
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            var (item, source) = ReadValue(depth + 1);
            list.Add(item);
            sources?.Add(source);
        }
        return new(list, sources is null ? Nowhere : new(start.Start.Line) { Items = sources });
    }

    private Node ReadMap(MappingStart start, int depth)
    {
        var map = new JsonObject();
        Dictionary<string, YamlSource>? sources = _keepsSources ? [] : null;
        List<(Node From, long Line)> merged = [];
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var line = Line;
            var first = (int)_parser.Current!.Start.Index;
            var isPlain = _parser.Current is Scalar { Style: ScalarStyle.Plain };
            var key = Key(ReadValue(depth + 1).Value, line);
            Range? span = _parser.Current is Scalar scalar ? first..(int)scalar.End.Index : null;
            var field = ReadValue(depth + 1);
            if (key == "<<" && isPlain)
            {
                merged.Add((field, line));
                continue;
            }
            if (map.ContainsKey(key))
                _duplicates.Add(() => string.Create(CultureInfo.InvariantCulture, $"line {line}: key \"{key}\" already set in map"));
            map[key] = field.Value;
            sources?[key] = field.Source with { Line = line, Span = span, Replaces = sources.GetValueOrDefault(key)?.Line };
        }
        foreach (var (from, line) in merged)
            Merge(map, sources, from, line);
        return new(map, sources is null ? Nowhere : new(start.Start.Line) { Fields = sources });
    }

    // The map's own keys take precedence over merged ones.
    private static void Merge(JsonObject map, Dictionary<string, YamlSource>? sources, Node from, long line)
    {
        switch (from.Value)
        {
            case JsonObject other:
                foreach (var (key, value) in other.Where(field => !map.ContainsKey(field.Key)))
                {
                    map[key] = value?.DeepClone();
                    sources?[key] = from.Source.Fields![key];
                }
                break;
            case JsonArray list:
                for (var i = 0; i < list.Count; i++)
                    Merge(map, sources, new(list[i], from.Source.Items?[i] ?? Nowhere), line);
                break;
            default:
                throw new YamlSyntaxException(line, "map merge requires map or sequence of maps as the value");
        }
    }

    private Node Followed(AnchorAlias alias, int depth)
    {
        if (!_anchors.TryGetValue(alias.Value, out var node))
            throw new YamlSyntaxException(
                alias.Start.Line,
                // Without its name, which may be a password.
                "unknown anchor referenced: put text that begins with * in quotes"
            );
        CountAll(node.Value, depth);
        return node with { Value = node.Value?.DeepClone() };
    }

    private void CountAll(JsonNode? node, int depth)
    {
        Count(depth);
        switch (node)
        {
            case JsonObject map:
                foreach (var (key, value) in map)
                {
                    Count(key);
                    CountAll(value, depth + 1);
                }
                break;
            case JsonArray list:
                foreach (var item in list)
                    CountAll(item, depth + 1);
                break;
            case JsonValue value when value.TryGetValue<string>(out var text):
                Count(text);
                break;
        }
    }

    // Also for what an alias repeats: aliases inside anchors add up to any depth.
    private void Count(int depth)
    {
        CancellationScope.ThrowIfCanceled();
        if (depth > JsonText.MaxDepth)
            throw new YamlSyntaxException(Line, "exceeded max depth");
        if (++_values > MaxValues)
            throw Excessive();
    }

    private void Count(string repeated)
    {
        _repeatedText += repeated.Length;
        if (_repeatedText > MaxRepeatedText)
            throw Excessive();
    }

    private YamlSyntaxException Excessive() => new(Line, "document contains excessive aliasing");

    private static string Key(JsonNode? key, long line) =>
        key switch
        {
            null => "null",
            JsonValue value => value.ToString(),
            _ => throw new YamlSyntaxException(line, "invalid map key: only scalars can be keys"),
        };

    private readonly record struct Node(JsonNode? Value, YamlSource Source);
}
