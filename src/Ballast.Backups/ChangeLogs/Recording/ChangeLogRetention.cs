using Ballast.Admin.Manifests;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>Decides which segments go.</summary>
internal sealed class ChangeLogRetention(ChangeLog log, ChangeLogSettings settings, DateTimeOffset now)
{
    /// <summary>Whoever listed the target before a merge may still be reading the parts.</summary>
    private static readonly TimeSpan ReadersDone = TimeSpan.FromMinutes(15);

    /// <summary>Twice the time after which segments are merged.</summary>
    private static readonly TimeSpan LongestStep = TimeSpan.FromMinutes(10);

    private IEnumerable<Segment> Needed => log.Runs.SelectMany(run => run.Segments);

    /// <summary>The last revision that is beyond the age or size; 0 if none is.</summary>
    /// <remarks>
    /// The clock may have jumped ahead, on all hosts at once. So the log itself has to bear the age out: the steps from each segment to the
    /// next are added up, and one that is longer than a recorder ever takes counts only as that long.
    /// </remarks>
    public long Expired
    {
        get
        {
            var bytes = 0L;
            var recorded = TimeSpan.Zero;
            var next = now;
            foreach (var segment in Needed.Reverse())
            {
                bytes += segment.Bytes;
                recorded += TimeSpan.FromTicks(Math.Clamp((next - segment.Until).Ticks, 0, LongestStep.Ticks));
                next = segment.Until;
                if (bytes > settings.MaxBytes || (recorded > settings.MaxAge && now - segment.Until > settings.MaxAge))
                    return segment.Last;
            }
            return 0;
        }
    }

    /// <summary>Oldest first. Whatever the settings and the clock say, the way from the last proven backup to the present stays.</summary>
    /// <param name="lastProven">Its revision; 0 if there is none.</param>
    public IEnumerable<Segment> Removable(long lastProven)
    {
        var needed = Needed.ToHashSet();
        var until = Math.Min(Expired, lastProven - 1);
        return log.Segments.Where(segment => segment.Last <= until || (!needed.Contains(segment) && now - segment.Until > ReadersDone));
    }

    /// <summary>What an index may name. It ends before the first gap, which a host that returns with its spool may still fill.</summary>
    public List<Segment> Settled(long lastProven)
    {
        var removable = Removable(lastProven).ToHashSet();
        var first = log.Runs.FirstOrDefault(run => !run.Segments.All(removable.Contains))?.Segments ?? [];
        List<Segment> settled = [.. first.Except(removable).TakeWhile(segment => now - segment.Until > ReadersDone)];
        // After a jump of the clock, a later segment may sort before these. It must not be hidden.
        var last = settled.Select(segment => segment.Name).Max(StringComparer.Ordinal);
        return [.. Needed.Except(removable).Where(segment => string.CompareOrdinal(segment.Name, last) <= 0)];
    }
}
