using Ballast.Backups.ChangeLogs;
using Ballast.Backups.ChangeLogs.Recording;

namespace Ballast.Backups.Tests.ChangeLogs;

public sealed class RetentionTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData(100, 1000, 35, "")]
    [InlineData(25, 1000, 35, "1-10")]
    [InlineData(100, 250, 35, "1-10 11-20")]
    [InlineData(1, 1, 15, "1-10")]
    [InlineData(1, 1, 0, "")]
    public void Age_and_size_never_take_what_follows_the_last_proven_backup(int minutes, int bytes, long lastProven, string removed) =>
        Assert.Equal(removed, Removed(minutes, bytes, lastProven, Of(1, 10), Of(11, 20), Of(21, 30), Of(31, 40)));

    [Fact]
    public void The_parts_of_a_merged_segment_go_when_nobody_reads_them_any_more() =>
        Assert.Equal("1-10 11-20", Removed(100, 1000, 0, Of(1, 30), Of(1, 10), Of(11, 20), Of(21, 30)));

    [Fact]
    public void A_later_copy_does_not_push_out_the_segments_with_the_true_times() =>
        Assert.Equal("", Removed(100, 1000, 0, Of(1, 30) with { From = Start.AddMinutes(30) }, Of(1, 10), Of(11, 20)));

    [Fact]
    public void A_clock_that_jumps_ahead_makes_the_log_no_older_than_one_step()
    {
        var later = Start.AddDays(250);
        Segment[] segments = [Of(1, 10), Of(11, 20), Of(21, 30) with { Until = later }, Of(31, 40) with { Until = later.AddMinutes(5) }];

        Assert.Equal(0, Expired(minutes: 26));
        Assert.Equal(10, Expired(minutes: 24));

        long Expired(int minutes) =>
            new ChangeLogRetention(new(null!, segments), new(TimeSpan.FromMinutes(minutes), 1000), later.AddMinutes(5)).Expired;
    }

    /// <summary>A revision a minute.</summary>
    private static Segment Of(int first, int last) =>
        new("c", "k", first, last, Start.AddMinutes(first), Start.AddMinutes(last)) { Bytes = 100 };

    private static string Removed(int minutes, int bytes, long lastProven, params Segment[] segments) =>
        string.Join(
            ' ',
            new ChangeLogRetention(new(null!, segments), new(TimeSpan.FromMinutes(minutes), bytes), Start.AddMinutes(40))
                .Removable(lastProven)
                .Select(segment => $"{segment.First}-{segment.Last}")
        );
}
