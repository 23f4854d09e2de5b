namespace Ballast.Drills.Reports;

/// <summary>All rounds of a soak so far. The report has only some of them in full.</summary>
/// <param name="Seconds">How long it was asked to last.</param>
public sealed record SoakSummary(double Seconds)
{
    public int Passed { get; init; }

    public int Failed { get; init; }

    public int Faults { get; init; }

    public long Requests { get; init; }

    public long WatchEvents { get; init; }

    /// <summary>The highest value that each measure had in any round.</summary>
    public IReadOnlyList<Measurement> Worst { get; init; } = [];

    public IReadOnlyList<Trend> Trends { get; init; } = [];

    /// <summary>What was checked, and what grows.</summary>
    public IEnumerable<string> Lines()
    {
        yield return $"{Faults} faults; checked {Requests} requests and {WatchEvents} watch events.";
        if (Worst.Where(m => m.Limit is not null).Select(m => $"{m.Name} {m.Format(m.Value)}").ToList() is { Count: > 0 } limited)
            yield return $"Worst: {string.Join(", ", limited)}.";
        var by = Trends.ToLookup(trend => trend.Growth);
        yield return $"Memory, handles, threads and disk: {by[Growth.Grows].Count()} grow, {by[Growth.Steady].Count()} are steady, "
            + $"{by[Growth.Unknown].Count()} were not seen for long enough.";
        foreach (var trend in by[Growth.Grows])
            yield return $"  ↗ {trend}";
    }

    internal SoakSummary With(ScenarioResult round) =>
        this with
        {
            Passed = Passed + (round.Verdict == Verdict.Passed ? 1 : 0),
            Failed = Failed + (round.Verdict == Verdict.Failed ? 1 : 0),
            Faults = Faults + round.Faults,
            Requests = Requests + round.Requests,
            WatchEvents = WatchEvents + round.WatchEvents,
            Worst = [.. Worst.Concat(round.Measurements).GroupBy(m => m.Name).Select(same => same.MaxBy(m => m.Value ?? -1)!)],
        };
}

public enum Growth
{
    /// <summary>No process has lived long enough past its warm-up.</summary>
    Unknown,
    Steady,
    Grows,
}

/// <summary>How the use of a resource has developed during a soak.</summary>
/// <param name="Owner">A host, or <c>COMPONENT@HOST</c>.</param>
/// <param name="Unit"><c>bytes</c>, or empty for a count.</param>
/// <param name="Restarts">How often the process had been replaced from one sample to the next.</param>
public sealed record Trend(string Owner, string Resource, string Unit, Growth Growth, long Latest, int Restarts)
{
    internal const string Bytes = "bytes";

    /// <summary>The lowest value in the first third of the time that was judged.</summary>
    public long? From { get; init; }

    /// <summary>The lowest in the last third.</summary>
    public long? To { get; init; }

    public long? PerHour { get; init; }

    /// <summary>The time that was judged: the process's longest life, without its warm-up.</summary>
    public int Minutes { get; init; }

    public override string ToString() => $"{Owner}, {Resource}: from {Format(From)} to {Format(To)}, {Format(PerHour)} an hour";

    internal string Format(long? amount) =>
        amount is null ? "-"
        : Unit == Bytes ? $"{amount / (double)(1 << 20):0.0} MiB"
        : $"{amount}";
}
