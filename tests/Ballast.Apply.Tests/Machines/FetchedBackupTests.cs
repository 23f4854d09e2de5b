using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Apply.Machines;
using Ballast.Backups;
using Ballast.Backups.Targets;
using Ballast.ComponentBase.Linux;
using Ballast.Testing.Etcd;

namespace Ballast.Apply.Tests.Machines;

/// <summary>What <c>apply --restore-from</c> reads before it touches a machine.</summary>
public sealed class FetchedBackupTests : IDisposable
{
    private const string Uid = "11111111-2222-3333-4444-555555555555";
    private const string Name = "snapshot-20261125T060000Z";
    private const string WithVolumes = "backups: {target: /var/backups, keyFile: backup.key, volumes: true}";

    private static readonly DateTimeOffset Taken = DateTimeOffset.Parse("2026-11-25T06:00:00Z", CultureInfo.InvariantCulture);

    private readonly TemporaryFolder _folder = new();

    public FetchedBackupTests() => BackupKey.Create(KeyFile);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string KeyFile => $"{_folder.Path}/backup.key";

    private string Target => $"{_folder.Path}/target";

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_snapshot_without_its_folder_or_a_backup_without_its_key_is_refused()
    {
        var file = await Assert.ThrowsAsync<ClusterException>(() => FetchAsync(new(KeyFile, new(), KeyFile), ""));
        var keyless = await Assert.ThrowsAsync<ClusterException>(() => FetchAsync(new(Target, new(), KeyFile: null), ""));

        Assert.Contains("takes a folder or bucket", file.Message, StringComparison.Ordinal);
        Assert.Contains("needs the backup's key", keyless.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, 2)]
    [InlineData(Name, 1)]
    public async Task A_volume_gets_its_own_clusters_last_good_backup_and_none_after_a_chosen_moment(string? backup, int number)
    {
        await BackUpAsync();
        Record(Uid, 1, Taken.AddHours(-1), "proven");
        Record(Uid, 2, Taken.AddHours(1), "proven");
        Record(Uid, 3, Taken.AddHours(2), "failed");
        Record("99999999-another-cluster", 4, Taken.AddHours(-0.5), "proven");

        using var fetched = await FetchAsync(new(Target, new(Backup: backup), KeyFile), WithVolumes);

        Assert.Equal(new(Target, $"pvc-1_{Uid[..8]}_{number:D8}"), Assert.Single(fetched.Volumes!).Value);
        Assert.Contains("lacks the key of the volumes' backups", Assert.Single(fetched.Facts.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_asks_for_no_volumes_is_warned_and_no_copy_of_the_data_stays()
    {
        await BackUpAsync();
        Record(Uid, 1, Taken, "proven");

        var fetched = await FetchAsync(new(Target, new(), KeyFile), "");
        Assert.True(File.Exists(fetched.Snapshot));
        fetched.Dispose();

        Assert.Null(fetched.Volumes);
        Assert.Contains(fetched.Facts.Warnings, warning => warning.Contains("backups.volumes: true", StringComparison.Ordinal));
        Assert.Contains(fetched.Pki, file => file.Path == "/etc/kubernetes/pki/ca.key");
        Assert.False(File.Exists(fetched.Snapshot));
    }

    private Task<FetchedBackup> FetchAsync(RestoreOptions from, string settings)
    {
        var path = $"{_folder.Path}/cluster.yaml";
        File.WriteAllText(path, $"{settings}\nhosts: [{{name: cp1, address: 10.0.0.1, role: control-plane}}]");
        return FetchedBackup.FetchAsync(from, ClusterFile.Read(path), TimeProvider.System, Cancel);
    }

    private async Task BackUpAsync()
    {
        var host = new HostPaths($"{_folder.Path}/host");
        new ControlPlanePki(host, KeyAlgorithm.EcdsaP256, TimeProvider.System).EnsureShared();
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        await etcd.KeyValues.CreateAsync("/registry/configmaps/default/a", "{}"u8.ToArray(), 0, Cancel);
        var (snapshot, _) = await new SnapshotSave(etcd, TimeProvider.System).RunAsync($"{_folder.Path}/saved.db", Cancel);

        using var target = BackupTarget.Open(Target, null);
        var store = new BackupStore(target, TimeProvider.System) { KeyFile = KeyFile };
        await store.AddAsync(Name, snapshot, "cp1", Taken, PkiArchive.Pack(host, BackupKey.Read(KeyFile)), new(Uid, Taken), Cancel);
    }

    private void Record(string cluster, int number, DateTimeOffset time, string verdict) =>
        AtomicFile.Write(
            $"{Target}/volumes/records/pvc-1_{cluster[..8]}_{number:D8}.json",
            $$"""
            {"cluster": "{{cluster}}", "volume": "pvc-1", "number": {{number}}, "time": "{{time:O}}", "verdict": "{{verdict}}",
             "namespace": "default", "claim": "data", "storageClass": "local-path", "accessMode": "ReadWriteOnce", "size": "1Gi",
             "node": "w1", "repository": "pvc-1", "key": "another", "snapshot": "0123"}
            """,
            AtomicFile.Secret
        );
}
