using Ballast.Admin.EtcdQuorum;

namespace Ballast.Admin.Jobs;

/// <summary>Heavy work that Ballast begins by itself, and all that it expects to use.</summary>
/// <param name="Kind">Its name in reports: <c>BackupProof</c>.</param>
/// <param name="Limit">For how long it may keep the other hosts waiting.</param>
public sealed record Job(string Kind, TimeSpan Limit)
{
    public const string Snapshot = "BackupSnapshot";
    public const string Proof = "BackupProof";
    public const string VolumePrune = "VolumeBackupPrune";

    /// <summary>
    /// It matters most in an unhealthy cluster. Only a full disk puts it off, and it goes on without a turn if it gets none.
    /// </summary>
    public bool IsEssential { get; init; }

    /// <summary>In bytes, with the processes that it starts.</summary>
    public long Memory { get; init; }

    /// <summary>The bytes that it writes, and where. The folder need not exist yet.</summary>
    public IReadOnlyList<(string Folder, long Bytes)> Disk { get; init; } = [];

    /// <summary>The folders whose disks it must not fill. It may fill others, and then just fails.</summary>
    public IReadOnlyList<string> Guarded { get; init; } = [];

    /// <summary>Asks for the state of etcd; null on a host without a member.</summary>
    public Func<CancellationToken, Task<QuorumSize>>? Quorum { get; init; }
}

/// <summary>A job is not begun, or was stopped, for a reason that says nothing about its work. It is to be tried again.</summary>
/// <param name="remedy">What an operator can do about it.</param>
public sealed class JobDeferredException(string reason, string remedy) : Exception(reason)
{
    public string Remedy { get; } = remedy;

    /// <summary>It happens in a healthy cluster, so it is reported only if it lasts.</summary>
    public bool IsRoutine { get; init; }
}
