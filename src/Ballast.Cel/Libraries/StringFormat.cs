using System.Globalization;
using System.Numerics;
using System.Text;
using Ballast.Cel.Evaluation;

namespace Ballast.Cel.Libraries;

/// <summary><c>"%d of %s".format([1, 'all'])</c>, as Go prints.</summary>
internal static class StringFormat
{
    private const int DefaultPrecision = 6;
    private const int MaxPrecision = 100;

    public static CelValue Format(string format, CelList arguments)
    {
        var result = new StringBuilder();
        var next = 0;
        for (var at = 0; at < format.Length; at++)
        {
            if (format[at] != '%')
            {
                result.Append(format[at]);
                continue;
            }
            if (++at >= format.Length)
                return CelValue.Error("unexpected end of string");
            if (format[at] == '%')
            {
                result.Append('%');
                continue;
            }
            int? precision = null;
            if (format[at] == '.')
            {
                var start = ++at;
                while (at < format.Length && char.IsAsciiDigit(format[at]))
                    at++;
                if (
                    !int.TryParse(format.AsSpan(start, at - start), NumberStyles.None, CultureInfo.InvariantCulture, out var digits)
                    || digits > MaxPrecision
                )
                    return CelValue.Error($"could not parse formatting clause: precision must be a number up to {MaxPrecision}");
                if (at >= format.Length)
                    return CelValue.Error("could not parse formatting clause: unexpected end of string");
                precision = digits;
            }
            if (next >= arguments.Count)
                return CelValue.Error($"index {next} out of range");
            var (text, problem) = Clause(format[at], precision ?? DefaultPrecision, arguments[next++]);
            if (problem is not null)
                return CelValue.Error(problem);
            result.Append(Effort.Written(text));
        }
        return next == arguments.Count ? CelValue.Of(result.ToString()) : CelValue.Error("too many arguments supplied to format string");
    }

    private static (string? Text, string? Problem) Clause(char clause, int precision, CelValue value) =>
        clause switch
        {
            's' => Text(value) is { } text
                ? (text, null)
                : Refuse(
                    "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps",
                    value
                ),
            'd' => value.Kind is CelKind.Int or CelKind.Uint || !IsFinite(value)
                ? (Text(value), null)
                : Refuse("decimal clause can only be used on integers", value),
            'f' => Real(value) is { } number
                ? (double.IsFinite(number) ? Fixed(number, precision) : Special(number), null)
                : Refuse("fixed-point clause can only be used on doubles", value),
            'e' => Real(value) is { } number
                ? (double.IsFinite(number) ? Scientific(number, precision) : Special(number), null)
                : Refuse("scientific clause can only be used on doubles", value),
            'b' => value.Kind == CelKind.Bool ? (value.AsBool ? "1" : "0", null)
            : Whole(value) is { } number ? (Digits(number, "b"), null)
            : Refuse("only integers and bools can be formatted as binary", value),
            'o' => Whole(value) is { } number ? (Octal(number), null) : Refuse("octal clause can only be used on integers", value),
            'x' or 'X' => Hex(value) is { } hex
                ? (clause == 'x' ? hex.ToLowerInvariant() : hex, null)
                : Refuse("only integers, byte buffers, and strings can be formatted as hex", value),
            _ => (null, $"could not parse formatting clause: unrecognized formatting clause \"{clause}\""),
        };

    private static (string?, string?) Refuse(string rule, CelValue value) =>
        (null, $"error during formatting: {rule}, was given {value.Type.Name}");

    /// <summary>Formats like <c>%s</c>, also inside lists and maps; null for values that cannot be formatted.</summary>
    private static string? Text(CelValue value)
    {
        switch (Effort.Visit(value).Kind)
        {
            case CelKind.Double:
                return double.IsFinite(value.AsDouble) ? value.ToString() : Special(value.AsDouble);
            case CelKind.Bytes:
                return Effort.Written(Encoding.UTF8.GetString(value.AsBytes.Span));
            case CelKind.List:
                var elements = value.AsList.Select(Text).ToList();
                return elements.Contains(null) ? null : Effort.Written($"[{string.Join(", ", elements)}]");
            case CelKind.Map:
                var entries = value
                    .AsMap.Keys.Select(key => (Key: Text(key), Value: value.AsMap.TryGet(key, out var found) ? Text(found) : null))
                    .OrderBy(e => e.Key, StringComparer.Ordinal)
                    .ToList();
                return entries.Exists(e => e.Key is null || e.Value is null)
                    ? null
                    : Effort.Written($"{{{string.Join(", ", entries.Select(e => $"{e.Key}: {e.Value}"))}}}");
            case CelKind.Object or CelKind.Opaque or CelKind.Error:
                return null;
            default:
                return value.ToString();
        }
    }

