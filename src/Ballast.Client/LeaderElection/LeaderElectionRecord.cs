using System.Net;

namespace Ballast.Client.LeaderElection;

/// <summary>The leadership state stored in a lock. Timestamps come from the holder's clock and are informational only.</summary>
public sealed record LeaderElectionRecord(
    string HolderIdentity,
    int LeaseDurationSeconds,
    DateTimeOffset AcquireTime,
    DateTimeOffset RenewTime,
    int LeaderTransitions
)
{
    /// <summary>Where the holder listens, if it agrees to an <see cref="EarlyTakeover"/>.</summary>
    public IPEndPoint? Endpoint { get; init; }
}
