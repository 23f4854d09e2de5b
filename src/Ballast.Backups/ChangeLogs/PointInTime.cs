using Ballast.Admin;
using Ballast.Admin.Setup;

namespace Ballast.Backups.ChangeLogs;

/// <summary>A state that a cluster was in: a backup, and how far the change log is replayed on it.</summary>
public sealed class PointInTime
{
    /// <summary>The code of a failure that waiting may mend.</summary>
    internal const string NotReached = "ChangeLogNotReached";

    /// <summary>The code of a failure that is the snapshot's, and not the log's.</summary>
    internal const string DamagedSnapshot = "DamagedSnapshot";

    private readonly BackupStore _store;

    private PointInTime(BackupStore store, Backup backup, ChangeLog log, long revision, DateTimeOffset time)
    {
        _store = store;
        Backup = backup;
        Log = log;
        Revision = revision;
        Time = time;
    }

    public Backup Backup { get; }

    public long Revision { get; }

    public DateTimeOffset Time { get; }

    internal ChangeLog Log { get; }

    private List<Segment> Following =>
        Log.Runs.LastOrDefault(run => run.Continues(Backup))?.Segments.Where(segment => segment.Last > Revision).ToList() ?? [];

    /// <summary>
    /// Exactly that state, from the last backup before it. <see cref="Recoveries.Recovery"/> also finds a way around damage.
    /// </summary>
    /// <param name="owner">Whose backups count.</param>
    /// <exception cref="ClusterException">The backups and the log do not lead there.</exception>
    public static async Task<PointInTime> FindAsync(BackupStore store, RecoveryTarget target, BackupOwner owner, CancellationToken cancel)
    {
        var all = BackupClusters.Choose(await store.ListAsync(owner, cancel), owner.Uid, store.Description);
        var backup = LastBefore([.. all.Where(stored => stored.IsUsable)], target, store).Backup;
        return await (await OfAsync(store, backup, cancel)).AdvanceAsync(target, cancel);
    }

    /// <summary>The backup as it was taken.</summary>
    internal static async Task<PointInTime> OfAsync(BackupStore store, Backup backup, CancellationToken cancel) =>
        Of(store, backup, await ChangeLog.OpenAsync(store.Target, backup.Cluster, cancel));

    /// <inheritdoc cref="OfAsync"/>
    internal static PointInTime Of(BackupStore store, Backup backup, ChangeLog log) =>
        new(store, backup, log, backup.Revision, backup.Time);

    /// <summary>How far back a cluster can go.</summary>
    /// <param name="backups">Those of one cluster, oldest first.</param>
    public static async Task<ChangeLogStatus> WindowsAsync(
        BackupStore store,
        IReadOnlyList<StoredBackup> backups,
        CancellationToken cancel
    ) => (await ChangeLog.OpenAsync(store.Target, backups is [.., var newest] ? newest.Backup.Cluster : null, cancel)).StatusWith(backups);

    /// <summary>Writes etcd's plain snapshot of that state.</summary>
    /// <param name="path">In a private folder.</param>
    /// <exception cref="ClusterException">A file is damaged or has another key.</exception>
    public async Task SaveAsync(string path, CancellationToken cancel)
    {
        var taken = path + ".base";
        try
        {
            if (await _store.FetchAsync(Backup.Snapshot, taken, cancel) is { } damage)
                throw SnapshotFile.Damage(damage, DamagedSnapshot);
            if (Revision == Backup.Revision)
                File.Move(taken, path, overwrite: true);
            else
                await new Replay(Log, _store.RequireKey(), new(Backup.Prefix!)).RunAsync(taken, Backup.Revision, Revision, path, cancel);
        }
        finally
        {
            File.Delete(taken);
        }
    }

    public override string ToString() =>
        Revision == Backup.Revision ? Backup.Name : $"{Backup.Name} with the changes until {Time:u} (revision {Revision})";

    /// <param name="usable">Oldest first.</param>
    /// <exception cref="ClusterException">There is none.</exception>
    internal static StoredBackup LastBefore(List<StoredBackup> usable, RecoveryTarget target, BackupStore store)
    {
        if (usable.FindLast(stored => target.Includes(stored.Backup.Revision, stored.Backup.Time)) is { } found)
            return found;
        if (usable is not [{ Backup: var oldest }, ..])
            throw new ClusterException($"there is no usable backup in {store.Description}");
        throw new ClusterException($"{target} is before the oldest backup, which is from {oldest.Time:u} (revision {oldest.Revision})");
    }

    /// <summary>The last state that the log leads to from here without a gap.</summary>
    internal PointInTime End() => Following is [.., var last] ? At(last.Last, last.Until) : this;

    /// <exception cref="ClusterException">The log does not lead there.</exception>
    internal async Task<PointInTime> AdvanceAsync(RecoveryTarget target, CancellationToken cancel)
    {
        if (!target.Includes(Revision, Time))
            throw new ClusterException($"{Backup.Name} was taken at {Time:u} (revision {Revision}), which is after {target}", 2);
        if (target.Revision == Revision)
            return this;
        if (Backup.Key is null && target != RecoveryTarget.Latest)
            throw new ClusterException($"the change log was off when {Backup.Name} was taken")
            {
                Hint = $"--backup {Backup.Name}, without --to",
            };

        if (Following.Find(segment => segment.Last >= target.Revision || segment.Until > target.Time) is { } reaching)
            return await WithinAsync(reaching, target, cancel);
        var end = End();
        if (Log.Runs.FirstOrDefault(run => run.First > end.Revision) is { } next)
            throw new ClusterException(
                $"the change log has a gap after {end.Time:u} (revision {end.Revision}), and goes on at {next.From:u} (revision {next.First})"
            )
            {
                Hint = $"--to rev:{end.Revision} for the last state before it, or a time after the next backup",
            };
        return target == RecoveryTarget.Latest
            ? end
            : throw new ClusterException($"the change log ends at {end.Time:u} (revision {end.Revision}), before {target}")
            {
                Hint = "--to latest",
                Code = NotReached,
            };
    }

    private async Task<PointInTime> WithinAsync(Segment segment, RecoveryTarget target, CancellationToken cancel)
    {
        var changes = await Log.ReadAsync(s => s == segment, newestFirst: false, _store.RequireKey(), cancel).SingleAsync(cancel);
        var firstAfter = changes.Find(change => change.Revision > Revision && !target.Includes(change.Revision, change.Time));
        var revision = target.Revision ?? firstAfter?.Revision - 1 ?? segment.Last;
        return At(revision, target.Time ?? changes.FindLast(change => change.Revision <= revision)?.Time ?? segment.From);
    }

    private PointInTime At(long revision, DateTimeOffset time) => new(_store, Backup, Log, revision, time);
}
