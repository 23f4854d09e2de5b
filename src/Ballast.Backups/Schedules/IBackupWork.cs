using Ballast.Admin;
using Ballast.Admin.Jobs;

namespace Ballast.Backups.Schedules;

/// <summary>The two long steps of a scheduled backup. When cancelled, each stops immediately and leaves no visible result.</summary>
/// <exception cref="ClusterException">It could not be done now; it may be retried.</exception>
/// <exception cref="JobDeferredException">The <see cref="JobGate"/> puts it off.</exception>
internal interface IBackupWork
{
    Task<BackupOwner> OwnerAsync(CancellationToken cancel);

    Task<Backup> TakeAsync(string name, BackupOwner owner, bool isExtra, CancellationToken cancel);

    /// <summary>Restores it and records the verdict.</summary>
    Task<Verdict> ProveAsync(Backup backup, CancellationToken cancel);

    /// <summary>Says that no proof is put off any more, as when somebody else has proven the backups.</summary>
    Task AllProvenAsync(CancellationToken cancel);

    Task<bool> MayBePausedAsync(CancellationToken cancel);
}

/// <summary>Receives backup results. Never fails and never blocks.</summary>
internal interface IBackupReports
{
    void Taken(Backup backup, TimeSpan took);

    void Proven(Backup backup, Verdict verdict);

    void Pruned(IReadOnlyList<StoredBackup> removed);

    void Failed(string name, string reason);

    /// <summary>Called at every attempt.</summary>
    void Deferred(string name, JobDeferredException why);

    void Warn(string reason, string message);

    /// <summary>Says why a backup is taken although none is due.</summary>
    void Unscheduled(string reason);

    /// <summary>Reports the stored backups after each round.</summary>
    void Stored(IReadOnlyList<StoredBackup> backups);
}
