namespace Ballast.Drills.Soaks;

internal enum FaultKind
{
    Kill,
    Stop,
    Freeze,
    PowerOff,
    CutOff,
    SlowNetwork,
    SlowDisk,
}

/// <summary>One fault of a soak.</summary>
/// <param name="Component">Null if it strikes the whole host.</param>
internal sealed record PlannedFault(FaultKind Kind, string Host, string? Component = null)
{
    /// <summary>Seconds after the round's first fault.</summary>
    public double From { get; init; }

    /// <summary>When it is repaired. A process that was ended is started again by its host, whatever this says.</summary>
    public double Until { get; init; }

    public bool EndsProcesses => Kind is FaultKind.Kill or FaultKind.Stop or FaultKind.PowerOff;

    /// <summary>The repair of one would undo the other.</summary>
    public bool Collides(PlannedFault other) =>
        Host == other.Host
        && (Component is null || other.Component is null || Component == other.Component)
        && From <= other.Until
        && other.From <= Until;
}
