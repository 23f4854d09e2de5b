using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;

namespace Ballast.Drills.Reports;

public enum Verdict
{
    Passed,
    Failed,

    /// <summary>This cluster or this machine cannot play the scenario.</summary>
    Skipped,
}

/// <summary>How one round of a scenario went. Times that are numbers are seconds since <paramref name="Started"/>.</summary>
public sealed record ScenarioResult(string Scenario, string Description, Verdict Verdict, DateTimeOffset Started, DateTimeOffset Finished)
{
    /// <summary>Counted from 1.</summary>
    public int Round { get; init; } = 1;

    /// <summary>Why it failed or was skipped, in one line.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The command that makes the same choices again.</summary>
    public string Repeat { get; init; } = "";

    public double? FaultAt { get; init; }

    public double? RepairedAt { get; init; }

    /// <summary>How many were injected.</summary>
    public int Faults { get; init; }

    /// <summary>How many requests and watch events the verdict rests on.</summary>
    public int Requests { get; init; }

    public int WatchEvents { get; init; }

    public IReadOnlyList<Measurement> Measurements { get; init; } = [];

    public IReadOnlyList<Breach> Breaches { get; init; } = [];

    public IReadOnlyList<Note> Notes { get; init; } = [];

    public IReadOnlyList<Lane> Timeline { get; init; } = [];

    internal string Title => Round == 1 ? Scenario : $"{Scenario} #{Round}";
}

/// <summary>A measured value; null if there was nothing to measure. The unit is <c>s</c>, or empty for a count.</summary>
public sealed record Measurement(string Name, string Meaning, string Unit, double? Value, double? Limit)
{
    public string Format(double? number) =>
        number is null ? "-"
        : Unit.Length == 0 ? $"{number:0}"
        : $"{number:0.0} {Unit}";
}
