using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Testing.Etcd;

namespace Ballast.Admin.Tests.Rollouts;

public sealed class HostRolloutTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_undo_does_not_restart_an_etcd_member_that_the_quorum_depends_on()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync(Cancel);
        var lost = cluster.Members.First(m => m != leader);
        await lost.KillAsync();
        using var folder = new TemporaryFolder();
        var host = new Host(leader.Name, IPAddress.Loopback, new HostPaths(folder.Path));
        Directory.CreateDirectory(host.Paths.Manifests);
        await File.WriteAllTextAsync(host.Paths.Manifest("etcd"), "old", Cancel);
        var journal = new ChangeJournal(host.Paths);
        journal.Write(host.Paths.Manifest("etcd"), "new", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var rollout = new HostRollout(host, new("", "", [], () => cluster.CreateClient(), ""), TimeProvider.System) { Journal = journal };

        var refused = await Assert.ThrowsAsync<ClusterException>(() => rollout.PutBackAsync(Cancel));

        Assert.Equal($"etcd keeps its new manifest, because without {lost.Name} a restart would cost the quorum", refused.Message);
        Assert.Equal("new", await File.ReadAllTextAsync(host.Paths.Manifest("etcd"), Cancel));
    }
}
