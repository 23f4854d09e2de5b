using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.HostSets;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Backups;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.Restore;
using Ballast.Backups.Targets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Machines;

/// <summary>A backup in a private folder on this machine, checked against its hashes and opened with its key.</summary>
internal sealed class FetchedBackup : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-restore-");

    public RestoreFacts Facts { get; private set; } = new("", []);

    public string Snapshot => Path.Combine(_folder.FullName, "snapshot.db");

    /// <summary>The CAs and keys, with their paths on a host. They are only in memory.</summary>
    public IReadOnlyList<HostFile> Pki { get; private set; } = [];

    /// <summary>Null if they cannot be read.</summary>
    public IReadOnlyList<(string Node, IPEndPoint Kubelet)>? Nodes { get; private set; }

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
        var key = BackupKey.Read(keyFile);
        var isBucket = from.Target.Contains("://", StringComparison.Ordinal);
        using var target = BackupTarget.Open(isBucket ? from.Target : Path.GetFullPath(from.Target), file.Backups.S3CredentialsFile);
        var store = new BackupStore(target, time) { KeyFile = keyFile };
        var point = await PointInTime.FindAsync(store, from.Backup, from.To, BackupOwner.Unknown, cancel);
        var fetched = new FetchedBackup();
        try
        {
            await fetched.OpenAsync(store, point, key, cancel);
            string?[] warnings =
            [
                await ReplacedTrust.WarningAsync(store, point.Backup, cancel),
                from is { Backup: null, To: null } ? await PassedOverAsync(store, point, cancel) : null,
            ];
            fetched.Facts = fetched.Facts with { IsTest = from.IsTest, Warnings = [.. warnings.OfType<string>()] };
            fetched.Pki = Usable(fetched.Pki, hasEtcdHosts: file.Cluster.ExternalEtcd is not null);
            await fetched.AddRevocationsAsync(store, point, cancel);
            return fetched;
        }
        catch
        {
            fetched.Dispose();
            throw;
        }
    }

    /// <summary>Proofs can be put off for days, and the newest proven backup is then far from the newest.</summary>
    private static async Task<string?> PassedOverAsync(BackupStore store, PointInTime point, CancellationToken cancel) =>
        (await store.ListAsync(cancel)).LastOrDefault(stored => stored.Proof is null) is { Backup: var newer }
        && newer.Revision > point.Revision
            ? $"{newer.Name} is newer than {point}, but was never proven; to restore that one: --backup {newer.Name}"
            : null;

    /// <summary>Where the file is silent, a restored cluster stays what it was, and does not get the defaults of a new one.</summary>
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

        void Warn(string warning) => Facts = Facts with { Warnings = [.. Facts.Warnings, warning] };
    }

    private async Task OpenAsync(BackupStore store, PointInTime point, BackupKey key, CancellationToken cancel)
    {
        var backup = point.Backup;
        var (archive, root) = (Path.Combine(_folder.FullName, backup.Name + ".pki"), Path.Combine(_folder.FullName, "root"));
        if (await store.FetchAsync(backup.Pki, archive, cancel) is { } damaged)
            throw new ClusterException(damaged);
        Pki =
        [
            .. PkiArchive
                .Unpack(archive, key, root)
                .Select(f => new HostFile(f[root.Length..], File.ReadAllText(f), File.GetUnixFileMode(f))),
        ];
        Facts = new(point.ToString(), Authorities.In(new Admin.Hosts.HostPaths(root).Pki("ca.crt")));
        Directory.Delete(root, recursive: true);
        await point.SaveAsync(Snapshot, cancel);
        Configuration = SnapshotConfiguration.Read(Snapshot, cancel);
        Nodes = SnapshotNodes.Read(Snapshot, cancel);
    }
}
