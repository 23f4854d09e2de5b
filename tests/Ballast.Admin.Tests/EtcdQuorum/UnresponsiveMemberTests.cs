using System.Diagnostics;
using Ballast.Admin.EtcdQuorum;
using Ballast.Etcd;
using Ballast.Testing.Etcd;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Admin.Tests.EtcdQuorum;

public sealed class UnresponsiveMemberTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, 15)]
    [InlineData(10, 25)]
    [InlineData(29, 44)]
    [InlineData(600, 30)]
    public async Task The_wait_never_ends_while_a_write_may_hang(double writesUntil, double endsAt)
    {
        var time = new HastyClock();

        await UnresponsiveMember.WaitOutHangsAsync(() => Task.FromResult(Math.Min(Seconds(), writesUntil) + KeepAlives()), time, Cancel);

        Assert.InRange(Seconds(), endsAt, endsAt + 0.5);

        double KeepAlives() => Math.Floor(Seconds() / 1.7);

        double Seconds() => (time.GetUtcNow() - time.Start).TotalSeconds;
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Removing_a_member_with_full_buffers_does_not_stall_the_leader()
    {
        await using var cluster = await EtcdCluster.StartAsync(3, tls: true);
        var leader = await cluster.LeaderAsync(Cancel);
        var victim = cluster.Members.First(m => m != leader);
        using var etcd = new EtcdClient(
            cluster.Options with
            {
                Endpoints = [.. cluster.Members.Except([victim]).Select(m => m.ClientUrl)],
            },
            TimeProvider.System
        );
        var membership = new EtcdMembership(etcd, TimeProvider.System);
        // etcd removes nobody until its members have been connected for 5 s, and that would hide the hang.
        await Task.Delay(TimeSpan.FromSeconds(6), Cancel);
        await victim.PauseAsync();
        for (var i = 0; i < 12; i++)
            await etcd.KeyValues.CreateAsync($"/filler/{i}", new byte[1 << 20], lease: 0, Cancel);

        await new UnresponsiveMember(etcd, new NoSteps(), TimeProvider.System).WaitUntilRemovableAsync(victim.Name, Cancel);
        var removal = Stopwatch.StartNew();
        await membership.RemoveAsync(victim.Name, Cancel);

        Assert.InRange(removal.Elapsed.TotalSeconds, 0, 3);
    }

    /// <summary>Jumps to the end of every delay.</summary>
    private sealed class HastyClock : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Advance(dueTime);
            return timer;
        }
    }
}
