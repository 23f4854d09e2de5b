using Ballast.ApiServer.Server;
using Ballast.ComponentBase.Health;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Server;

public sealed class HeartbeatScheduleTests
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BetweenGroups = TimeSpan.FromMilliseconds(50);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_streams_of_a_small_cluster_are_due_together_and_share_one_run_of_the_checks(bool isReady)
    {
        var runs = 0;
        var schedule = new HeartbeatSchedule(() => Task.FromResult(++runs > 0 && isReady), _time);
        var due = Join(schedule, HeartbeatSchedule.GroupSize).ConvertAll(schedule.NextAsync);

        _time.Advance(Period);

        Assert.All(await Task.WhenAll(due), heartbeat => Assert.Equal(isReady ? HeartbeatApi.Prompt : null, heartbeat));
        Assert.Equal(1, runs);
    }

    [Theory]
    [InlineData(1000, HeartbeatSchedule.GroupSize)]
    [InlineData(4000, 100)]
    public async Task Many_streams_are_due_in_groups_and_each_within_its_period(int streams, int atOnce)
    {
        var schedule = new HeartbeatSchedule(() => Task.FromResult(true), _time);
        var due = Join(schedule, streams).ConvertAll(schedule.NextAsync);

        _time.Advance(BetweenGroups);
        await Eventually.TrueAsync(() => due.Exists(heartbeat => heartbeat.IsCompleted), "one group");
        Assert.Equal(atOnce, due.Count(heartbeat => heartbeat.IsCompleted));

        _time.Advance(Period - BetweenGroups);
        Assert.DoesNotContain(null, await Task.WhenAll(due).WaitAsync(Patience.Seconds(60), TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData(10, HeartbeatApi.Prompt)]
    [InlineData(300, HeartbeatApi.Slow)]
    public async Task A_heartbeat_tells_how_long_the_checks_took_and_not_how_long_ago_they_ran(int milliseconds, byte expected)
    {
        var checks = new TaskCompletionSource<bool>();
        var schedule = new HeartbeatSchedule(() => checks.Task, _time);
        var first = schedule.CurrentAsync();
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        checks.SetResult(true);
        await first;

        _time.Advance(TimeSpan.FromMilliseconds(240));

        Assert.Equal(expected, await first);
        Assert.Equal(HeartbeatApi.Prompt, await schedule.CurrentAsync());
    }

    [Fact]
    public void A_stream_takes_the_place_of_one_that_has_ended()
    {
        var schedule = new HeartbeatSchedule(() => Task.FromResult(true), _time);
        var first = Join(schedule, 3 * HeartbeatSchedule.GroupSize)[0];

        schedule.Leave(first);

        Assert.Same(first, schedule.Join(Period));
    }

    private static List<HeartbeatSchedule.Group> Join(HeartbeatSchedule schedule, int streams) =>
        [.. Enumerable.Range(0, streams).Select(_ => schedule.Join(Period))];
}
