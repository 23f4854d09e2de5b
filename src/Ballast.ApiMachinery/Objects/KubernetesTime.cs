using System.Globalization;
using System.Text.RegularExpressions;

namespace Ballast.ApiMachinery.Objects;

/// <summary>The API's two time formats: <c>Time</c> (whole seconds) and <c>MicroTime</c>, both RFC 3339 in UTC.</summary>
public static partial class KubernetesTime
{
    public static string Format(DateTimeOffset time) => string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:s}Z");

    public static string FormatMicro(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    /// <summary>
    /// Reads RFC 3339 with any fraction and offset, and nothing else that looks like a time: typed clients could not read it.
    /// </summary>
    public static bool TryParse(string? text, out DateTimeOffset time)
    {
        // Nearly all are whole seconds in UTC, and the round-trip format has a parser of its own that is many times faster.
        if (text is { Length: 20 } and [.., 'Z'] && TryParseRoundTrip(string.Concat(text.AsSpan(..^1), ".0000000Z"), out time))
            return true;
        time = default;
        return text is not null
            && Rfc3339().IsMatch(text)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
    }

    private static bool TryParseRoundTrip(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out time);

    [GeneratedRegex(@"^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?(Z|[+-][0-9]{2}:[0-9]{2})\z")]
    private static partial Regex Rfc3339();
}
