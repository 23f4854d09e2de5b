using Ballast.Drills.Reports;
using Ballast.Drills.Scenarios;
using Ballast.Drills.Soaks;

namespace Ballast.Drills;

/// <summary>What a drill is asked to do.</summary>
/// <param name="Scenarios">In the order in which they are played.</param>
/// <param name="Rounds">How often each is played; at least 1.</param>
/// <param name="Seed">Chooses victims and requests. Each round takes the next number.</param>
/// <param name="Hold">The least time that a fault lasts.</param>
/// <param name="Image">An image with busybox that every worker has or can pull; null if there is none.</param>
/// <param name="Flags">The other options that repeat a scenario, with a leading space.</param>
public sealed record DrillPlan(IReadOnlyList<Scenario> Scenarios, int Rounds, int Seed, TimeSpan Hold, string? Image, string Flags)
{
    /// <summary>For how long rounds of random faults are begun, in place of the scenarios; null for no soak.</summary>
    public TimeSpan? Soak { get; init; }

    /// <summary>Where the report and the evidence of failures go; null for nowhere.</summary>
    public string? Folder { get; init; }

    /// <summary>What is played, in order. Rounds are counted from 1. A soak has no last one.</summary>
    internal IEnumerable<(int Round, Scenario Scenario)> Sequence =>
        from round in Enumerable.Range(1, Soak is null ? Rounds : int.MaxValue)
        from scenario in Soak is null ? Scenarios : [new SoakRound()]
        select (round, scenario);

    /// <summary>Does not depend on what was played before, so that a scenario can be repeated alone.</summary>
    internal Random RandomOf(int round, Scenario scenario) =>
        new(scenario.Name.Aggregate(SeedOf(round), (mixed, letter) => mixed * 31 + letter));

    /// <summary>The command that plays this turn again.</summary>
    internal string RepeatOf(int round, Scenario scenario) =>
        $"ballast drill {(Soak is null ? scenario.Name : "--soak 1s")} --seed {SeedOf(round)}{Flags}";

    private int SeedOf(int round) => Seed + round - 1;
}

/// <summary>Is told how a drill goes, one call at a time.</summary>
public interface IDrillProgress
{
    /// <summary>What is happening now, in a few words.</summary>
    void Doing(string what);

    /// <summary>The report so far: once when it is empty, and then after each scenario.</summary>
    void Reported(DrillReport report);
}
