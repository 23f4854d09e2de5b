using System.Net;
using Ballast.Bench.Load.SlowEtcd;
using Ballast.Testing;
using Ballast.Testing.Etcd;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Etcd.Tests;

/// <summary>When no member is prompt, nothing is given up.</summary>
public sealed class SlowEtcdTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Calls_and_a_watch_outlast_answers_that_are_later_than_every_short_timer(int members)
    {
        await using var cluster = await EtcdCluster.StartAsync(members);
        var relays = cluster.Members.Select(m => new DelayingRelay(new IPEndPoint(IPAddress.Loopback, m.ClientUrl.Port))).ToList();
        try
        {
            var options = new EtcdOptions([.. relays.Select(relay => new Uri($"http://{relay.Endpoint}"))]).ForServer();
            using var client = new EtcdClient(options, TimeProvider.System);
            var (next, lease) = (await client.KeyValues.CurrentRevisionAsync(Cancel) + 1, await client.Leases.GrantAsync(600, Cancel));
            relays.ForEach(relay => relay.Delay = TimeSpan.FromSeconds(3.5));
            await using var watch = client.Watches.WatchAsync(KeyRange.Prefix("k/"), next, false, Cancel).GetAsyncEnumerator(Cancel);

            bool[] done = await Task.WhenAll(
                    watch.MoveNextAsync().AsTask(),
                    Succeeds(client.KeyValues.CreateAsync("k/1", "v"u8.ToArray(), 0, Cancel), written => written.Succeeded),
                    Succeeds(client.KeyValues.GetAsync("none", Cancel), found => found is null),
                    Succeeds(client.KeyValues.RangeAsync(KeyRange.Prefix("none/"), new(), Cancel), found => found.Count == 0),
                    client.Leases.KeepAliveAsync(lease, Cancel)
                )
                .WaitAsync(Patience.Seconds(10), Cancel);

            Assert.Equal([true, true, true, true, true], done);
        }
        finally
        {
            relays.ForEach(relay => relay.Dispose());
        }

        static async Task<bool> Succeeds<T>(Task<T> call, Func<T, bool> isRight) => isRight(await call);
    }

    [Fact]
    public async Task A_lease_that_has_ended_is_not_kept_alive()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var client = cluster.CreateClient();
        var lease = await client.Leases.GrantAsync(600, Cancel);
        Assert.True(await client.Leases.KeepAliveAsync(lease, Cancel));

        await client.Leases.RevokeAsync(lease, Cancel);

        Assert.False(await client.Leases.KeepAliveAsync(lease, Cancel));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_member_of_an_older_term_is_not_readmitted(uint termsBehind, bool isReadmitted)
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var time = new FakeTimeProvider();
        using var pool = new EndpointPool(cluster.Options, time);
        var member = pool.Endpoints[0];
        pool.Term = (await member.StatusAsync(timeout: null, Cancel)).RaftTerm + termsBehind;
        pool.ReportFailure(member);

        // Each probe's answer sets the member's term. The second follows the verdict on the first.
        for (var probe = 0; probe < 2 && member.Failed; probe++)
        {
            member.Term = 0;
            await Eventually.TrueAsync(() =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return member.Term > 0 || !member.Failed;
            });
        }

        Assert.Equal(isReadmitted, !member.Failed);
    }

    [Fact]
    public async Task A_member_that_knows_the_leader_is_not_readmitted_before_it_has_caught_up()
    {
        await using var peers = new PeerNetwork();
        await using var cluster = await EtcdCluster.StartAsync(3, peers: peers);
        var leader = await cluster.LeaderAsync(Cancel);
        var mute = cluster.Members.First(m => m != leader);
        var time = new FakeTimeProvider();
        using var pool = new EndpointPool(new([mute.ClientUrl]), time);
        var member = pool.Endpoints[0];
        peers.Silence(mute, leader); // It hears the leader, but cannot ask how far that has got.

        pool.ReportFailure(member);
        time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(() => member.Term > 0 || Tick(), "its status");
        await member.StatusAsync(timeout: null, Cancel);
        Assert.True(member.Failed);

        peers.Mend();
        await Eventually.TrueAsync(() => !member.Failed || Tick(), "its readmission");

        bool Tick()
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return false;
        }
    }

    [Fact]
    public void After_an_election_has_failed_calls_on_all_members_the_dead_leader_is_not_chosen_for_being_idle()
    {
        using var pool = new EndpointPool(new([new("http://127.0.0.1:1"), new("http://127.0.0.1:2")]), new FakeTimeProvider());
        var (dead, survivor) = (pool.Endpoints[0], pool.Endpoints[1]);
        (dead.Term, survivor.Term, pool.Term) = (2, 3, 3);
        pool.ReportFailure(dead);
        pool.ReportFailure(survivor);
        survivor.Enter();

        Assert.Same(survivor, pool.Pick(new HashSet<Endpoint>()));
    }

    /// <param name="answers">What each of three members says, in turn, once a second.</param>
    [Theory]
    [InlineData("no leader|refused|refused", 5)]
    [InlineData("no leader|no leader|refused", 20)]
    [InlineData("request timed out|leader changed|no leader", 61)]
    public void A_lost_quorum_is_reported_soon_an_election_later_and_slowness_at_the_deadline(string answers, int seconds)
    {
        var time = new FakeTimeProvider();
        using var pool = new EndpointPool(new([.. Enumerable.Range(1, 3).Select(port => new Uri($"http://127.0.0.1:{port}"))]), time);
        var budget = new RetryBudget(time.GetTimestamp(), members: 3, TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(5), time);

        var second = 0;
        while (
            !budget.IsSpent(new(new(StatusCode.Unavailable, $"etcdserver: {answers.Split('|')[second % 3]}")), pool.Endpoints[second % 3])
        )
        {
            second++;
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(seconds, second);
    }
}
