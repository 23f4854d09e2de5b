namespace Ballast.Client.LeaderElection;

/// <summary>The leadership state stored in a lock. Timestamps come from the holder's clock and are informational only.</summary>
public sealed record LeaderElectionRecord(
    string HolderIdentity,
    int LeaseDurationSeconds,
    DateTimeOffset AcquireTime,
    DateTimeOffset RenewTime,
    int LeaderTransitions
);
