using Ballast.Apply.Facts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Plans;

/// <summary>What would make the cluster match the file. With any problem, nothing of it is done.</summary>
/// <param name="Skipped">Hosts that are left as they are, although they may not match the file; a sentence each.</param>
public sealed record Plan(
    IReadOnlyList<PlanStep> Steps,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> Skipped
)
{
    /// <summary>What will be down, a sentence each. For <c>reboot</c> and <c>patch</c>, that needs a confirmation.</summary>
    public IReadOnlyList<string> Outages => [.. Steps.SelectMany(step => step.Effect.Outages).Distinct()];

    /// <summary>The rest can be planned only after these steps. It may restart components, and drains no node.</summary>
    public bool IsPreliminary { get; init; }

    /// <summary>Those of <see cref="Skipped"/> that are about add-ons.</summary>
    internal IReadOnlyList<string> SkippedAddOns { get; init; } = [];

    /// <summary>What every control plane is to have; null for no backups.</summary>
    internal BackupSetup? Backups { get; init; }

    /// <summary>What every monitor is to have; null for no monitoring.</summary>
    internal MonitorSetup? Monitoring { get; init; }
}
