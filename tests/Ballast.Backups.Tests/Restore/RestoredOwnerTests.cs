using System.Text;
using Ballast.Backups.Restore;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests.Restore;

/// <summary>Whose backups a cluster takes for its own after a restore.</summary>
public sealed class RestoredOwnerTests : IDisposable
{
    private const string Prefix = "/registry";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task New_machines_are_a_new_cluster_and_a_restore_in_place_keeps_the_cluster()
    {
        var production = Path.Combine(_folder.Path, "production.db");
        await using (var cluster = await EtcdCluster.StartAsync())
        {
            using var etcd = cluster.CreateClient();
            var system = Encoding.UTF8.GetBytes("""{"metadata": {"uid": "production"}}""");
            await etcd.KeyValues.CreateAsync($"{Prefix}/namespaces/kube-system", system, 0, Cancel);
            await new SnapshotSave(etcd, TimeProvider.System).RunAsync(production, Cancel);
        }

        var (copy, owner) = await RestoreAsync(production, onto: "new-machines");

        Assert.Equal(("new-machines", true), owner);
        Assert.Equal(("new-machines", true), (await RestoreAsync(copy, onto: null)).Owner);
        Assert.Equal(("production", false), (await RestoreAsync(copy, onto: "production")).Owner);
        Assert.Equal(("production", false), (await RestoreAsync(production, onto: "production")).Owner);
    }

    /// <summary>Onto no cluster, if nothing of the present data can be read.</summary>
    private async Task<(string Snapshot, (string?, bool) Owner)> RestoreAsync(string snapshot, string? onto)
    {
        var (folder, time) = (Directory.CreateDirectory(Path.Combine(_folder.Path, $"{Guid.NewGuid():N}")).FullName, TimeProvider.System);
        var present = onto is null ? null : new StoreIdentity(Prefix, 1, onto, new HashSet<string>()) { Owner = new(onto, default) };
        await using var source = await RestoreSource.FromSnapshotAsync(
            snapshot,
            Prefix,
            _ => Task.FromResult(present),
            "",
            folder,
            time,
            Cancel
        );
        var fencing = new StoredFencing(new(encryptionConfig: null, folder, time), new NoSteps());
        var raised = await source.RaiseAsync(source.Revision + RevisionRaise.Margin, fencing, Cancel);
        await using var restored = await ScratchEtcd.FromSnapshotAsync(raised, folder, time, Cancel);
        var owner = await BackupOwner.ReadAsync(restored.Client.KeyValues, Prefix, Cancel);
        return (raised, (owner.Uid, owner.IsCopy));
    }
}
