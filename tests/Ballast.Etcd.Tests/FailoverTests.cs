using System.Diagnostics;
using System.Globalization;
using System.Text;
using Ballast.Testing;
using Ballast.Testing.Etcd;

namespace Ballast.Etcd.Tests;

/// <summary>What callers notice when members die, hang and come back. Each test has a cluster of its own.</summary>
public sealed class FailoverTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static byte[] Value { get; } = Encoding.UTF8.GetBytes("v");

    [Fact]
    public async Task A_dead_member_costs_no_caller_an_error()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var client = cluster.CreateClient();
        await cluster.Members[0].KillAsync();
        for (var i = 0; i < 30; i++)
        {
            Assert.True((await RetryUnknownAsync(client, $"k/{i}")).Succeeded);
            Assert.NotNull(await client.KeyValues.GetAsync($"k/{i}", Cancel));
        }
        Assert.Equal(3, (await client.Members.ListAsync(Cancel)).Count);
    }

    /// <summary>A write under way while the leader dies may end as unknown; then it is looked up, as every caller must.</summary>
    private static async Task<TransactionResult> RetryUnknownAsync(EtcdClient client, string key)
    {
        try
        {
            return await client.KeyValues.CreateAsync(key, Value, 0, Cancel);
        }
        catch (EtcdException e) when (e.Error == EtcdError.Unknown)
        {
            var found = await client.KeyValues.GetAsync(key, Cancel);
            return found is null
                ? await client.KeyValues.CreateAsync(key, Value, 0, Cancel)
                : new TransactionResult(true, found.ModRevision, null);
        }
    }

    [Fact]
    public Task A_watch_leaves_a_member_that_hangs_and_misses_nothing() => LeaveHungMemberAsync(heartbeatSeconds: 2, withinSeconds: 15);

    [Fact]
    [Trait("Category", "Long")]
    public Task Pings_find_a_member_that_hangs_where_no_heartbeat_does() => LeaveHungMemberAsync(heartbeatSeconds: 600, withinSeconds: 45);

    private static async Task LeaveHungMemberAsync(int heartbeatSeconds, int withinSeconds)
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        var hung = cluster.Members.First(m => m != cluster.Members[0]);
        // The watcher knows the hung member first, the writer does not know it at all.
        using var watcher = new EtcdClient(
            cluster.Options with
            {
                WatchHeartbeat = TimeSpan.FromSeconds(heartbeatSeconds),
            },
            TimeProvider.System
        );
        using var writer = new EtcdClient(
            new EtcdOptions([.. cluster.Members.Where(m => m != hung).Select(m => m.ClientUrl)]),
            TimeProvider.System
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        stop.CancelAfter(Patience.Seconds(60));

        // Three watches go to three members: one of them is the one that hangs.
        var start = await writer.KeyValues.CurrentRevisionAsync(Cancel);
        var watches = Enumerable.Range(0, 3).Select(_ => WatchAsync(watcher, start + 1, 40, stop.Token)).ToList();
        for (var i = 0; i < 20; i++)
            await RetryUnknownAsync(writer, $"k/{i:00}");
        await hung.PauseAsync();
        var paused = Stopwatch.StartNew();
        for (var i = 20; i < 40; i++)
            await RetryUnknownAsync(writer, $"k/{i:00}");
        foreach (var seen in await Task.WhenAll(watches))
            Assert.Equal(Enumerable.Range(0, 40).Select(i => $"k/{i:00}"), seen);
        Assert.True(
            paused.Elapsed < Patience.Seconds(withinSeconds),
            string.Create(CultureInfo.InvariantCulture, $"took {paused.Elapsed}")
        );
    }

    private static async Task<List<string>> WatchAsync(EtcdClient client, long from, int count, CancellationToken cancel)
    {
        var seen = new List<string>();
        await foreach (var batch in client.Watches.WatchAsync(KeyRange.Prefix("k/"), from, withPrevious: false, cancel))
        {
            seen.AddRange(batch.Events.Select(e => e.KeyValue.Key));
            if (seen.Count >= count)
                break;
        }
        return seen;
    }

    [Fact]
    public async Task A_watch_survives_the_restart_of_every_member()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var client = cluster.CreateClient();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        stop.CancelAfter(Patience.Seconds(90));
        var watch = WatchAsync(client, await client.KeyValues.CurrentRevisionAsync(Cancel) + 1, 30, stop.Token);
        for (var i = 0; i < 30; i++)
        {
            if (i % 10 == 0)
            {
                var member = cluster.Members[i / 10];
                await member.KillAsync();
                member.Start();
                await cluster.WaitUntilHealthyAsync();
            }
            await RetryUnknownAsync(client, $"k/{i:00}");
        }
        Assert.Equal(Enumerable.Range(0, 30).Select(i => $"k/{i:00}"), await watch);
    }

    [Fact]
    public async Task Without_a_quorum_writes_fail_soon_and_stale_reads_answer()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var client = new EtcdClient(cluster.Options.ForServer(), TimeProvider.System);
        await client.KeyValues.CreateAsync("k", Value, 0, Cancel);
        await cluster.Members[0].KillAsync();
        await cluster.Members[1].KillAsync();
        await Task.Delay(TimeSpan.FromSeconds(2.5), Cancel); // etcd's own election timeout: until then the leader still believes in itself

        var watch = Stopwatch.StartNew();
        Assert.Equal(
            EtcdError.Unavailable,
            (await Assert.ThrowsAsync<EtcdException>(() => client.KeyValues.CreateAsync("k2", Value, 0, Cancel))).Error
        );
        Assert.True(watch.Elapsed < Patience.Seconds(10));
        Assert.Equal(EtcdError.Unavailable, (await Assert.ThrowsAsync<EtcdException>(() => client.KeyValues.GetAsync("k", Cancel))).Error);
        Assert.NotNull(await client.KeyValues.GetAsync("k", Cancel, serializable: true));

        cluster.Members[0].Start();
        await cluster.WaitUntilHealthyAsync();
        Assert.True((await client.KeyValues.CreateAsync("k2", Value, 0, Cancel)).Succeeded);
    }

    [Fact]
    public async Task A_small_read_does_not_wait_for_a_member_that_hangs()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        // Whoever waited for the member alone would wait this long.
        using var client = new EtcdClient(cluster.Options with { ReadTimeout = Patience.Seconds(30) }, TimeProvider.System);
        await client.KeyValues.CreateAsync("k", Value, 0, Cancel);
        var leader = await cluster.LeaderAsync(Cancel);
        await cluster.Members.First(m => m != leader).PauseAsync();
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < 10; i++)
        {
            Assert.True(await client.KeyValues.CurrentRevisionAsync(Cancel) > 1);
            Assert.NotNull(await client.KeyValues.GetAsync("k", Cancel));
        }
        Assert.True(watch.Elapsed < Patience.Seconds(25), $"took {watch.Elapsed}");
    }

    [Fact]
    public async Task Writes_that_were_lost_with_the_leader_are_given_up_without_waiting_for_a_timeout()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var client = cluster.CreateClient();
        for (var i = 0; i < 3; i++)
            await client.KeyValues.CreateAsync($"before/{i}", Value, 0, Cancel);
        await (await cluster.LeaderAsync(Cancel)).PauseAsync();

        // One goes to each member: the followers forward theirs to the leader.
        var writes = Enumerable.Range(0, 3).Select(i => client.KeyValues.CreateAsync($"k/{i}", Value, 0, Cancel)).ToList();
        var lost = (await Task.WhenAll(writes.Select(w => Record.ExceptionAsync(() => w).AsTask()))).OfType<EtcdException>().ToList();

        Assert.NotEmpty(lost);
        Assert.All(lost, e => Assert.Equal(EtcdError.Unknown, e.Error));
        Assert.All(lost, e => Assert.Matches("the member does not answer|leader changed", e.Message));
    }

    [Fact]
    public async Task A_leader_that_hears_the_others_and_is_not_heard_is_replaced()
    {
        await using var peers = new PeerNetwork();
        await using var cluster = await EtcdCluster.StartAsync(3, peers: peers);
        using var client = cluster.CreateClient();
        var deposed = await cluster.LeaderAsync(Cancel);
        foreach (var other in cluster.Members.Where(m => m != deposed))
            peers.Silence(deposed, other);
        await Eventually.TrueAsync(async () => await cluster.LeaderAsync(Cancel) != deposed, "another leader");
        Assert.True((await RetryUnknownAsync(client, "k")).Succeeded);
    }

    [Fact]
    public async Task Members_come_go_and_hand_over_leadership()
    {
        await using var cluster = await EtcdCluster.StartAsync(3);
        using var client = cluster.CreateClient();
        var leader = await cluster.LeaderAsync(Cancel);
        var members = await client.Members.ListAsync(Cancel);
        var target = members.First(m => m.Name != leader.Name);
        await Eventually.TrueAsync(
            async () =>
                (await client.Maintenance.PeersAsync(leader.ClientUrl, Cancel)).GetValueOrDefault(target.Id)
                    is { IsActive: true, BytesSent: > 1 },
            "the leader reports its link to the target"
        );
        await client.Maintenance.MoveLeaderAsync(leader.ClientUrl, target.Id, Cancel);
        Assert.Equal(target.Name, (await cluster.LeaderAsync(Cancel)).Name);

        // etcd refuses member changes until the new leader has been in touch with all for a while.
        await WhenAllowedAsync(async () =>
        {
            if ((await client.Members.ListCurrentAsync(Cancel)).SingleOrDefault(m => m.Name == leader.Name) is { } old)
                await client.Members.RemoveAsync(old.Id, Cancel);
        });
        EtcdMember learner = null!;
        await WhenAllowedAsync(async () =>
            learner = (await client.Members.ListCurrentAsync(Cancel)).SingleOrDefault(m => m.PeerUrls.Contains("http://127.0.0.1:9"))
                ?? await client.Members.AddAsLearnerAsync("http://127.0.0.1:9", Cancel)
        );
        Assert.True(learner.IsLearner);
        Assert.Equal(3, (await client.Members.ListCurrentAsync(Cancel)).Count);
        await Assert.ThrowsAsync<EtcdException>(() => client.Members.PromoteAsync(learner.Id, Cancel)); // it never caught up
        await WhenAllowedAsync(async () =>
        {
            if ((await client.Members.ListCurrentAsync(Cancel)).Any(m => m.Id == learner.Id))
                await client.Members.RemoveAsync(learner.Id, Cancel);
        });
        Assert.Equal(2, (await client.Members.ListCurrentAsync(Cancel)).Count);
    }

    /// <summary>The removed member ends while it is asked: an answer may be lost, so each change looks first.</summary>
    private static async Task WhenAllowedAsync(Func<Task> change)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await change();
                return;
            }
            catch (EtcdException e) when (e.Error is EtcdError.Refused or EtcdError.Unknown && watch.Elapsed < Patience.Seconds(20))
            {
                await Task.Delay(200, Cancel);
            }
        }
    }
}
