using Ballast.Admin;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Backups.ChangeLogs;

/// <summary>New machines have no revocations on their disks, and an earlier state lacks the later ones.</summary>
public static class LatestRevocations
{
    private const string Keys = $"{RevocationApi.StoragePrefix}/{RevocationApi.RevokedKeys}";

    /// <summary>Those of the cluster's newest backup, if that is another one, and of its change log from there on.</summary>
    /// <param name="scratch">A file in a private folder.</param>
    /// <param name="warn">Hears of what cannot be read. Damage there may be the very reason to restore an earlier state.</param>
    public static async Task<IReadOnlyList<Revocation>> AfterAsync(
        PointInTime point,
        BackupStore store,
        string scratch,
        Action<string> warn,
        CancellationToken cancel
    )
    {
        List<Revocation> found = [];
        var since = point.Revision;
        await TryAsync(async () =>
        {
            var newest = (await store.ListAsync(cancel)).LastOrDefault(stored => stored.Backup.Cluster == point.Backup.Cluster)?.Backup;
            if (newest is null || newest.Name == point.Backup.Name)
                return;
            if (await store.FetchAsync(newest.Snapshot, scratch, cancel) is { } damage)
                throw new ClusterException(damage);
            var contents = SnapshotContents.Read(scratch, cancel);
            foreach (var (value, _) in contents.ValuesOf(contents.Names.Where(IsRevocation)).Values)
                Take(value);
            since = newest.Revision;
        });
        File.Delete(scratch);
        await TryAsync(async () =>
        {
            await foreach (var change in point.Log.ReadAsync(since, long.MaxValue, store.RequireKey(), cancel))
            {
                if (!change.IsDelete && change.Key.StartsWith(Keys, StringComparison.Ordinal))
                    Take(change.Values().Current);
            }
        });
        return found;

        // No object's key has these three parts: a custom resource's group has a dot.
        static bool IsRevocation(string key) => key.Contains("/" + Keys, StringComparison.Ordinal);

        void Take(ReadOnlyMemory<byte> value) => found.Add(RevocationApi.Json.Deserialize<Revocation>(StoredValue.Parse(value)!["spec"])!);

        async Task TryAsync(Func<Task> read)
        {
            try
            {
                await read();
            }
            catch (Exception unreadable) when (unreadable is ClusterException or IOException)
            {
                warn(
                    $"certificates that were revoked after {point.Time:u} may be valid again, so revoke them once more: {unreadable.Message}"
                );
            }
        }
    }
}
