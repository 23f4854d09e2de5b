namespace Ballast.Drills.Reports;

/// <summary>Something that differs between two reports.</summary>
/// <param name="Scenario">Where.</param>
/// <param name="Measure">Its name, or <c>verdict</c>.</param>
/// <param name="Before">In the first report.</param>
/// <param name="After">In the second.</param>
/// <param name="Change"><c>better</c>, <c>worse</c>, <see cref="Regression"/>, or empty if only one report played it.</param>
public sealed record Difference(string Scenario, string Measure, string Before, string After, string Change)
{
    /// <summary>It fails now, and did not before.</summary>
    public const string Regression = "regression";

    /// <summary>Of several rounds the worst counts. A change of at most a quarter, one second or one request is noise.</summary>
    public static IReadOnlyList<Difference> Between(DrillReport before, DrillReport after)
    {
        var old = before.Scenarios.ToLookup(s => s.Scenario);
        var next = after.Scenarios.ToLookup(s => s.Scenario);
        return [.. old.Concat(next).Select(s => s.Key).Distinct().SelectMany(name => Of(name, old[name], next[name]))];
    }

    private static IEnumerable<Difference> Of(string scenario, IEnumerable<ScenarioResult> before, IEnumerable<ScenarioResult> after)
    {
        var was = VerdictOf(before);
        var now = VerdictOf(after);
        if (was != now)
            yield return new(
                scenario,
                "verdict",
                was,
                now,
                (was, now) switch
                {
                    (_, "failed") => Regression,
                    ("failed", "passed") => "better",
                    _ => "",
                }
            );

        foreach (var measure in after.SelectMany(s => s.Measurements).DistinctBy(m => m.Name))
        {
            if (Worst(before, measure.Name) is { } a && Worst(after, measure.Name) is { } b && Math.Abs(b - a) > Math.Max(1, a / 4))
                yield return new(scenario, measure.Name, measure.Format(a), measure.Format(b), b > a ? "worse" : "better");
        }
    }

    private static double? Worst(IEnumerable<ScenarioResult> rounds, string measure) =>
        rounds.SelectMany(s => s.Measurements).Where(m => m.Name == measure).Max(m => m.Value);

    private static string VerdictOf(IEnumerable<ScenarioResult> rounds) =>
        rounds.Any(r => r.Verdict == Verdict.Failed) ? "failed"
        : rounds.Any(r => r.Verdict == Verdict.Passed) ? "passed"
        : rounds.Any() ? "skipped"
        : "-";
}
