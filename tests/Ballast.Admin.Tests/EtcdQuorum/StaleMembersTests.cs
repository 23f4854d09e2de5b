using Ballast.Admin.EtcdQuorum;
using Ballast.Etcd;
using Ballast.Testing.Etcd;

namespace Ballast.Admin.Tests.EtcdQuorum;

public sealed class StaleMembersTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_is_removed_only_if_it_is_dead_and_the_others_have_a_quorum()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var all = cluster.CreateClient();
        var leader = await cluster.LeaderAsync(Cancel);
        var (own, other) = (cluster.Members.First(m => m != leader), cluster.Members.Last(m => m != leader));
        using var etcd = all.For([leader.ClientUrl, other.ClientUrl]);
        var id = await IdAsync(etcd, own);

        var alive = await Assert.ThrowsAsync<ClusterException>(() => Stale(etcd, 1).RemoveEmptiedAsync(id, Cancel));
        Assert.StartsWith($"the etcd member {own.Name} ({id}) is alive", alive.Message, StringComparison.Ordinal);

        // A client that knows only the leader takes the third member for dead as well.
        await own.KillAsync();
        using var partial = all.For([leader.ClientUrl]);
        var costly = await Assert.ThrowsAsync<ClusterException>(() => Stale(partial, 15).RemoveEmptiedAsync(id, Cancel));
        Assert.StartsWith("1 of 3 members are healthy and 2 are needed", costly.Message, StringComparison.Ordinal);
        Assert.Equal(3, (await etcd.Members.ListCurrentAsync(Cancel)).Count);

        await Stale(etcd, 15).RemoveEmptiedAsync(id, Cancel);
        Assert.Equal(new[] { leader.Name, other.Name }.Order(), (await etcd.Members.ListCurrentAsync(Cancel)).Select(m => m.Name).Order());
    }

    [Fact]
    public async Task A_member_that_only_the_leader_hears_is_alive()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        // Nobody answers at its client URL, as if another machine had taken its address.
        var learner = await cluster.AddLearnerAsync(Cancel, advertised: new("http://127.0.0.1:1"));
        var id = await IdAsync(etcd, learner);
        var alive = await Assert.ThrowsAsync<ClusterException>(() => Stale(etcd, 1).RemoveEmptiedAsync(id, Cancel));
        Assert.Contains("is alive", alive.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_learner_that_never_started_is_removed_and_one_that_runs_is_named_with_the_command()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var etcd = cluster.CreateClient();
        await etcd.Members.AddAsLearnerAsync("http://127.0.0.1:1", Cancel);
        await Stale(etcd, 1).RemoveAbandonedLearnersAsync(Cancel);
        Assert.Single(await etcd.Members.ListCurrentAsync(Cancel));

        var id = await IdAsync(etcd, await cluster.AddLearnerAsync(Cancel));
        var refused = await Assert.ThrowsAsync<ClusterException>(() => Stale(etcd, 1).RemoveAbandonedLearnersAsync(Cancel));
        Assert.Contains($"({id}) runs, but its join was not finished", refused.Message, StringComparison.Ordinal);
        Assert.EndsWith($"ballast etcd member remove {id}", refused.Hint, StringComparison.Ordinal);
        Assert.Equal(2, (await etcd.Members.ListCurrentAsync(Cancel)).Count);
    }

    private static StaleMembers Stale(EtcdClient etcd, int seconds) =>
        new(etcd, new NoSteps(), TimeProvider.System) { Watched = TimeSpan.FromSeconds(seconds) };

    private static async Task<string> IdAsync(EtcdClient etcd, EtcdTestMember member) =>
        EtcdMembership.Text(
            (await etcd.Members.ListCurrentAsync(Cancel)).Single(m => m.PeerUrls.Contains(member.PeerUrl.OriginalString)).Id
        );
}
