using Ballast.Admin.Configuration;

namespace Ballast.Admin.Rollouts;

/// <summary>What the user has said about each <see cref="HostTurn"/>.</summary>
public sealed record TurnOptions
{
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromMinutes(5);

    public IReadOnlyList<ObjectCheck> Checks { get; init; } = [];

    /// <summary>How long the drain and one round of checks may take.</summary>
    public TimeSpan Longest => Checks.Aggregate(DrainTimeout, (sum, check) => sum + check.Timeout + check.StableFor);
}
