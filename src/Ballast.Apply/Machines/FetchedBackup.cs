using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.HostSets;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Backups;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.Recoveries;
using Ballast.Backups.Restore;
using Ballast.Backups.Targets;
using Ballast.Backups.Volumes;
using Ballast.Client.Volumes;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Machines;

/// <summary>A recovered cluster in a private folder on this machine, and what a restore onto the file's machines needs of it.</summary>
internal sealed class FetchedBackup : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-restore-");

    public RestoreFacts Facts { get; private set; } = new("", []);

    public string Snapshot { get; private set; } = "";

    /// <summary>The CAs and keys, with their paths on a host. They are only in memory.</summary>
    public IReadOnlyList<HostFile> Pki { get; private set; } = [];

    /// <summary>Null if they cannot be read.</summary>
    public IReadOnlyList<(string Node, IPEndPoint Kubelet)>? Nodes { get; private set; }

    /// <summary>The backups of volumes, by their names. Null if the file does not ask for any.</summary>
    public IReadOnlyDictionary<string, VolumeSource>? Volumes { get; private set; }

    private ClusterConfiguration? Configuration { get; set; }

    /// <exception cref="ClusterException">There is no such backup, it is damaged, or the key is not its key.</exception>
    public static async Task<FetchedBackup> FetchAsync(RestoreOptions from, ClusterFile file, TimeProvider time, CancellationToken cancel)
    {
        if (file.Cluster.ExternalEtcd is not null && !file.EtcdMembers.Any())
            throw new ClusterException(
                "etcd is external, and the file has no host of the role etcd, so --restore-from does not change it",
                2
            )
            {
                Hint = ExternalEtcdHost.OwnersPart,
            };
        if (File.Exists(from.Target))
            throw new ClusterException($"--restore-from takes a folder or bucket of backups, and {from.Target} is a file", 2)
            {
                Hint = "name the folder that has snapshot-*.json and the .pki file: a snapshot alone lacks the cluster's CAs",
            };
        var keyFile = from.KeyFile
            ?? file.Backups.KeyFile
            ?? throw new ClusterException("--restore-from needs the backup's key: --backup-key FILE", 2);
        BackupKey.Read(keyFile);
        var isBucket = from.Target.Contains("://", StringComparison.Ordinal);
        using var target = BackupTarget.Open(isBucket ? from.Target : Path.GetFullPath(from.Target), file.Backups.S3CredentialsFile);
        var store = new BackupStore(target, time) { KeyFile = keyFile };
        var fetched = new FetchedBackup();
        try
        {
            var recovered = await new Recovery(store, fetched._folder.FullName).RunAsync(from.State, cancel);
            fetched.Read(recovered, file, cancel);
            fetched.Facts = fetched.Facts with { IsTest = from.IsTest };
            if (await ReplacedTrust.WarningAsync(store, recovered.Pki!, cancel) is { } replaced)
                fetched.Warn(replaced);
            await fetched.AddRevocationsAsync(store, recovered.Point, cancel);
            await fetched.FindVolumesAsync(target, from.State, recovered.Point, file.Backups, cancel);
            return fetched;
        }
        catch
        {
            fetched.Dispose();
            throw;
        }
    }

    /// <summary>Where the file says nothing, a restored cluster stays what it was, and does not get the defaults of a new one.</summary>
    public ClusterFile Complete(ClusterFile file) =>
        Configuration is not { } old
            ? file
            : file with
            {
                Cluster = file.Cluster with
                {
                    KubernetesVersion = file.Cluster.KubernetesVersion ?? old.ServedVersion,
                    LoadBalancerServices = file.Cluster.LoadBalancerServices
                        ?? (old.LoadBalancerServices is { Enabled: true } ? null : new(Enabled: false, [])),
                },
            };

    /// <summary>
    /// No stored object depends on etcd's CA, so etcd gets a new one if the backup lacks its key. New hosts of etcd always do: a copy then
    /// cannot reach the original's members, which its restored configuration names.
    /// </summary>
    internal static IReadOnlyList<HostFile> Usable(IReadOnlyList<HostFile> pki, bool hasEtcdHosts)
    {
        var paths = new Admin.Hosts.HostPaths("/");
        string[] ofEtcd = [paths.Pki("etcd") + "/", paths.Pki("apiserver-etcd-client.")];
        return hasEtcdHosts || pki.All(file => file.Path != paths.Pki("etcd/ca.key"))
            ? [.. pki.Where(file => !ofEtcd.Any(prefix => file.Path.StartsWith(prefix, StringComparison.Ordinal)))]
            : pki;
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task AddRevocationsAsync(BackupStore store, PointInTime point, CancellationToken cancel)
    {
        if (await LatestRevocations.AfterAsync(point, store, Snapshot + ".newest", Warn, cancel) is not [_, ..] later)
            return;
        var (path, text) = new RevocationFolder(new Admin.Hosts.HostPaths("/").Pki("ca.crt"), Warn).FileFor(later);
        Pki = [.. Pki, new(path, text, AtomicFile.Public)];
    }

    private async Task FindVolumesAsync(
        IBackupTarget target,
        RecoveryRequest asked,
        PointInTime point,
        BackupPlan plan,
        CancellationToken cancel
    )
    {
        // Without the change log, the newest backup of a volume is a little later than the newest snapshot.
        var isLatest = asked.Backup is null && (asked.To ?? RecoveryTarget.Latest) == RecoveryTarget.Latest;
        var all = await new VolumeBackupStore(target, Warn).ListAsync(cancel);
        List<VolumeBackup> chosen =
        [
            .. all.Where(backup => backup.Cluster == point.Backup.Cluster && (isLatest || backup.Time <= point.Time))
                .GroupBy(backup => backup.Volume)
                .Select(VolumeBackup.BestOf)
                .OfType<VolumeBackup>(),
        ];
        if (plan is not { Enabled: true, Volumes: true })
        {
            if (chosen.Count > 0)
                Warn("the backups have the data of volumes, which comes back only if the file has backups.volumes: true");
            return;
        }
        var where = target.Description;
        Volumes = chosen.ToDictionary(backup => backup.Volume, backup => new VolumeSource(where, backup.Name));
        if (chosen.Count == 0)
            return;
        Warn($"each claim's data comes back as it was at its own last backup, the latest of which began at {chosen.Max(b => b.Time):u}");
        if (Path.IsPathRooted(where) && where != plan.Target)
            Warn($"the control planes read the volumes' data themselves, so it must be in backups.target, or in {where} on each of them");
        if (plan.KeyFile is { } key && !chosen.TrueForAll(backup => backup.IsOpenedBy(BackupKey.Read(key))))
            Facts = Facts with
            {
                Problems = [.. Facts.Problems, "backups.keyFile lacks the key of the volumes' backups: add it as a further line"],
            };
    }

    private void Read(RecoveredCluster recovered, ClusterFile file, CancellationToken cancel)
    {
        var point = recovered.Point;
        var pki = recovered.Pki!;
        Snapshot = recovered.Snapshot;
        Pki = Usable(pki.Files, hasEtcdHosts: file.Cluster.ExternalEtcd is not null);
        Nodes = SnapshotNodes.Read(Snapshot, cancel);
        Facts = new($"{point}", Authorities.In(pki.Authorities, "the backup's ca.crt"))
        {
            Warnings = [.. recovered.Warnings, $"the cluster comes back as it was at {point.Time:u}: whatever was written later is lost"],
        };
        try
        {
            Configuration = SnapshotConfiguration.Read(Snapshot, cancel);
        }
        catch (ClusterException unreadable)
        {
            Warn(RestoredSettings.Unreadable(unreadable));
        }
        if (Configuration is not null)
            Facts = Facts with { Problems = [.. RestoredSettings.Conflicts(Configuration, file.Cluster)] };
    }

    private void Warn(string warning) => Facts = Facts with { Warnings = [.. Facts.Warnings, warning] };
}
