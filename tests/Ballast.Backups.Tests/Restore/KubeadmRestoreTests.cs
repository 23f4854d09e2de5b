using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Backups.Restore;
using Ballast.ComponentBase.Linux;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests.Restore;

/// <summary>A control plane of kubeadm whose operator has moved the API server's manifest away.</summary>
public sealed class KubeadmRestoreTests : IAsyncLifetime
{
    private const string Own = "cp1=https://127.0.0.1:2380";
    private const string Key = "/registry/configmaps/default/kept";

    private const string EtcdManifest = """
        apiVersion: v1
        kind: Pod
        metadata: {name: etcd}
        spec: {containers: [{name: etcd, image: etcd, command: [etcd, --name=cp1, "--initial-advertise-peer-urls=https://127.0.0.1:2380"]}]}
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly NoSteps _steps = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static TimeProvider Time => TimeProvider.System;

    private HostPaths Paths => new($"{_folder.Path}/host");

    private KubeadmHostSet Host => new(new(Paths), Time);

    private string Snapshot => $"{_folder.Path}/snapshot.db";

    public async ValueTask InitializeAsync()
    {
        AtomicFile.Write(Paths.KubeletFlags, "", AtomicFile.Public);
        AtomicFile.Write(Paths.Manifest("etcd"), EtcdManifest, AtomicFile.Secret);
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        await etcd.KeyValues.CreateAsync(Key, "{}"u8.ToArray(), 0, Cancel);
        await new SnapshotSave(etcd, Time).RunAsync(Snapshot, Cancel);
    }

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Each_member_gets_the_data_at_a_revision_that_no_client_has_seen()
    {
        await RestoreAsync($"{Own},cp2=https://127.0.0.2:2380");

        var members = Directory.GetDirectories(Assert.Single(RestoredFolders()));
        Assert.Equal(["cp1", "cp2"], members.Select(Path.GetFileName).Order());
        foreach (var member in members)
        {
            await using var etcd = await ScratchEtcd.FromDataAsync(member, _folder.Path, Time, Cancel);
            Assert.NotNull(await etcd.Client.KeyValues.GetAsync(Key, Cancel));
            Assert.True(await etcd.Client.KeyValues.CurrentRevisionAsync(Cancel) >= RevisionRaise.Margin);
        }
    }

    [Theory]
    [InlineData("cp1", "is not like cp1=https://")]
    [InlineData($"{Own},../cp2=https://127.0.0.2:2380", "is not a member like")]
    [InlineData($"{Own},cp2=https://127.0.0.2:2380;reboot", "is not a member like")]
    [InlineData($"{Own},cp1=https://127.0.0.2:2380", "each member must be named once")]
    [InlineData("cp2=https://127.0.0.2:2380", "this host's member, https://127.0.0.1:2380, is not among")]
    [InlineData(null, "is not among")] // The snapshot's member had another port.
    public async Task A_list_of_members_that_cannot_work_is_refused_and_nothing_is_left(string? members, string sentence)
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => RestoreAsync(members));

        Assert.Contains(sentence, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(RestoredFolders());
        Assert.Empty(Directory.GetFiles(Paths.Root, "*.db", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task For_an_external_etcd_each_raise_begins_after_the_last_and_overwrites_nothing()
    {
        var stacked = await Assert.ThrowsAsync<ClusterException>(() => RaiseAsync("first.db"));
        Assert.Contains("raises the revision itself", stacked.Message, StringComparison.Ordinal);
        File.Delete(Paths.Manifest("etcd"));

        var first = await RaiseAsync("first.db");
        var second = await RaiseAsync("second.db");
        var again = await Assert.ThrowsAsync<ClusterException>(() => RaiseAsync("first.db"));

        Assert.Equal(first + RevisionRaise.Margin, second);
        Assert.Contains("never overwritten", again.Message, StringComparison.Ordinal);
        await using var etcd = await ScratchEtcd.FromSnapshotAsync($"{_folder.Path}/first.db", _folder.Path, Time, Cancel);
        Assert.InRange(await etcd.Client.KeyValues.CurrentRevisionAsync(Cancel), first, second - 1);
        Assert.NotNull(await etcd.Client.KeyValues.GetAsync(Key, Cancel));
    }

    private Task<KubeadmRestoreSteps> RestoreAsync(string? members) =>
        new KubeadmRestore(Host, _steps, Time) { InitialCluster = members }.RunAsync(Snapshot, Cancel);

    private Task<long> RaiseAsync(string name) =>
        new SnapshotRaise(Host, _steps, Time).RunAsync(Snapshot, $"{_folder.Path}/{name}", Cancel);

    private string[] RestoredFolders() => Directory.GetDirectories(Paths.Root, "restore-*", SearchOption.AllDirectories);
}
