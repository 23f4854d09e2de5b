using Ballast.Admin.Hosts;
using Ballast.Admin.Jobs;

namespace Ballast.Backups.Schedules;

/// <summary>What a snapshot and its proof use. The figures are from docs/production/sizing.md.</summary>
/// <param name="FileBytes">The size of etcd's database, and so of a snapshot.</param>
/// <param name="InUseBytes">The same without its free pages.</param>
/// <param name="Target">The backups' folder; null for a bucket.</param>
internal sealed record BackupJobs(long FileBytes, long InUseBytes, HostPaths Host, string? Target)
{
    /// <summary>A scratch etcd and API server without any data.</summary>
    private const long EmptyServers = 160L << 20;

    /// <summary>etcd maps the data, and the API server holds it in its caches, with the garbage of loading it.</summary>
    private const long CopiesInMemory = 4;

    /// <summary>etcd's log, of which a new member reserves two files.</summary>
    private const long ScratchLog = 128L << 20;

    /// <summary>The plain file, its encrypted copy, and the one in the target.</summary>
    public Job Snapshot =>
        new(Job.Snapshot, Limit)
        {
            IsEssential = true,
            Disk = [(Host.BackupScratch, FileBytes + InUseBytes), .. Target is null ? [] : new[] { (Target, FileBytes) }],
            Guarded = Guarded,
        };

    /// <summary>The fetched file, and the restored data; or, for the change log, the backup before and the result of the replay.</summary>
    public Job Proof =>
        new(Job.Proof, Limit)
        {
            Memory = EmptyServers + CopiesInMemory * InUseBytes,
            Disk = [(Host.BackupScratch, 3 * FileBytes + ScratchLog)],
            Guarded = Guarded,
        };

    private string[] Guarded => [Host.BackupScratch, Host.EtcdData];

    /// <summary>Ten minutes, and ten more for each GiB.</summary>
    private TimeSpan Limit => TimeSpan.FromMinutes(10 + 10.0 * FileBytes / (1 << 30));
}
