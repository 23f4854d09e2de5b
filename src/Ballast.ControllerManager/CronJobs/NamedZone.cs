using Cronos;
using NodaTime;

namespace Ballast.ControllerManager.CronJobs;

/// <summary>A time zone from the IANA database that is part of this program: a host's own may be old, or missing.</summary>
internal sealed class NamedZone
{
    private readonly DateTimeZone _zone;

    private NamedZone(DateTimeZone zone) => _zone = zone;

    /// <summary>Null if there is none. Stored CronJobs may have spellings of a host's files, such as <c>posix/CET</c>.</summary>
    public static NamedZone? Find(string name)
    {
        var bare = name.Split('/', 2) is ["posix" or "right", var rest] ? rest : name;
        var zones = DateTimeZoneProviders.Tzdb;
        return zones.Ids.FirstOrDefault(id => id.Equals(bare, StringComparison.OrdinalIgnoreCase)) is { } found ? new(zones[found]) : null;
    }

    public DateTimeOffset Local(DateTime utc) => Instant.FromDateTimeUtc(utc).InZone(_zone).ToDateTimeOffset();

    /// <summary>The first time after <paramref name="after"/> that the clocks match. One that they skip is the gap's end.</summary>
    /// <param name="repeats">Whether a time that the clocks show twice counts twice.</param>
    public DateTime? Next(CronExpression fields, bool repeats, DateTime after)
    {
        // Between two changes of the clocks the offset is constant, so the parser can take local times for UTC.
        for (var period = _zone.GetZoneInterval(Instant.FromDateTimeUtc(after)); ; period = _zone.GetZoneInterval(period.End))
        {
            var offset = period.WallOffset.ToTimeSpan();
            var from = after + offset;
            if (period.HasStart)
            {
                var start = period.Start.ToDateTimeUtc();
                var former = _zone.GetUtcOffset(period.Start - Duration.Epsilon).ToTimeSpan();
                var first = start + (!repeats && former > offset ? former : offset);
                from = first > from ? first.AddSeconds(-1) : from;
            }
            if (fields.GetNextOccurrence(from) is not { } due)
                return null;
            if (!period.HasEnd || due - offset < period.End.ToDateTimeUtc())
                return due - offset;
            if (due - _zone.GetUtcOffset(period.End).ToTimeSpan() < period.End.ToDateTimeUtc())
                return period.End.ToDateTimeUtc();
            after = period.End.ToDateTimeUtc().AddSeconds(-1);
        }
    }
}
