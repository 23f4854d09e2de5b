using Ballast.Admin;
using Ballast.Admin.Setup;

namespace Ballast.Backups.ChangeLogs;

/// <summary>A state that a cluster was in: a backup, and how far the change log is replayed on it.</summary>
public sealed class PointInTime
{
    /// <summary>The code of a failure that waiting may mend.</summary>
    internal const string NotReached = "ChangeLogNotReached";

    private readonly BackupStore _store;

    private PointInTime(BackupStore store, Backup backup, ChangeLog log, long revision, DateTimeOffset time) =>
        (_store, Backup, Log, Revision, Time) = (store, backup, log, revision, time);

    public Backup Backup { get; }

    public long Revision { get; }

    public DateTimeOffset Time { get; }

    internal ChangeLog Log { get; }

    /// <param name="name">The backup to begin with; null for the last one before the target.</param>
    /// <param name="target">Null for the named backup as it is, or else for the newest state that there is.</param>
    /// <param name="owner">Whose backups count if none is named.</param>
    /// <exception cref="ClusterException">The backups and the log do not lead there.</exception>
    public static async Task<PointInTime> FindAsync(
        BackupStore store,
        string? name,
        RecoveryTarget? target,
        BackupOwner owner,
        CancellationToken cancel
    )
    {
        var backup =
            name is null && (target is not null || owner.Uid is not null)
                ? await LastBeforeAsync(store, target ?? RecoveryTarget.Latest, owner, cancel)
                : await store.ChooseAsync(name, proven: true, cancel);
        var log = await ChangeLog.OpenAsync(store.Target, backup.Cluster, cancel);
        var asTaken = new PointInTime(store, backup, log, backup.Revision, backup.Time);
        if (target is null && (name is not null || backup.Key is null))
            return asTaken;
        return await asTaken.AdvanceAsync(target ?? RecoveryTarget.Latest, cancel);
    }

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
                throw new ClusterException(damage, cause: new InvalidDataException(damage));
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

    /// <summary>The same for a user's file, which is either complete or absent.</summary>
    public async Task<SnapshotFile> ExportAsync(string path, CancellationToken cancel)
    {
        var scratch = ScratchFolder.Make(Path.GetTempPath());
        try
        {
            return await SnapshotFile.CreateAsync(path, WriteAsync, before: null, cancel);
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }

        async Task WriteAsync(Stream file, CancellationToken token)
        {
            await SaveAsync(Path.Combine(scratch, "snapshot.db"), token);
            await using var saved = File.OpenRead(Path.Combine(scratch, "snapshot.db"));
            await saved.CopyToAsync(file, token);
        }
    }

    public override string ToString() =>
        Revision == Backup.Revision ? Backup.Name : $"{Backup.Name} with the changes until {Time:u} (revision {Revision})";

    private static async Task<Backup> LastBeforeAsync(BackupStore store, RecoveryTarget target, BackupOwner owner, CancellationToken cancel)
    {
        var all = await store.ListAsync(owner, cancel);
        if (owner.Uid is null)
            store.RequireOneCluster(all, "name a backup of the one that you mean, from before that time: --backup NAME");
        var usable = all.Where(stored => stored.Proof?.Proven != false).Select(stored => stored.Backup).ToList();
        return usable.FindLast(backup => target.Includes(backup.Revision, backup.Time))
            ?? throw new ClusterException(
                usable is [var oldest, ..]
                    ? $"{target} is before the oldest backup, which is from {oldest.Time:u} (revision {oldest.Revision})"
                    : $"there is no usable backup in {store.Description}"
            );
    }

    private async Task<PointInTime> AdvanceAsync(RecoveryTarget target, CancellationToken cancel)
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

        var segments = Log.Runs.LastOrDefault(run => run.Continues(Backup))?.Segments.Where(s => s.Last > Revision).ToList() ?? [];
        if (segments.Find(segment => segment.Last >= target.Revision || segment.Until > target.Time) is { } reaching)
            return await WithinAsync(reaching, target, cancel);
        var end = segments is [.., var last] ? At(last.Last, last.Until) : this;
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
