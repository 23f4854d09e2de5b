namespace Ballast.ComponentBase.Sharing;

/// <summary>How workers are shared among parties, so that a flood from one does not starve the others.</summary>
/// <param name="PartyOf">The party that an item belongs to. Parties with queued items take turns.</param>
/// <param name="MostWorkers">The most workers that one party may use at a time.</param>
public sealed record FairShare<T>(Func<T, string> PartyOf, int MostWorkers);
