using System.Text;
using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Client;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Backups;

/// <summary>
/// A cluster, as far as it tells its own backups from those of others in the same target. It is known by the UID of the namespace
/// kube-system that it was made with. If another cluster's snapshot has replaced that, a key beside the API's objects remembers it.
/// </summary>
/// <param name="Uid">Null where it cannot be read; every backup then counts as the cluster's.</param>
public sealed record BackupOwner(string? Uid, DateTimeOffset Created)
{
    private const string CopyMark = "-of-";

    public static BackupOwner Unknown { get; } = new(null, default);

    /// <summary>Its data came from another cluster, which may still run and write to the same target.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Earlier builds named no cluster in a backup. None is older than its cluster, and none is a copy's.</summary>
    public bool Owns(Backup backup) => Uid is null || (backup.Cluster is null ? !IsCopy && backup.Time >= Created : backup.Cluster == Uid);

    /// <summary>A copy has the schedule of its original, so it needs other names: the last writer of a manifest would win.</summary>
    internal string NameAt(DateTimeOffset due) => Backup.NameAt(due) + (IsCopy ? CopyMark + Uid![..8] : "");

    /// <summary>
    /// Needs no API and no quorum. <see cref="Unknown"/> if no member answers in time, kubeadm's etcd has lost its data, or this is no
    /// control plane.
    /// </summary>
    public static async Task<BackupOwner> OfAsync(HostPaths controlPlane, TimeSpan within, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(within, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            var machine = new MachineEtcd(new ControlPlaneLayout(controlPlane), time);
            using var etcd = ClusterEtcd.Connect(machine.Named, machine.Tls, time);
            if (await KubeadmStore.IsLostAsync(etcd.KeyValues, controlPlane, either.Token))
                return Unknown;
            return await ReadAsync(etcd.KeyValues, ClusterEtcd.PrefixOf(controlPlane), either.Token);
        }
        catch (Exception unavailable)
            when (unavailable is EtcdException or ClusterException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return Unknown;
        }
    }

    /// <summary>For a machine that reaches only the API.</summary>
    /// <param name="named">The start of the UID that the user has given; null if none.</param>
    /// <exception cref="ClusterException">The API cannot be asked, or cannot tell.</exception>
    public static async Task<BackupOwner> OfAsync(ApiClient api, BackupStore store, string? named, CancellationToken cancel)
    {
        var all = await store.ListAsync(cancel);
        // A restored copy has the kube-system of its original, and only etcd knows which of the two this is.
        if (named is not null || all.Any(stored => stored.Name.Contains(CopyMark, StringComparison.Ordinal)))
            return new(BackupClusters.Choose(all, named, store.Description) is [.., var newest] ? newest.Backup.Cluster : null, default);
        var system = await ApiFailures.TranslateAsync(() => api.Resources<V1Namespace>().GetAsync(null, "kube-system", cancel));
        return new(system.Uid(), system.CreationTimestamp() ?? default);
    }

    /// <param name="prefix">Where the API servers keep their objects.</param>
    internal static async Task<BackupOwner> ReadAsync(IKeyValues keys, string prefix, CancellationToken cancel) =>
        await keys.GetAsync(KeyFor(prefix), cancel, serializable: true) is { } kept
            ? new(Encoding.UTF8.GetString(kept.Value.Span), default) { IsCopy = true }
            : await OfNamespaceAsync(keys, prefix, cancel);

    /// <summary>Makes the data of a snapshot this cluster's, before it is restored. Nobody else may write to that store.</summary>
    internal async Task AdoptAsync(IKeyValues keys, string prefix, CancellationToken cancel)
    {
        if (Uid is null)
            return;
        if (await keys.GetAsync(KeyFor(prefix), cancel) is { } other)
            await keys.DeleteIfModRevisionAsync(KeyFor(prefix), other.ModRevision, cancel);
        if ((await OfNamespaceAsync(keys, prefix, cancel)).Uid != Uid)
            await keys.CreateAsync(KeyFor(prefix), Encoding.UTF8.GetBytes(Uid), 0, cancel);
    }

    /// <summary>Makes it a new cluster to its backups, unless another control plane has just done so.</summary>
    internal async Task ReplaceAsync(IKeyValues keys, string prefix, CancellationToken cancel)
    {
        var kept = await keys.GetAsync(KeyFor(prefix), cancel);
        if (kept is null || Encoding.UTF8.GetString(kept.Value.Span) == Uid)
            await keys.PutIfModRevisionAsync(
                KeyFor(prefix),
                kept?.ModRevision ?? 0,
                Encoding.UTF8.GetBytes($"{Guid.NewGuid()}"),
                0,
                cancel
            );
    }

    /// <summary>Several clusters can share an etcd.</summary>
    internal static string KeyFor(string prefix) => $"ballast/cluster/{prefix.Trim('/')}";

    private static async Task<BackupOwner> OfNamespaceAsync(IKeyValues keys, string prefix, CancellationToken cancel) =>
        await SystemNamespace.MetadataAsync(keys, prefix, cancel) is { } metadata
            ? new((string?)metadata["uid"], (DateTimeOffset?)metadata["creationTimestamp"] ?? default)
            : Unknown;
}
