using Ballast.Admin.Manifests;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>Decides which segments go.</summary>
internal sealed class ChangeLogRetention(ChangeLog log, ChangeLogSettings settings, DateTimeOffset now)
{
    /// <summary>Whoever listed the target before a merge may still be reading the parts.</summary>
    private static readonly TimeSpan ReadersDone = TimeSpan.FromMinutes(15);

    private IEnumerable<Segment> Needed => log.Runs.SelectMany(run => run.Segments);

    /// <summary>The last revision that is beyond the age or size; 0 if none is.</summary>
    public long Expired
    {
        get
        {
            long bytes = 0;
            return Needed.Reverse().FirstOrDefault(s => (bytes += s.Bytes) > settings.MaxBytes || now - s.Until > settings.MaxAge)?.Last
                ?? 0;
        }
    }

    /// <summary>Oldest first. Whatever the settings and the clock say, the way from the last proven backup to the present stays.</summary>
    /// <param name="lastProven">Its revision; 0 if there is none.</param>
    public IEnumerable<Segment> Removable(long lastProven)
    {
        var (needed, until) = (Needed.ToHashSet(), Math.Min(Expired, lastProven - 1));
        return log.Segments.Where(segment => segment.Last <= until || (!needed.Contains(segment) && now - segment.Until > ReadersDone));
    }
}
