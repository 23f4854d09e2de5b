namespace Ballast.Backups.ChangeLogs;

/// <summary>Segments that follow each other without a gap. Of each, only the revisions after its predecessor's count.</summary>
internal sealed record SegmentRun(IReadOnlyList<Segment> Segments)
{
    public long First => Segments[0].First;

    public long Last => Segments[^1].Last;

    public DateTimeOffset From => Segments[0].From;

    public DateTimeOffset Until => Segments[^1].Until;

    /// <summary>Whether it takes a snapshot further.</summary>
    public bool Continues(Backup backup) => backup.Revision >= First - 1 && backup.Revision <= Last && backup.Key is not null;

    /// <summary>The keys that a replay between two revisions needs.</summary>
    public IEnumerable<string> KeysBetween(long after, long until) =>
        Segments.Where(segment => segment.Last > after && segment.First <= until).Select(segment => segment.Key);

    /// <summary>
    /// Where segments overlap, the one that was recorded first has the truest times, and the longest saves requests.
    /// </summary>
    /// <param name="segments">Of one cluster, by their first revision.</param>
    public static IReadOnlyList<SegmentRun> Of(IEnumerable<Segment> segments)
    {
        List<List<Segment>> runs = [];
        var rest = new Queue<Segment>(segments);
        var candidates = new PriorityQueue<Segment, (DateTimeOffset, long)>();
        for (long next = 0; rest.Count + candidates.Count > 0; )
        {
            if (candidates.Count == 0)
                next = Math.Max(next, rest.Peek().First);
            while (rest.TryPeek(out var reached) && reached.First <= next)
                candidates.Enqueue(rest.Dequeue(), (reached.From, -reached.Last));
            if (candidates.Dequeue() is var best && best.Last < next)
                continue;
            if (runs is not [.., [.., var previous]] || previous.Last + 1 < best.First)
                runs.Add([]);
            runs[^1].Add(best);
            next = best.Last + 1;
        }
        return runs.ConvertAll(run => new SegmentRun(run));
    }
}
