using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Ballast.ApiMachinery.Yaml;

/// <summary>
/// A YAML document as JSON, by the rules of upstream's <c>sigs.k8s.io/yaml</c>: YAML 1.1's words for true and false, keys of any scalar
/// type as strings, the last of several equal keys (which are named in <see cref="Duplicates"/>: strict field validation refuses them).
/// </summary>
/// <param name="Value">Null for an empty document.</param>
/// <param name="Duplicates">In upstream's wording: <c>line 4: key "replicas" already set in map</c>.</param>
public sealed record YamlBody(JsonNode? Value, IReadOnlyList<string> Duplicates)
{
    /// <summary>Reads the first document of <paramref name="text"/>.</summary>
    /// <exception cref="StatusException">BadRequest for what is not YAML, too deep, or too large once its aliases are followed.</exception>
    public static YamlBody Parse(string text)
    {
        var scanner = new Scanner(new StringReader(text));
        try
        {
            return new Reader(scanner).Read();
        }
        catch (YamlException error)
        {
            // Some errors, such as a tab in the indentation, come without a position.
            var position = error.End.Index == 0 ? scanner.CurrentPosition : error.Start;
            throw Failed(position.Line, error.InnerException?.Message ?? error.Message);
        }
        catch (Exception broken) when (broken is InvalidOperationException or ArgumentException)
        {
            // The parser has no specific error for some malformed input, such as tags that are not URIs.
            throw Failed(0, "did not find expected node content");
        }
    }

    /// <summary>Is <paramref name="text"/> a string again if it is written without quotes? No, for <c>no</c> and <c>1</c>.</summary>
    public static bool IsString(string text)
    {
        try
        {
            return YamlScalar.ResolvePlain(text) is { } value && value.GetValueKind() == JsonValueKind.String;
        }
        catch (StatusException)
        {
            return false; // .nan
        }
    }

    private static StatusException Failed(long line, string what) =>
        StatusException.BadRequest(
            string.Create(CultureInfo.InvariantCulture, $"error converting YAML to JSON: yaml: line {line}: {what}")
        );

    private sealed class Reader(Scanner scanner)
    {
        // Aliases of aliases grow exponentially; no legitimate object has this many values.
        private const int MaxValues = 500_000;

        // Limits text expanded from aliases and tags: repeated references to a long one would exhaust memory.
        private const int MaxRepeatedText = 3 * 1024 * 1024;

        private readonly Parser _parser = new(scanner);
        private readonly Dictionary<AnchorName, JsonNode?> _anchors = [];
        private readonly FieldProblems _duplicates = new();
        private int _values;
        private int _repeatedText;

        public YamlBody Read()
        {
            _ = _parser.Consume<StreamStart>();
            if (!_parser.TryConsume<DocumentStart>(out _))
                return new(null, []);
            var value = ReadValue(0);
            return new(value, _duplicates.Sentences);
        }

        private JsonNode? ReadValue(int depth)
        {
            Count(depth);
            if (_parser.TryConsume<AnchorAlias>(out var alias))
                return Followed(alias, depth);
            // A %TAG directive is written out for each value that uses it.
            if (_parser.Current is NodeEvent { Tag: { IsEmpty: false, IsNonSpecific: false } tag })
                Count(tag.Value);
            var anchor = (_parser.Current as NodeEvent)?.Anchor ?? AnchorName.Empty;
            JsonNode? value;
            if (_parser.TryConsume<Scalar>(out var scalar))
                value = YamlScalar.Resolve(scalar);
            else if (_parser.TryConsume<SequenceStart>(out _))
                value = ReadList(depth);
            else
                value = ReadMap(depth);
            if (!anchor.IsEmpty)
                _anchors[anchor] = value;
            return value;
        }

        private JsonArray ReadList(int depth)
        {
            var list = new JsonArray();
            while (!_parser.TryConsume<SequenceEnd>(out _))
                list.Add(ReadValue(depth + 1));
            return list;
        }

        private JsonObject ReadMap(int depth)
        {
            _ = _parser.Consume<MappingStart>();
            var map = new JsonObject();
            List<JsonNode?> merged = [];
            while (!_parser.TryConsume<MappingEnd>(out _))
            {
                var line = _parser.Current!.Start.Line;
                var isPlain = _parser.Current is Scalar { Style: ScalarStyle.Plain };
                var key = Key(ReadValue(depth + 1), line);
                var value = ReadValue(depth + 1);
                if (key == "<<" && isPlain)
                {
                    merged.Add(value);
                    continue;
                }
                if (map.ContainsKey(key))
                    _duplicates.Add(() => string.Create(CultureInfo.InvariantCulture, $"line {line}: key \"{key}\" already set in map"));
                map[key] = value;
            }
            foreach (var from in merged)
                Merge(map, from);
            return map;
        }

        // The map's own keys take precedence over merged ones.
        private void Merge(JsonObject map, JsonNode? from)
        {
            switch (from)
            {
                case JsonObject other:
                    foreach (var (key, value) in other)
                    {
                        if (!map.ContainsKey(key))
                            map[key] = value?.DeepClone();
                    }
                    break;
                case JsonArray list:
                    foreach (var item in list)
                        Merge(map, item);
                    break;
                default:
                    throw Failed(_parser.Current?.Start.Line ?? 0, "map merge requires map or sequence of maps as the value");
            }
        }

        private JsonNode? Followed(AnchorAlias alias, int depth)
        {
            if (!_anchors.TryGetValue(alias.Value, out var value))
                throw Failed(alias.Start.Line, $"unknown anchor '{alias.Value}' referenced");
            CountAll(value, depth);
            return value?.DeepClone();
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
            LongWork.Step();
            if (depth > JsonText.MaxDepth)
                throw Failed(_parser.Current?.Start.Line ?? 0, "exceeded max depth");
            if (++_values > MaxValues)
                throw Excessive();
        }

        private void Count(string repeated)
        {
            _repeatedText += repeated.Length;
            if (_repeatedText > MaxRepeatedText)
                throw Excessive();
        }

        private StatusException Excessive() => Failed(_parser.Current?.Start.Line ?? 0, "document contains excessive aliasing");

        private static string Key(JsonNode? key, long line) =>
            key switch
            {
                null => "null",
                JsonValue value => value.ToString(),
                _ => throw Failed(line, "invalid map key: only scalars can be keys"),
            };
    }
}
