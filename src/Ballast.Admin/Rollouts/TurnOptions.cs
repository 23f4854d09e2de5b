using Ballast.Admin.Configuration;

namespace Ballast.Admin.Rollouts;

/// <summary>What the user and the plan have said about a <see cref="HostTurn"/>.</summary>
public sealed record TurnOptions
{
    /// <summary>False leaves the pods running on their node.</summary>
    public bool Drains { get; init; } = true;

    /// <summary>The host keeps its <see cref="ChangeJournal"/> open and stores nothing, because the caller watches it first.</summary>
    public bool AwaitsConfirmation { get; init; }

    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromMinutes(5);

    public IReadOnlyList<ObjectCheck> Checks { get; init; } = [];

    /// <summary>How long the drain and one round of checks may take.</summary>
    public TimeSpan Longest => Checks.Aggregate(DrainTimeout, (sum, check) => sum + check.Timeout + check.StableFor);
}
