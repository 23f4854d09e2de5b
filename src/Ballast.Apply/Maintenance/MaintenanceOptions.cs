namespace Ballast.Apply.Maintenance;

/// <summary>A run of <c>reboot</c> or <c>patch</c>.</summary>
/// <param name="Hosts">By name or address; empty for all.</param>
public sealed record MaintenanceOptions(bool Patches, IReadOnlyList<string> Hosts)
{
    /// <summary>Give up the run that has not finished, and uncordon what it has cordoned.</summary>
    public bool Aborts { get; init; }

    /// <summary>How long a host may take to be healthy again. It is then overdue.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(15);

    public string Command => Patches ? "patch" : "reboot";
}
