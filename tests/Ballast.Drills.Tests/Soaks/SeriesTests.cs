using Ballast.Drills.Reports;
using Ballast.Drills.Soaks;

namespace Ballast.Drills.Tests.Soaks;

public sealed class SeriesTests
{
    [Fact]
    public void A_leak_shows_under_the_garbage_with_its_rate()
    {
        var trend = Over(61, minute => 100 + minute + minute % 4 * 30).TrendOf("a", "memory");

        Assert.Equal(Growth.Grows, trend.Growth);
        Assert.InRange(trend.PerHour!.Value, 50, 70);
    }

    [Fact]
    public void Garbage_a_warm_up_and_a_single_step_are_no_growth() =>
        Assert.All<Func<int, long>>(
            [minute => 100 + minute % 7 * 40, minute => 100 + Math.Min(minute, 15) * 20, minute => minute < 35 ? 100 : 300],
            value => Assert.Equal(Growth.Steady, Over(60, value).TrendOf("a", "memory").Growth)
        );

    [Fact]
    public void Processes_that_die_young_tell_nothing_however_their_sizes_differ()
    {
        var trend = Over(60, minute => 100 + minute * 5, life: minute => minute / 8).TrendOf("a", "memory");

        Assert.Equal((Growth.Unknown, 7), (trend.Growth, trend.Restarts));
    }

    [Fact]
    public void A_restart_does_not_hide_the_leak_before_it() =>
        Assert.Equal(Growth.Grows, Over(60, minute => 100 + minute % 45 * 5, life: minute => minute / 45).TrendOf("a", "memory").Growth);

    [Fact]
    public void A_week_takes_no_more_room_than_a_few_hours_and_still_shows_the_rate()
    {
        var week = Over(7 * 24 * 60, minute => 100 + minute);

        Assert.InRange(week.Count, 100, 240);
        Assert.InRange(week.TrendOf("a", "memory").PerHour!.Value, 57, 63);
    }

    private static Series Over(int minutes, Func<int, long> value, Func<int, int>? life = null)
    {
        var series = new Series("", noise: 8);
        for (var minute = 0; minute < minutes; minute++)
            series.Add(TimeSpan.FromMinutes(minute), value(minute), $"{life?.Invoke(minute)}");
        return series;
    }
}
