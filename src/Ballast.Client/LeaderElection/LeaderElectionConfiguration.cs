namespace Ballast.Client.LeaderElection;

/// <summary>A component's leader election settings.</summary>
/// <param name="Enabled">False if the process is the only one of its kind, and leads from its start.</param>
/// <param name="Options">The election's timings.</param>
/// <param name="ResourceNamespace">The Lease's namespace.</param>
/// <param name="ResourceName">The Lease's name.</param>
public sealed record LeaderElectionConfiguration(
    bool Enabled,
    LeaderElectionOptions Options,
    string ResourceNamespace,
    string ResourceName
);
