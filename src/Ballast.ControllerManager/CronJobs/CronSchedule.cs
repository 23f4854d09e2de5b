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
    private readonly TimeZoneInfo _zone;

    private CronSchedule(CronExpression[] fields, TimeSpan every, TimeZoneInfo zone) => (_fields, _every, _zone) = (fields, every, zone);

    /// <exception cref="FormatException">It is not a schedule.</exception>
    public static CronSchedule Parse(string text, TimeZoneInfo zone)
    {
        if (!text.StartsWith(Every, StringComparison.Ordinal))
            return new([.. Alternatives(CronText.Normalize(text)).Select(t => CronExpression.Parse(t))], default, zone);
        if (!GoDuration.TryParse(text[Every.Length..], out var every))
            throw new FormatException($"\"{text[Every.Length..]}\" is not a duration");
        return new([], TimeSpan.FromSeconds(Math.Max(1, Math.Floor(every.TotalSeconds))), zone);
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
        since < now && (_fields.Length == 0 ? (now - since) / _every >= times + 1 : Between(since, now).Distinct().Skip(times).Any());

    /// <summary>
    /// The first time after <paramref name="now"/>, for a schedule that began at <paramref name="since"/>; null if none comes.
    /// </summary>
    public DateTime? Next(DateTime since, DateTime now) =>
        _fields.Length == 0 ? (Last(since, now) ?? since) + _every : _fields.Select(f => f.GetNextOccurrence(now, _zone)).Min();

    private IEnumerable<DateTime> Between(DateTime since, DateTime until) =>
        _fields.SelectMany(f => f.GetOccurrences(since, until, _zone, fromInclusive: false, toInclusive: true));

    /// <summary>If both the day of the month and that of the week are given, cron means either; the parser means both.</summary>
    private static string[] Alternatives(string text)
    {
        var fields = text.Split(' ');
        return fields.Length != 5 || fields[2] == "*" || fields[4] == "*"
            ? [text]
            : [string.Join(' ', fields[..4]) + " *", $"{fields[0]} {fields[1]} * {fields[3]} {fields[4]}"];
    }
}
