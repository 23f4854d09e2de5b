using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// The form that a built-in object has after a round trip through upstream's Go types. Empty optional fields are gone
/// (<c>readOnly: false</c>), the others are always there (<c>status: {}</c>, <c>rules: null</c>), times are in UTC, and fields and keys
/// are in upstream's order. Objects that mean the same then have the same bytes, whether they came as JSON or as protobuf.
/// </summary>
/// <remarks>
/// Without this, an object that a Go client reads and writes back would count as changed. One table, <c>fields.txt</c>, drives this, the
/// encoder and the decoder: generated classes would be megabytes of code, with a conversion for each.
/// </remarks>
public sealed class TypedForm
{
    // Each "{}" that a client sends can grow into a dozen fields. An object that gains more than this would not fit into etcd.
    private const int MostAddedFields = 750_000;

    private int _added;

    private TypedForm() { }

    /// <summary>Changes the document in place, and returns it. Custom resources and values of the wrong type stay as they are.</summary>
    /// <exception cref="StatusException">RequestEntityTooLarge.</exception>
    public static JsonObject Apply(JsonObject document)
    {
        if (MessageType.Of(GroupVersion.Parse(document.ApiVersion).WithKind(document.Kind)) is { } type)
            new TypedForm().VisitMessage(document, type);
        return document;
    }

    /// <summary>Whether the value means the same as no value.</summary>
    internal static bool IsEmpty(JsonNode? value, MessageField field) =>
        (field.Shape, value) switch
        {
            (_, null) or (FieldShape.List, JsonArray { Count: 0 }) or (FieldShape.Map, JsonObject { Count: 0 }) => true,
            (FieldShape.Value, JsonValue scalar) => field.Type switch
            {
                FieldType.String or FieldType.Bytes => TextLength(scalar) == 0,
                FieldType.Bool => scalar.GetValueKind() == JsonValueKind.False,
                FieldType.Int32 or FieldType.Int64 => scalar.TryGetValue(out long wide)
                    ? wide == 0
                    : scalar.TryGetValue(out int narrow) && narrow == 0,
                _ => false,
            },
            _ => false,
        };

    private void VisitMessage(JsonObject message, MessageType type)
    {
        // Upstream names the kind in the claim templates of a StatefulSet too, although protobuf has no place for it.
        if (type.Name == "core.v1.PersistentVolumeClaim")
            (message["kind"], message["apiVersion"]) = ("PersistentVolumeClaim", "v1");

        var isInForm = true;
        var previous = -1;
        var alwaysWritten = 0;
        for (var i = 0; i < message.Count; i++)
        {
            var (name, value) = message.GetAt(i);
            var position = type.PositionOf(name);
            isInForm &= position > previous;
            if (position < 0)
                continue;
            var field = type.Fields[previous = position];
            var typed = VisitField(value, field);
            if (typed != value)
                message[i] = typed;
            if (field.Type == FieldType.Quantity && typed is JsonObject amounts && type.Name.StartsWith("core.", StringComparison.Ordinal))
                RoundUp(amounts);
            if (field.OmitsEmpty)
                isInForm &= typed is not null;
            else
                alwaysWritten++;
        }
        if (!isInForm || alwaysWritten < type.AlwaysWritten)
            Rebuild(message, type);
    }

    private void Rebuild(JsonObject message, MessageType type)
    {
        var values = new JsonNode?[type.Fields.Length];
        foreach (var (name, value) in message)
        {
            if (type.PositionOf(name) is >= 0 and var position)
                values[position] = value;
        }
        message.Clear();
        for (var i = 0; i < values.Length; i++)
        {
            var field = type.Fields[i];
            if (values[i] is not null || !field.OmitsEmpty)
                message.Add(field.Name, values[i] ?? Added(field));
        }
    }

