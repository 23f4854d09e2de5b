using Ballast.Drills.Checks;

namespace Ballast.Drills.Reports;

/// <summary>The overview of a drill. Its columns have fixed widths, so that each row can be printed as soon as it is known.</summary>
public static class ResultTable
{
    internal static IReadOnlyList<(string Title, Measure Measure)> Columns { get; } =
    [
        ("FAILED", Measure.Failed),
        ("SLOW", Measure.Slow),
        ("FIRST OK", Measure.FirstSuccess),
        ("API STALL", Measure.ApiStall),
        ("WATCH GAP", Measure.WatchGap),
        ("NEW LEADERS", Measure.LeaderChanges),
        ("APP ERRORS", Measure.ApplicationErrors),
        ("HEALTHY IN", Measure.Recovery),
    ];

    public static string Head { get; } = Row("SCENARIO", "VERDICT", string.Join("  ", Columns.Select(c => c.Title)));

    /// <summary>The scenario's row, and below it what failed.</summary>
    public static IEnumerable<string> Lines(ScenarioResult result)
    {
        var cells = string.Join("  ", Columns.Select(c => Cell(result, c.Measure).PadLeft(c.Title.Length)));
        yield return result.Verdict switch
        {
            Verdict.Passed => Row(result.Title, "passed", cells),
            Verdict.Failed => Row(result.Title, "FAILED", cells),
            _ => Row(result.Title, "skipped", result.Reason),
        };
        foreach (var breach in result.Breaches)
        {
            yield return $"  ✗ {breach.Guarantee}: {breach.Reason}";
            foreach (var line in breach.Window)
                yield return $"    {line}";
        }

        if (result is { Verdict: Verdict.Failed, Faults: > 1 })
        {
            yield return $"  what was done, from {result.Started.UtcDateTime:HH:mm:ss.f} UTC on:";
            foreach (var note in result.Notes)
                yield return $"    {note.At, 8:0.00} s  {note.Text}";
        }

        if (result.Verdict == Verdict.Failed)
            yield return $"  repeat it: {result.Repeat}";
    }

    private static string Cell(ScenarioResult result, Measure measure) =>
        result.Measurements.FirstOrDefault(m => m.Name == measure.Name) is { } measured ? measured.Format(measured.Value) : "-";

    private static string Row(string scenario, string verdict, string rest) => $"{scenario, -29}  {verdict, -7}  {rest}";
}
