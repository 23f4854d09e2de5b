using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.Cel.Costs;
using Ballast.Cel.Values;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary><c>int(x)</c>, <c>string(x)</c> and similar conversions, with Go's semantics.</summary>
internal static class Conversions
{
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    public static IEnumerable<Overload> Functions =>
        [
            Global("type", "type", T, CelType.Type, v => CelValue.Of(v.Type)),
            Global("dyn", "to_dyn", T, CelType.Dyn, v => v),
            To("bool", CelType.Bool, CelType.Bool, v => v),
            To("bool", CelType.String, CelType.Bool, v => ToBool(v.AsString)),
            To("bytes", CelType.Bytes, CelType.Bytes, v => v),
            To("bytes", CelType.String, CelType.Bytes, v => CelValue.Of(Encoding.UTF8.GetBytes(v.AsString)), CallCost.Read),
            To("double", CelType.Double, CelType.Double, v => v),
            To("double", CelType.Int, CelType.Double, v => CelValue.Of((double)v.AsInt)),
            To("double", CelType.Uint, CelType.Double, v => CelValue.Of((double)v.AsUint)),
            To("double", CelType.String, CelType.Double, v =>
                Numbers.Parse(v.AsString) is { } n ? CelValue.Of(n) : Unreadable(v, "double")
            ),
            To("int", CelType.Int, CelType.Int, v => v),
            To("int", CelType.Uint, CelType.Int, v => v.AsUint <= long.MaxValue ? CelValue.Of((long)v.AsUint) : IntOverflow),
            To("int", CelType.Double, CelType.Int, v => Numbers.ToInt(v.AsDouble) is { } n ? CelValue.Of(n) : IntOverflow),
            To("int", CelType.String, CelType.Int, v => ToInt(v)),
            To("int", CelType.Timestamp, CelType.Int, v => CelValue.Of(v.AsTimestamp.Seconds)),
            To("int", CelType.Duration, CelType.Int, v => CelValue.Of(v.AsDuration)),
            To("uint", CelType.Uint, CelType.Uint, v => v),
            To("uint", CelType.Int, CelType.Uint, v => v.AsInt >= 0 ? CelValue.Of((ulong)v.AsInt) : UintOverflow),
            To("uint", CelType.Double, CelType.Uint, v =>
                v.AsDouble >= 0 && Numbers.ToUint(v.AsDouble) is { } n ? CelValue.Of(n) : UintOverflow
            ),
            To("uint", CelType.String, CelType.Uint, v =>
                ulong.TryParse(v.AsString, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
                    ? CelValue.Of(n)
                    : Unreadable(v, "uint")
            ),
            To("string", CelType.String, CelType.String, v => v),
            To("string", CelType.Bytes, CelType.String, v => ToText(v), CallCost.Read),
            .. new[] { CelType.Bool, CelType.Int, CelType.Uint, CelType.Double, CelType.Timestamp, CelType.Duration }.Select(type =>
                To("string", type, CelType.String, v => CelValue.Of(v.ToString()))
            ),
            To("duration", CelType.Duration, CelType.Duration, v => v),
            To("duration", CelType.Int, CelType.Duration, v => CelValue.OfDuration(v.AsInt)),
            To("duration", CelType.String, CelType.Duration, v =>
                Durations.Parse(v.AsString) is { } d ? CelValue.OfDuration(d) : Unreadable(v, "google.protobuf.Duration")
            ),
            To("timestamp", CelType.Timestamp, CelType.Timestamp, v => v),
            To("timestamp", CelType.Int, CelType.Timestamp, v => ToTimestamp(v.AsInt)),
            To("timestamp", CelType.String, CelType.Timestamp, v =>
                Times.ParseTimestamp(v.AsString) is { } t ? CelValue.Of(t) : Unreadable(v, "google.protobuf.Timestamp")
            ),
        ];

    private static CelValue IntOverflow => CelValue.Error("integer overflow");

    private static CelValue UintOverflow => CelValue.Error("unsigned integer overflow");

    private static Overload To(string name, CelType from, CelType to, Func<CelValue, CelValue> implementation, CallCost? cost = null) =>
        Global(name, $"{from.Name}_to_{name}", from, to, implementation, cost);

    private static CelValue ToBool(string text) =>
        text switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => CelValue.True,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => CelValue.False,
            _ => Unreadable(CelValue.Of(text), "bool"),
        };

    private static CelValue ToInt(CelValue value) =>
        long.TryParse(value.AsString, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? CelValue.Of(number)
            : Unreadable(value, "int");

    private static CelValue ToText(CelValue value)
    {
        try
        {
            return CelValue.Of(Strict.GetString(value.AsBytes.Span));
        }
        catch (DecoderFallbackException)
        {
            return CelValue.Error("invalid UTF-8 in bytes, cannot convert to string");
        }
    }

    private static CelValue ToTimestamp(long seconds) =>
        new CelTimestamp(seconds, 0) is { IsInRange: true } time ? CelValue.Of(time) : CelValue.Error("timestamp overflow");

    private static CelValue Unreadable(CelValue value, string type) =>
        CelValue.Error($"type conversion error from '{value.Type.Name}' to '{type}'");
}
