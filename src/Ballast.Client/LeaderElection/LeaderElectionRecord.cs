using System.Net;

namespace Ballast.Client.LeaderElection;

/// <summary>What a lock object says about who leads. The times are the holder's clock: for people, never for decisions.</summary>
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
