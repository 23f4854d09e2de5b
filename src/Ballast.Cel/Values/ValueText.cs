using Ballast.Cel.Evaluation;

namespace Ballast.Cel.Values;

/// <summary>Formats values for messages.</summary>
internal static class ValueText
{
    private const int MaxElements = 100;

    public static string Of(CelValue value) => Effort.Written(Write(Effort.Visit(value)));

    private static string Write(CelValue value) =>
        value.Kind switch
        {
            CelKind.Null => "null",
            CelKind.Bool => value.AsBool ? "true" : "false",
            CelKind.Int => value.AsInt.ToString(System.Globalization.CultureInfo.InvariantCulture),
            CelKind.Uint => value.AsUint.ToString(System.Globalization.CultureInfo.InvariantCulture),
            CelKind.Double => Numbers.Format(value.AsDouble),
            CelKind.String => value.AsString,
            CelKind.Bytes => Convert.ToBase64String(value.AsBytes.Span),
            CelKind.Timestamp => value.AsTimestamp.ToString(),
            CelKind.Duration => Times.Format(value.AsDuration),
            CelKind.List => $"[{string.Join(", ", value.AsList.Take(MaxElements))}]",
            CelKind.Map => $"{{{string.Join(", ", Entries(value.AsMap))}}}",
            CelKind.Opaque => value.AsOpaque.ToString(),
            CelKind.Type => value.AsType.Name,
            CelKind.Error => value.AsError,
            _ => value.Type.Name,
        };

    private static IEnumerable<string> Entries(CelMap map) =>
        map.Keys.Take(MaxElements).Select(key => map.TryGet(key, out var value) ? $"{key}: {value}" : "");
}
