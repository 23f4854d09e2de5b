using Ballast.Client;
using Ballast.ComponentBase.Flags;
using Cronos;

namespace Ballast.ControllerManager.CronJobs;

/// <summary>When a CronJob is due: cron's five fields, <c>@hourly</c> and the like, or <c>@every 1h30m</c>.</summary>
internal sealed class CronSchedule
{
    private const string Every = "@every ";

    /// <summary>Increasing windows in which to search for the last due time, so that the first window with a match has few.</summary>
    private static readonly TimeSpan[] LookBack =
    [
        TimeSpan.FromHours(1),
        TimeSpan.FromDays(1),
        TimeSpan.FromDays(32),
        TimeSpan.FromDays(366),
        TimeSpan.FromDays(366 * 8),
    ];

    private readonly CronExpression[] _fields;
    private readonly TimeSpan _every;
    private readonly Func<CronExpression, DateTime, DateTime?> _next;

    private CronSchedule(string text, Func<CronExpression, DateTime, DateTime?> next)
    {
        _fields = [];
        _next = next;
        if (!text.StartsWith(Every, StringComparison.Ordinal))
            _fields = [.. Alternatives(CronText.Normalize(text)).Select(t => CronExpression.Parse(t))];
        else if (GoDuration.TryParse(text[Every.Length..], out var every))
            _every = TimeSpan.FromSeconds(Math.Max(1, Math.Floor(every.TotalSeconds)));
        else
            throw new FormatException($"\"{text[Every.Length..]}\" is not a duration");
    }

    /// <summary>By the host's clock.</summary>
    /// <exception cref="FormatException">It is not a schedule.</exception>
    public static CronSchedule Parse(string text, TimeZoneInfo zone) => new(text, (fields, after) => fields.GetNextOccurrence(after, zone));

    /// <exception cref="FormatException">It is not a schedule.</exception>
    public static CronSchedule Parse(string text, NamedZone zone)
    {
        var repeats = IsPeriodic(text);
        return new(text, (fields, after) => zone.Next(fields, repeats, after));
    }

    /// <summary>The last time after <paramref name="since"/> that is not after <paramref name="now"/>; null if there was none.</summary>
    public DateTime? Last(DateTime since, DateTime now)
    {
        if (since >= now)
            return null;
        if (_fields.Length == 0)
            return now - since < _every ? null : since + (_every * Math.Floor((now - since) / _every));
        foreach (var back in LookBack)
        {
            var from = since > now - back ? since : now - back;
            if (Between(from, now).Select(t => (DateTime?)t).Max() is { } last)
                return last;
            if (from == since)
                break;
        }
        return null;
    }

    /// <summary>True if the number of scheduled times between the two exceeds the limit.</summary>
    public bool HasMoreThan(int times, DateTime since, DateTime now) =>
        since < now && (_fields.Length == 0 ? (now - since) / _every >= times + 1 : Between(since, now).Skip(times).Any());

    /// <summary>
    /// The first time after <paramref name="now"/>, for a schedule that began at <paramref name="since"/>; null if none comes.
    /// </summary>
    public DateTime? Next(DateTime since, DateTime now) => _fields.Length == 0 ? (Last(since, now) ?? since).Plus(_every) : After(now);

    private DateTime? After(DateTime time) => _fields.Min(fields => _next(fields, time));

    private IEnumerable<DateTime> Between(DateTime since, DateTime until)
    {
        for (var time = After(since); time <= until; time = After(time.Value))
            yield return time.Value;
    }

    /// <summary>True if it means "every so often" and not a time of day: it then goes on through an hour that comes twice.</summary>
    private static bool IsPeriodic(string text) =>
        text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            .Take(2)
            .Any(field => field.AsSpan().ContainsAny("*?-/") || field.Equals("@hourly", StringComparison.OrdinalIgnoreCase));

    /// <summary>If both the day of the month and that of the week are given, cron means either; the parser means both.</summary>
    private static string[] Alternatives(string text)
    {
        var fields = text.Split(' ');
        return fields.Length != 5 || fields[2] == "*" || fields[4] == "*"
            ? [text]
            : [string.Join(' ', fields[..4]) + " *", $"{fields[0]} {fields[1]} * {fields[3]} {fields[4]}"];
    }
}