    private static string Special(double value) =>
        double.IsNaN(value) ? "NaN"
        : value > 0 ? "Infinity"
        : "-Infinity";

    private static bool IsFinite(CelValue value) => value.Kind != CelKind.Double || double.IsFinite(value.AsDouble);

    private static double? Real(CelValue value) =>
        value.Kind switch
        {
            CelKind.Double => value.AsDouble,
            CelKind.Int => value.AsInt,
            CelKind.Uint => value.AsUint,
            _ => null,
        };

    private static BigInteger? Whole(CelValue value) =>
        value.Kind switch
        {
            CelKind.Int => value.AsInt,
            CelKind.Uint => value.AsUint,
            _ => null,
        };

    private static string? Hex(CelValue value) =>
        value.Kind switch
        {
            CelKind.String => Convert.ToHexString(Encoding.UTF8.GetBytes(value.AsString)),
            CelKind.Bytes => Convert.ToHexString(value.AsBytes.Span),
            _ => Whole(value) is { } number ? Digits(number, "X") : null,
        };

    private static string Digits(BigInteger number, string format)
    {
        var digits = BigInteger.Abs(number).ToString(format, CultureInfo.InvariantCulture).TrimStart('0');
        return (number.Sign < 0 ? "-" : "") + (digits.Length == 0 ? "0" : digits);
    }

    private static string Octal(BigInteger number)
    {
        var digits = "";
        for (var rest = BigInteger.Abs(number); rest > 0 || digits.Length == 0; rest /= 8)
            digits = (char)('0' + (int)(rest % 8)) + digits;
        return number.Sign < 0 ? "-" + digits : digits;
    }

    private static string Fixed(double value, int precision)
    {
        var digits = Scaled(Math.Abs(value), precision).ToString(CultureInfo.InvariantCulture).PadLeft(precision + 1, '0');
        var text = precision == 0 ? digits : $"{digits[..^precision]}.{digits[^precision..]}";
        return double.IsNegative(value) ? "-" + text : text;
    }

    private static string Scientific(double value, int precision)
    {
        var exponent = value == 0 ? 0 : (int)Math.Floor(Math.Log10(Math.Abs(value)));
        var digits = Scaled(Math.Abs(value), precision - exponent).ToString(CultureInfo.InvariantCulture);
        // The logarithm is rounded, and so are the digits: either may have reached the next power of ten.
        if (value != 0 && digits.Length != precision + 1)
        {
            exponent += digits.Length - precision - 1;
            digits = Scaled(Math.Abs(value), precision - exponent).ToString(CultureInfo.InvariantCulture);
        }
        digits = digits.PadRight(precision + 1, '0');
        var fraction = precision == 0 ? "" : "." + digits[1..(precision + 1)];
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{(double.IsNegative(value) ? "-" : "")}{digits[0]}{fraction}e{(exponent < 0 ? '-' : '+')}{Math.Abs(exponent):00}"
        );
    }

    /// <summary>The number times a power of ten, rounded half to even, exactly.</summary>
    private static BigInteger Scaled(double value, int power)
    {
        var bits = BitConverter.DoubleToInt64Bits(value);
        var exponent = (int)((bits >> 52) & 0x7ff);
        BigInteger numerator = (bits & 0xfffffffffffff) | (exponent == 0 ? 0 : 1L << 52);
        var denominator = BigInteger.One;
        var shift = Math.Max(exponent, 1) - 1075;
        if (shift > 0)
            numerator <<= shift;
        else
            denominator <<= -shift;
        if (power > 0)
            numerator *= BigInteger.Pow(10, power);
        else
            denominator *= BigInteger.Pow(10, -power);
        var whole = BigInteger.DivRem(numerator, denominator, out var rest);
        var half = (rest * 2).CompareTo(denominator);
        return half > 0 || (half == 0 && !whole.IsEven) ? whole + 1 : whole;
    }
}