    private JsonNode? Added(MessageField field) =>
        ++_added <= MostAddedFields
            ? VisitField(null, field)
            : throw StatusException.RequestEntityTooLarge($"Request entity too large: the object has more than {MostAddedFields} fields");

    private JsonNode? VisitField(JsonNode? value, MessageField field)
    {
        if ((field.OmitsEmpty || field.Shape != FieldShape.Value) && IsEmpty(value, field))
            return null;
        switch (field.Shape, value)
        {
            case (FieldShape.List, JsonArray list):
                VisitItems(list, list.Count, field);
                return list;
            case (FieldShape.Map, JsonObject map):
                VisitItems(map, map.Count, field);
                SortKeys(map);
                return map;
            default:
                return VisitValue(value, field);
        }
    }

    private void VisitItems(JsonNode items, int count, MessageField field)
    {
        for (var i = 0; i < count; i++)
        {
            if (VisitValue(items[i], field) is var typed && typed != items[i])
                items[i] = typed;
        }
    }

    private JsonNode? VisitValue(JsonNode? value, MessageField field)
    {
        CancellationScope.ThrowIfCanceled();
        switch (field.Type, value ??= ZeroOf(field))
        {
            case (FieldType.Message, JsonObject) when field.Message.IsOneOf:
                return field.Message.Choice(isObject: true) is { } choice ? VisitValue(value, choice) : value;
            case (FieldType.Message, JsonObject message):
                VisitMessage(message, field.Message);
                return message;
            // Of all forms of RFC 3339, only whole seconds in UTC are this short.
            case (FieldType.Time, JsonValue time) when TextLength(time) > "2006-01-02T15:04:05Z".Length:
                return Formatted(time, KubernetesTime.Format);
            case (FieldType.MicroTime, JsonValue time):
                return Formatted(time, KubernetesTime.FormatMicro);
            default:
                return value;
        }
    }

    private static JsonNode? ZeroOf(MessageField field) =>
        field.Type switch
        {
            FieldType.String => "",
            FieldType.Bytes when field.Shape == FieldShape.Map => "",
            FieldType.Bool => false,
            FieldType.Int32 or FieldType.Int64 or FieldType.Double or FieldType.IntOrString => 0L,
            FieldType.Quantity => "0",
            FieldType.Message when !field.Message.IsOneOf => new JsonObject(),
            _ => (JsonNode?)null,
        };

    private static JsonNode Formatted(JsonValue value, Func<DateTimeOffset, string> format) =>
        value.TryGetValue(out string? text) && KubernetesTime.TryParse(text, out var time) ? (JsonNode)format(time) : value;

    /// <summary>A list of resources knows nothing finer than a thousandth: <c>100u</c> is <c>1m</c>.</summary>
    private static void RoundUp(JsonObject amounts)
    {
        for (var i = 0; i < amounts.Count; i++)
        {
            // Amounts are canonical by now, so a finer one has one of these suffixes or a negative exponent.
            if (amounts[i]?.ToString() is ([.., 'u' or 'n'] or [.., 'e', '-', _]) and var text && Quantity.TryParse(text, out var amount))
                amounts[i] = Quantity.OfMilli(amount.MilliValue, amount.Format).ToString();
        }
    }

    private static void SortKeys(JsonObject map)
    {
        for (var i = 1; i < map.Count; i++)
        {
            if (string.CompareOrdinal(map.GetAt(i - 1).Key, map.GetAt(i).Key) < 0)
                continue;
            foreach (var entry in map.TakeAll().OrderBy(e => e.Key, StringComparer.Ordinal))
                map.Add(entry);
            return;
        }
    }

    /// <summary>Without making a string of a parsed value; -1 if the value is not a text.</summary>
    private static int TextLength(JsonValue value) =>
        value.GetValueKind() != JsonValueKind.String ? -1
        : value.TryGetValue(out JsonElement parsed) ? JsonMarshal.GetRawUtf8Value(parsed).Length - 2
        : value.ToString().Length;
}
