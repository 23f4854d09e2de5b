namespace Ballast.Backups;

/// <summary>Sorts the backups of a target by the cluster that they are of.</summary>
internal static class BackupClusters
{
    /// <param name="all">Oldest first.</param>
    /// <returns>Each cluster's, oldest first, by its UID. That is null for one that only earlier builds have backed up.</returns>
    public static ILookup<string?, StoredBackup> Of(IReadOnlyList<StoredBackup> all)
    {
        // Earlier builds named no cluster. A cluster's revisions only grow, so theirs may be the first named one's only if it goes on.
        var first = all.FirstOrDefault(stored => stored.Backup.Cluster is not null)?.Backup;
        return all.ToLookup(stored => stored.Backup.Cluster ?? (GoesOn(stored.Backup) ? first!.Cluster : null));

        bool GoesOn(Backup unnamed) => first is not null && unnamed.Time <= first.Time && unnamed.Revision <= first.Revision;
    }

    /// <summary>Each cluster by its newest backup that is proven, or else by its newest.</summary>
    public static string Describe(ILookup<string?, StoredBackup> clusters) =>
        string.Join(
            "; ",
            from cluster in clusters
            let newest = cluster.LastOrDefault(stored => stored.Proven) ?? cluster.Last()
            select $"{newest.Name} ({newest.Verdict}, {newest.Backup.Keys} keys, cluster {cluster.Key ?? "unknown"})"
        );
}
