namespace Ballast.Backups.Restore;

/// <param name="Revision">Null if the host has no readable data.</param>
public sealed record ReplacedData(string Host, long? Revision);

/// <summary>What a restore will do, for the operator to confirm. Other releases read it as JSON, so the names never change.</summary>
/// <param name="From">The snapshot's file, or the host whose data is taken.</param>
/// <param name="Objects">How many Kubernetes objects it holds; null if it has not been opened yet.</param>
/// <param name="Revision">The source's revision.</param>
/// <param name="Replaced">Each host's data that is set aside.</param>
/// <param name="Leaving">The members on other machines that leave the quorum first, and come back as new ones.</param>
/// <param name="Members">The hosts that receive the data.</param>
/// <param name="Begins">The revision that the restored cluster continues from.</param>
/// <param name="Id">Used in the names of the folders that old data is kept in.</param>
public sealed record RestorePlan(
    string From,
    long? Objects,
    long Revision,
    IReadOnlyList<ReplacedData> Replaced,
    IReadOnlyList<string> Leaving,
    IReadOnlyList<string> Members,
    long Begins,
    string Id
)
{
    /// <param name="then">A line about what the caller does with the other members. It replaces the advice to do that by hand.</param>
    public IEnumerable<string> Lines(string? then = null)
    {
        var objects = Objects is { } count ? $": {count} objects" : "";
        var replaced = Replaced.Select(r => $"{r.Host} ({(r.Revision is { } at ? $"at revision {at}" : "no data")})");
        yield return $"From       {From}{objects} at revision {Revision}";
        yield return $"To         {string.Join(", ", Members)}";
        yield return $"Instead of {string.Join(", ", replaced)}, kept in var/lib/etcd.before-{Id}";
        if (then is not null)
            yield return then;
        else if (Leaving.Count > 0)
            yield return $"Leaving    {string.Join(", ", Leaving)}: give each a new member afterwards, with ballast etcd replace on it";
        yield return $"Everything written after revision {Revision} will be lost. The API will be unavailable. resourceVersions continue from "
            + $"{Begins}, so every client lists again.";
    }
}
