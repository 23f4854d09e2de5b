using Ballast.Admin.EtcdQuorum;
using Ballast.Testing.Etcd;

namespace Ballast.Admin.Tests.EtcdQuorum;

/// <summary>A member that is cut off from its peers still answers clients, and lists the members that it last knew.</summary>
public sealed class StaleMemberListTests
{
    private const string PeerUrl = "http://127.0.0.1:9";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_that_has_missed_changes_decides_none()
    {
        await using var network = new PeerNetwork();
        await using var cluster = await EtcdCluster.StartAsync(3, peers: network);
        var leader = await cluster.LeaderAsync(Cancel);
        var stale = cluster.Members.First(m => m != leader);
        foreach (var peer in cluster.Members.Where(m => m != stale))
        {
            network.Silence(peer, stale);
            network.Silence(stale, peer);
        }
        await CommandAsync(membership => membership.RemoveAsync(stale.Name, Cancel));
        using var current = cluster.CreateClient();
        var learner = await new EtcdMembership(current, TimeProvider.System).AddAsync(PeerUrl, Cancel);

        // Each client begins with a member of its own choice.
        for (var i = 0; i < 12; i++)
        {
            await Assert.ThrowsAsync<ClusterException>(() => CommandAsync(m => m.PromoteAsync(learner.Id, TimeSpan.Zero, Cancel)));
            await CommandAsync(async membership => Assert.Contains(await membership.AfterElectionAsync(Cancel), m => m.Learner));
        }
        await CommandAsync(membership => membership.RemoveAsync(PeerUrl, Cancel));
        await CommandAsync(async membership => Assert.Equal(2, (await membership.AfterElectionAsync(Cancel)).Count));

        async Task CommandAsync(Func<EtcdMembership, Task> command)
        {
            using var etcd = cluster.CreateClient();
            await command(new(etcd, TimeProvider.System));
        }
    }

    /// <summary>A join that is run again may be what brings the quorum back.</summary>
    [Fact]
    public async Task Without_a_quorum_a_member_that_is_there_is_still_found()
    {
        await using var cluster = await EtcdCluster.StartAsync(2);
        using var etcd = cluster.CreateClient();
        var stopped = cluster.Members[1];
        await stopped.KillAsync();
        var found = await new EtcdMembership(etcd, TimeProvider.System).AddAsync(stopped.PeerUrl.OriginalString, Cancel);
        Assert.Equal([stopped.PeerUrl.OriginalString], found.PeerUrls);
    }
}
