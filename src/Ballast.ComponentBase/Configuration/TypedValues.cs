using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Flags;

namespace Ballast.ComponentBase.Configuration;

/// <summary>Checks fields against .NET types. The type decides what a scalar is, so quotes around it make no difference.</summary>
internal static class TypedValues
{
    private static readonly JsonCodec Json = new(
        new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,

            Converters = { new DurationConverter() },
            MaxDepth = ApiMachinery.Objects.JsonText.StoredDepth,
        }
    );

    /// <param name="fields">From <see cref="Of"/>.</param>
    public static T Deserialize<T>(JsonObject fields) => Json.Deserialize<T>(fields)!;

    /// <summary>A copy of the value that fits the type, without the parts that were refused. Null if it is absent or refused.</summary>
    public static JsonNode? Of(ConfigurationField field, Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (field.Value is null || (field.Written == "" && type != typeof(string)))
            return null;
        if (type == typeof(JsonNode) || (type == typeof(JsonObject) && field.Value is JsonObject))
            return field.Value.DeepClone();
        if (Scalar(field, type) is not (var value, { } expected))
            return Composite(field, Json.Options.GetTypeInfo(type));
        // Bytes are often keys, and the message ends up in a log.
        if (value is null)
            field.Mistyped(
                field.Written is { Length: < 80 } text && type != typeof(byte[]) ? $"\"{text}\" is not {expected}" : $"must be {expected}"
            );
        return value;
    }

    public static bool IsDefault(JsonNode? value, IReadOnlyList<string> defaults) =>
        value switch
        {
            null or JsonArray { Count: 0 } => true,
            JsonValue when value.ToString() is var text => text is "" or "0s"
                || (defaults.Count == 0 ? text is "0" or "false" : defaults.Any(other => Same(text, other))),
            JsonObject fields when fields.All(field => IsDefault(field.Value, [])) => true,
            _ => defaults.Contains(value.ToJsonString()),
        };

    private static bool Same(string a, string b) =>
        a == b || (GoDuration.TryParse(a, out var x) && GoDuration.TryParse(b, out var y) && x == y);

    /// <summary>The value, if it is right, and what the type expects. Two nulls if the type is not a scalar.</summary>
    private static (JsonNode? Value, string? Expected) Scalar(ConfigurationField field, Type type)
    {
        var text = field.Value is JsonValue value ? value.ToString() : "";
        var culture = CultureInfo.InvariantCulture;
        if (type == typeof(string))
            return (field.Written, "a single value; put it in quotes if it has \": \" or begins with [ or {");
        if (type == typeof(bool))
            return (bool.TryParse(text, out var flag) ? flag : null, "true or false");
        if (type == typeof(int) || type == typeof(long))
        {
            return !long.TryParse(text, NumberStyles.AllowLeadingSign, culture, out var whole) ? (null, "a whole number")
                : type == typeof(int) && whole != (int)whole ? (null, $"a whole number up to {int.MaxValue}")
                : (whole, "");
        }
        if (type == typeof(double))
            return (
                double.TryParse(text, NumberStyles.Float, culture, out var number) && double.IsFinite(number) ? number : null,
                "a number"
            );
        if (type == typeof(TimeSpan))
            return (GoDuration.TryParse(text, out _) ? text : null, "a duration like 15s");
        if (type == typeof(byte[]))
        {
            var bytes = new byte[field.Written?.Length ?? 0];
            var isBase64 = Convert.TryFromBase64String(field.Written ?? "?", bytes, out var count);
            return (isBase64 ? Convert.ToBase64String(bytes, 0, count) : null, "base64");
        }
        return (null, type == typeof(JsonObject) ? "a map with fields" : null);
    }

    private static JsonNode? Composite(ConfigurationField field, JsonTypeInfo type)
    {
        // A refused item leaves a blank, so that those after it keep their numbers.
        if (type.Kind == JsonTypeInfoKind.Enumerable)
        {
            var items = field.Items().Select(item => Of(item, type.ElementType!) ?? Blank(item, type.ElementType!)).ToArray();
            return field.Value is JsonArray ? new JsonArray(items) : null;
        }
        var fields =
            type.Kind == JsonTypeInfoKind.Dictionary
                ? field.Entries().Select(entry => (entry.Key, Value: Of(entry.Value, type.ElementType!)))
                : type.Properties.Where(p => p.Set is not null).Select(p => (Key: p.Name, Value: Of(field[p.Name], p.PropertyType)));
        var copy = new JsonObject(fields.Where(f => f.Value is not null).Select(f => KeyValuePair.Create(f.Key, f.Value)));
        return field.Value is JsonObject ? copy : null;
    }

    private static JsonNode Blank(ConfigurationField item, Type type)
    {
        item.Mistyped("the item is empty: fill it in, or remove it");
        return type == typeof(string) || type == typeof(byte[]) ? ""
            : type == typeof(bool) ? false
            : type == typeof(TimeSpan) ? "0"
            : type.IsValueType ? 0
            : Json.Options.GetTypeInfo(type).Kind == JsonTypeInfoKind.Enumerable && type != typeof(JsonObject) ? new JsonArray()
            : new JsonObject();
    }

    private sealed class DurationConverter : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            GoDuration.TryParse(reader.GetString()!, out var duration) ? duration : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            throw new NotSupportedException("configuration is only read");
    }
}
