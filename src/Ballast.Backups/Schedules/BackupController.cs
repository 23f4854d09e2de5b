using Ballast.Admin;
using Ballast.Admin.Jobs;
using Ballast.Admin.Manifests;
using Ballast.Backups.ChangeLogs.Recording;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Backups.Schedules;

/// <summary>Takes a backup whenever one is due, proves it, and prunes. Runs on the leader only.</summary>
/// <remarks>
/// A backup is named after its due time, so any later leader can see in the target whether it was taken. Each is taken once, even across
/// crashes. Of several missed runs, only the last is made up. Every step checks the current state first; failed steps are retried with
/// backoff until the next backup is due. A proof that is put off holds up neither the next backup nor the pruning.
/// </remarks>
internal sealed class BackupController(
    BackupSchedule schedule,
    int keep,
    BackupStore store,
    IBackupWork work,
    IBackupReports reports,
    TimeProvider time
)
{
    /// <summary>
    /// A reason for an extra backup that cannot wait: without it, the end of the change log cannot be read, or a restore brings a leaked
    /// key back.
    /// </summary>
    public const string NewKey = "the keys of Secrets or of service accounts have changed";

    public static bool IsUrgent(string? reason) => reason is NewKey or ChangeLogKeeper.NewKey;

    /// <summary>How often the wall clock is checked, since it can jump.</summary>
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LastRetry = TimeSpan.FromMinutes(5);

    /// <summary>A fault that keeps asking for a backup must not get one every time.</summary>
    private static readonly TimeSpan BetweenUnscheduled = TimeSpan.FromMinutes(10);

    private readonly ObservedAges<string> _newestFile = new(time);

    private BackupOwner _owner = BackupOwner.Unknown;
    private IReadOnlyList<StoredBackup> _stored = [];
    private long? _lastUnscheduled;

    /// <summary>A proof was put off, perhaps by a predecessor. It is tried again at every glance.</summary>
    private bool _owesProofs = true;

    /// <summary>Until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => RunAsync(_ => null, cancel);

    /// <param name="whyUnscheduled">Given the cluster's backups, says why one more is needed now; or null.</param>
    public async Task RunAsync(Func<IReadOnlyList<StoredBackup>, string?> whyUnscheduled, CancellationToken cancel)
    {
        var done = "";
        var retry = TimeSpan.Zero;
        while (true)
        {
            var now = time.GetUtcNow();
            if (schedule.LastDue(now) is { } due && Backup.NameAt(due) is var name && (name != done || _owesProofs))
            {
                if (await TryRoundAsync(due, isExtra: false, cancel))
                {
                    done = name;
                    retry = TimeSpan.Zero;
                }
                else
                    retry = new Backoff(FirstRetry, LastRetry).Next(retry);
            }
            if (whyUnscheduled(_stored) is { } reason && retry == TimeSpan.Zero && (IsUrgent(reason) || MayTakeUnscheduled))
            {
                reports.Unscheduled(reason);
                // After a failure, the round of the due time is repeated, which proves what is unproven.
                if (!await TryRoundAsync(time.GetUtcNow(), isExtra: true, cancel))
                    (done, retry) = ("", Glance);
                if (_stored is [.., var newest] && newest.Backup.Time >= now)
                    _lastUnscheduled = time.GetTimestamp();
            }
            // Counted from before the work, during which the next backup may have become due.
            var untilDue = schedule.NextDue(now) - time.GetUtcNow();
            await Task.Delay(Least(retry > TimeSpan.Zero ? retry : Glance, untilDue > Moment ? untilDue : Moment), time, cancel);
        }
    }

    private bool MayTakeUnscheduled => _lastUnscheduled is not { } last || time.GetElapsedTime(last) >= BetweenUnscheduled;

    private async Task<bool> TryRoundAsync(DateTimeOffset due, bool isExtra, CancellationToken cancel)
    {
        try
        {
            await RoundAsync(due, isExtra, cancel);
            return true;
        }
        catch (JobDeferredException deferred)
        {
            reports.Deferred(_owner.NameAt(due), deferred);
            return false;
        }
        catch (Exception failed) when (failed is ClusterException or EtcdException or IOException or UnauthorizedAccessException)
        {
            cancel.ThrowIfCancellationRequested();
            reports.Failed(_owner.NameAt(due), failed.Message);
            return false;
        }
    }

    private async Task RoundAsync(DateTimeOffset due, bool isExtra, CancellationToken cancel)
    {
        try
        {
            _owner = await work.OwnerAsync(cancel);
            await TryDeletingAsync(() => RemoveUnfinishedAsync(cancel));
            var name = isExtra || !await IsOvertakenAsync(due, cancel) ? await NameToTakeAsync(due, cancel) : null;
            if (name is not null)
                await TakeAsync(name, isExtra, cancel);
            await ProveAsync(schedule.LastDue(due), name, cancel);
            await TryDeletingAsync(() => PruneAsync(cancel));
        }
        catch (JobDeferredException)
        {
            // The disk is full. Lowering `keep` has to help.
            await TryDeletingAsync(() => PruneAsync(cancel));
            throw;
        }
        finally
        {
            // After a failure too, or a new leader would report that no backup was ever proven.
            reports.Stored(_stored = await store.ListAsync(_owner, cancel));
        }
    }

    /// <summary>
    /// All that are unproven, because a leader may have died before it had proven its own. The newest goes first. All but the one that
    /// was just taken give way when the next backup is due.
    /// </summary>
    private async Task ProveAsync(DateTimeOffset? due, string? taken, CancellationToken cancel)
    {
        var owed = _owesProofs;
        var unproven = (await store.ListAsync(_owner, cancel)).Where(b => b.Proof is null && HasKeyOf(b.Backup)).Reverse().ToList();
        _owesProofs = false;
        if (owed && unproven.Count == 0)
            await work.AllProvenAsync(cancel);
        foreach (var backup in unproven.Select(stored => stored.Backup))
        {
            if (backup.Name != taken && schedule.LastDue(time.GetUtcNow()) != due)
                return;
            try
            {
                reports.Proven(backup, await work.ProveAsync(backup, cancel));
            }
            catch (JobDeferredException deferred)
            {
                reports.Deferred(backup.Name, deferred);
                _owesProofs = true;
                return;
            }
            catch (ClusterException other) when (other.Code == BackupKey.WrongKey)
            {
                reports.Warn("BackupNotProven", $"{backup.Name}: {other.Message}");
            }
        }
    }

    /// <summary>Whoever pauses may be about to need an old backup. But a pause that is forgotten must not fill the disk.</summary>
    private async Task PruneAsync(CancellationToken cancel)
    {
        var kept = await work.MayBePausedAsync(cancel) ? int.CreateSaturating(2L * keep) : keep;
        if (await store.PruneAsync(kept, _owner, cancel) is { Count: > 0 } removed)
            reports.Pruned(removed);
    }

    /// <summary>
    /// With a clock that is ahead, the files that somebody is writing look old. So the time is taken to be no later than that of the
    /// target's newest backup file, plus the time for which that has been there.
    /// </summary>
    private async Task RemoveUnfinishedAsync(CancellationToken cancel)
    {
        if ((await store.Target.ListAsync(cancel, new(Backup.FilePrefix))).MaxBy(file => file.Written) is not { } newest)
            return;
        _newestFile.Forget(name => name != newest.Name);
        await store.RemoveUnfinishedAsync(cancel, noLaterThan: newest.Written + _newestFile.Of(newest.Name));
    }

    /// <summary>A target that refuses deletions still gets its backups.</summary>
    private async Task TryDeletingAsync(Func<Task> delete)
    {
        try
        {
            await delete();
        }
        catch (ClusterException refused)
        {
            reports.Warn("BackupPruneFailed", refused.Message);
        }
    }

    /// <summary>After a change to a rarer schedule, a backup with the name of that time would count as the oldest, and be pruned.</summary>
    private async Task<bool> IsOvertakenAsync(DateTimeOffset due, CancellationToken cancel) =>
        (await store.ListAsync(_owner, cancel)).Any(stored =>
            stored is { Backup.Extra: false, Proof: null or { Proven: true } }
            && HasKeyOf(stored.Backup)
            && string.CompareOrdinal(stored.Name, _owner.NameAt(due)) > 0
            // One from a clock that was ahead must not end all backups.
            && string.CompareOrdinal(stored.Name, _owner.NameAt(time.GetUtcNow())) <= 0
        );

    /// <summary>
    /// Null if the backup is there. An earlier cluster may have used its name, or a backup that has lost its manifest: it then takes the
    /// next free second.
    /// </summary>
    private async Task<string?> NameToTakeAsync(DateTimeOffset due, CancellationToken cancel)
    {
        var (backups, orphans, _) = await store.InventoryAsync(cancel);
        var used = backups
            .Select(stored => stored.Name)
            .Concat(orphans.Where(orphan => orphan.WasComplete).Select(orphan => orphan.Name))
            .ToHashSet();
        for (; used.Contains(_owner.NameAt(due)); due = due.AddSeconds(1))
        {
            if (backups.Any(stored => stored.Name == _owner.NameAt(due) && _owner.Owns(stored.Backup)))
                return null;
        }
        return _owner.NameAt(due);
    }

    private async Task TakeAsync(string name, bool isExtra, CancellationToken cancel)
    {
        var start = time.GetTimestamp();
        var backup = await work.TakeAsync(name, _owner, isExtra, cancel);
        reports.Taken(backup, time.GetElapsedTime(start));
    }

    private bool HasKeyOf(Backup backup) => backup.Key is null || store.RequireKey().Opens(backup.Key);

    private static TimeSpan Least(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
