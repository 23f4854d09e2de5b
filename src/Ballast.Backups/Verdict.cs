namespace Ballast.Backups;

/// <summary>What came of restoring a snapshot.</summary>
/// <param name="Proven">The restored data matched the snapshot.</param>
/// <param name="Reason">What was compared, or what was wrong, in one sentence.</param>
/// <param name="Revision">The store's, as the snapshot holds it; 0 if it could not be read.</param>
/// <param name="Keys">How many there are.</param>
/// <param name="Compared">How many objects were read through the API server.</param>
public sealed record Verdict(bool Proven, string Reason, long Revision = 0, int Keys = 0, int Compared = 0);
