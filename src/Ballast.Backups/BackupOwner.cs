using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Etcd;

namespace Ballast.Backups;

/// <summary>
/// A cluster, as far as it tells its own backups from those that an earlier cluster has left in the same target. It is known by its
/// namespace kube-system, which a restore brings back and a new cluster makes anew.
/// </summary>
/// <param name="Uid">Null where it cannot be read; every backup then counts as the cluster's.</param>
public sealed record BackupOwner(string? Uid, DateTimeOffset Created)
{
    public static BackupOwner Unknown { get; } = new(null, default);

    /// <summary>Earlier builds named no cluster in a backup. None is older than its cluster.</summary>
    public bool Owns(Backup backup) => Uid is null || (backup.Cluster is null ? backup.Time >= Created : backup.Cluster == Uid);

    /// <summary>Needs no API and no quorum. <see cref="Unknown"/> if no member answers in time, or this is no control plane.</summary>
    public static async Task<BackupOwner> OfAsync(HostPaths controlPlane, TimeSpan within, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            var machine = new MachineEtcd(HostIdentity.Read(controlPlane), time);
            using var etcd = ClusterEtcd.Connect(machine.Named, machine.Tls, time);
            return await ReadAsync(etcd.KeyValues, ClusterEtcd.PrefixOf(controlPlane), either.Token);
        }
        catch (Exception silent)
            when (silent is EtcdException or ClusterException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return Unknown;
        }
    }

    /// <param name="prefix">Where the API servers keep their objects.</param>
    internal static async Task<BackupOwner> ReadAsync(IKeyValues keys, string prefix, CancellationToken cancel) =>
        await keys.GetAsync($"{prefix.TrimEnd('/')}/namespaces/kube-system", cancel, serializable: true) is { } stored
        && StoredValue.Parse(stored.Value)?["metadata"] is { } metadata
            ? new((string?)metadata["uid"], (DateTimeOffset?)metadata["creationTimestamp"] ?? default)
            : Unknown;
}
