using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Ballast.ApiMachinery.Yaml;

/// <summary>Writes YAML: keys sorted, strings quoted if they would be read as something else.</summary>
public static class YamlWriter
{
    public static string Write(JsonNode document, bool sortsKeys = true)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var emitter = new Emitter(text, new EmitterSettings().WithMaxSimpleKeyLength(1024));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart(null, null, isImplicit: true));
        WriteNode(emitter, document, sortsKeys);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    private static void WriteNode(Emitter emitter, JsonNode? node, bool sortsKeys)
    {
        CancellationScope.ThrowIfCanceled();
        switch (node)
        {
            case JsonObject map:
                emitter.Emit(new MappingStart(null, null, true, map.Count == 0 ? MappingStyle.Flow : MappingStyle.Block));
                foreach (var (key, value) in sortsKeys ? map.OrderBy(f => f.Key, StringComparer.Ordinal) : map.AsEnumerable())
                {
                    emitter.Emit(Scalar(key));
                    WriteNode(emitter, value, sortsKeys);
                }
                emitter.Emit(new MappingEnd());
                break;
            case JsonArray list:
                emitter.Emit(new SequenceStart(null, null, true, list.Count == 0 ? SequenceStyle.Flow : SequenceStyle.Block));
                foreach (var item in list)
                    WriteNode(emitter, item, sortsKeys);
                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue value when value.GetValueKind() == JsonValueKind.String:
                emitter.Emit(Scalar(value.GetValue<string>()));
                break;
            default:
                emitter.Emit(new Scalar(null, null, node?.ToJsonString() ?? "null", ScalarStyle.Plain, true, false));
                break;
        }
    }

    private static Scalar Scalar(string text)
    {
        var style =
            text.Contains('\n', StringComparison.Ordinal) ? ScalarStyle.Literal
            : YamlBody.IsString(text) ? ScalarStyle.Any
            : ScalarStyle.DoubleQuoted;
        return new(null, null, text, style, true, true);
    }
}
