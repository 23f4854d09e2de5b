using System.Globalization;
using System.Text.RegularExpressions;

namespace Ballast.ApiMachinery.Objects;

/// <summary>Durations as text. The results are in nanoseconds, and null if the text is invalid or out of range.</summary>
public static partial class Durations
{
    private const long Second = 1_000_000_000;

    private static readonly (string Word, string[] Abbreviations, long Nanoseconds)[] Units =
    [
        ("nano", ["ns"], 1),
        ("micro", ["us", "µs", "μs"], 1000),
        ("milli", ["ms"], 1_000_000),
        ("sec", ["s"], Second),
        ("min", ["m"], 60 * Second),
        ("hour", ["h", "hr"], 3600 * Second),
        ("day", ["d"], 24 * 3600 * Second),
        ("week", ["w", "wk"], 7 * 24 * 3600 * Second),
    ];

    /// <summary>As Go does: <c>1h30m</c>, <c>-1.5s</c>.</summary>
    public static long? Parse(string text) =>
        text is "0" or "+0" or "-0" ? 0
        : !GoDuration().IsMatch(text) ? null
        : text[0] == '-' ? -SumOfParts(text)
        : SumOfParts(text);

    /// <summary>As a schema's <c>format: duration</c> does, which also takes <c>3 days</c> and skips what it does not know.</summary>
    public static long? ParseLeniently(string text) => Parse(text) ?? SumOfParts(text.ToLowerInvariant());

    private static long? SumOfParts(string text)
    {
        decimal? total = null;
        for (var part = Part().Match(text); part.Success; part = part.NextMatch())
        {
            CancellationScope.ThrowIfCanceled();
            var number = part.Groups[1].Value;
            var name = part.Groups[2].Value;
            var unit = Array
                .Find(Units, u => u.Abbreviations.Contains(name) || name.StartsWith(u.Word, StringComparison.Ordinal))
                .Nanoseconds;
            if (unit == 0)
                continue;
            if (
                !decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount)
                || amount - 1 > long.MaxValue / unit
            )
                return null;
            total = (total ?? 0) + decimal.Truncate(amount * unit);
        }
        return total <= long.MaxValue ? (long)total : null;
    }

    [GeneratedRegex(@"\A[+-]?((?>[0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+\z", RegexOptions.ExplicitCapture)]
    private static partial Regex GoDuration();

    [GeneratedRegex("([0-9.]+) *([a-zµμ]*)")]
    private static partial Regex Part();
}
