using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.Apply;

/// <summary>The steps of a <see cref="FieldSet"/>'s tree, in <c>fieldsV1</c>'s notation.</summary>
internal static class FieldStep
{
    private static readonly JavaScriptEncoder Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping;

    private static readonly JsonSerializerOptions Plain = new() { Encoder = Encoder, MaxDepth = JsonText.StoredDepth };

    public static string Field(string name) => "f:" + name;

    /// <summary>What identifies an item of a list that is a set or a map: its value, or its keys. Null if it lacks all keys.</summary>
    public static string? Item(Schema list, JsonNode? item)
    {
        if (list.ListType == "set")
            return "v:" + Text(item);
        if (item is not JsonObject map)
            return null;
        var step = new StringBuilder("k:{");
        IEnumerable<string> keys = list.ListMapKeys.Count == 1 ? list.ListMapKeys : list.ListMapKeys.Order(StringComparer.Ordinal);
        foreach (var key in keys)
        {
            // A key that has a default may be left out: two ports without a protocol are both TCP.
            var value = map[key] ?? list.Items?.Field(key)?.Default;
            if (value is null && !map.ContainsKey(key))
                continue;
            _ = step.Append(step.Length > 3 ? "," : "").Append('"').Append(key).Append("\":").Append(Text(value));
        }
        return step.Length == 3 && list.ListMapKeys.Count > 0 ? null : step.Append('}').ToString();
    }

    /// <summary>As JSON. Most are plain words, which need no writer: large objects have tens of thousands.</summary>
    private static string Text(JsonNode? value)
    {
        if (value is null)
            return "null";
        if (
            value.GetValueKind() == JsonValueKind.String
            && value.GetValue<string>() is var text
            && ReferenceEquals(Encoder.Encode(text), text)
        )
            return $"\"{text}\"";
        return value.ToJsonString(Plain);
    }

    /// <summary><c>.name</c>, <c>[name="a"]</c>, <c>[="value"]</c>.</summary>
    public static string Display(string step) =>
        step[..2] switch
        {
            "f:" => "." + step[2..],
            "v:" => $"[={step[2..]}]",
            "k:" => "["
                + string.Join(
                    ",",
                    JsonNode.Parse(step.AsSpan(2).ToString())!.AsObject().Select(p => $"{p.Key}={p.Value?.ToJsonString(Plain) ?? "null"}")
                )
                + "]",
            _ => $"[{step[2..]}]",
        };
}
