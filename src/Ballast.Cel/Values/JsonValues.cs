using System.Text.Json;
using Ballast.ApiMachinery.Objects;

namespace Ballast.Cel.Values;

/// <summary>Stored JSON as values. Only what an expression looks at is read.</summary>
internal static class JsonValues
{
    /// <summary>A type mismatch is an error, in upstream's wording.</summary>
    public static CelValue Read(JsonElement json, CelType type)
    {
        if (json.ValueKind == JsonValueKind.Null)
            return type.Shape is { IsNullable: false }
                ? CelValue.Error("invalid data, got null for schema with nullable=false")
                : CelValue.Null;
        if (type.Shape is { IsIntOrString: true })
            return json.ValueKind == JsonValueKind.String || (json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out _))
                ? ReadAny(json)
                : CelValue.Error("invalid data, expected XIntOrString value to be either a string or integer");
        return type.Kind switch
        {
            CelKind.Dyn => ReadAny(json),
            CelKind.Object when json.ValueKind == JsonValueKind.Object => CelValue.Of(new JsonObject(json, type)),
            CelKind.Map when json.ValueKind == JsonValueKind.Object => CelValue.Of(new JsonMap(json, type.Parameters[1])),
            CelKind.List when json.ValueKind == JsonValueKind.Array => CelValue.Of(new JsonList(json, type)),
            CelKind.Bool when json.ValueKind is JsonValueKind.True or JsonValueKind.False => CelValue.Of(json.GetBoolean()),
            CelKind.Int when json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out var number) => CelValue.Of(number),
            CelKind.Double when json.ValueKind == JsonValueKind.Number => CelValue.Of(json.GetDouble()),
            _ when json.ValueKind == JsonValueKind.String => ReadText(Text(json), type),
            _ => Misfit(type, json),
        };
    }

    private static CelValue ReadAny(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => CelValue.Of(new JsonMap(json, CelType.Dyn)),
            JsonValueKind.Array => CelValue.Of(new JsonList(json, CelTypes.AnyList)),
            JsonValueKind.String => Text(json),
            JsonValueKind.Number => json.TryGetInt64(out var number) ? CelValue.Of(number) : CelValue.Of(json.GetDouble()),
            JsonValueKind.True => CelValue.True,
            JsonValueKind.False => CelValue.False,
            _ => CelValue.Null,
        };

    private static CelValue ReadText(CelValue text, CelType type)
    {
        if (text.IsError)
            return text;
        return type.Kind switch
        {
            CelKind.String => text,
            CelKind.Duration => Durations.ParseLeniently(text.AsString) is { } duration
                ? CelValue.OfDuration(duration)
                : CelValue.Error($"Invalid duration {text}"),
            CelKind.Timestamp => (Times.ParseTimestamp(text.AsString) ?? Times.ParseTimestamp(text.AsString + "T00:00:00Z")) is { } time
                ? CelValue.Of(time)
                : CelValue.Error($"Invalid date-time formatted string {text}"),
            CelKind.Bytes => ReadBase64(text.AsString),
            _ => CelValue.Error($"invalid data, expected {type}, got string"),
        };
    }

    private static CelValue ReadBase64(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length)
            ? CelValue.Of(bytes[..length])
            : CelValue.Error($"Invalid byte formatted string {text}");
    }

    /// <summary>JSON may contain an escaped lone surrogate, which is not valid text.</summary>
    private static CelValue Text(JsonElement json)
    {
        try
        {
            return CelValue.Of(json.GetString()!);
        }
        catch (InvalidOperationException)
        {
            return CelValue.Error("invalid data, the string is not valid Unicode");
        }
    }

    private static CelValue Misfit(CelType type, JsonElement json) =>
        CelValue.Error(
            type.Kind switch
            {
                CelKind.Object or CelKind.Map => "invalid data, expected a map for the provided schema with type=object",
                CelKind.List => "invalid data, expected an array for the provided schema with type=array",
                _ => $"invalid data, expected {type}, got {json.ValueKind.ToString().ToLowerInvariant()}",
            }
        );
}
