using Ballast.Apply.Facts;

namespace Ballast.Apply.Tests.Plans;

public sealed class HistoryTests
{
    private static readonly AppliedFile OfAnn = new(DateTimeOffset.UnixEpoch, "ann@a", "0.9.0-gb", "first");

    private static readonly AppliedFile OfBob = new(DateTimeOffset.UnixEpoch, "bob@b", "0.10.0-ga", "second")
    {
        Packages = ["lvm2"],
        Losses = new Dictionary<string, string> { ["0.9.0"] = "nine", ["0.10.0"] = "ten" },
    };

    private static Survey Cluster =>
        Scene.Running("cp1 w1").WithCluster(c => c with { History = [OfAnn, OfBob] }).Facts("w1", f => f with { Build = OfBob.Build });

    [Fact]
    public void An_older_build_says_what_would_be_lost_and_needs_a_flag()
    {
        var older = Cluster.Outdated("w1") with { Version = OfAnn.Build };

        Assert.Matches("w1 runs Ballast 0.10.0-ga, applied by bob@b .*0.9.0-gb: ten; all.*--downgrade", Assert.Single(older.Plan.Problems));
        Assert.Equal("UpgradeWorker w1", (older with { MayDowngrade = true }).Steps);
        Assert.Equal("UpgradeWorker w1", (older with { Version = "0.10.0-g0" }).Steps);
        Assert.Single(older.WithCluster(c => c with { History = [] }).Plan.Problems);
    }

    [Theory]
    [InlineData("first", "lvm2", "applied by ann@a .* superseded by that of bob@b")]
    [InlineData("second", "lvm2", "^$")]
    [InlineData("third", "lvm2", "^$")]
    [InlineData("third", "nfs-common", "stay installed .*: lvm2$")]
    public void A_superseded_file_and_a_package_that_stays_are_named(string file, string package, string warning) =>
        Assert.Matches(warning, string.Concat((Cluster with { Run = OfBob with { File = file, Packages = [package] } }).Plan.Warnings));
}
