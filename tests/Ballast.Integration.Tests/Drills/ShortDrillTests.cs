using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

/// <summary>The short case of a drill.</summary>
public sealed class ShortDrillTests
{
    [Fact]
    public async Task A_member_whose_data_is_lost_is_replaced_unaided_and_that_is_on_record()
    {
        await using var cluster = await TestCluster.UpAsync("--workers", "0", "--runtime", "hollow");

        var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(4), "drill", "etcd-data-lost");

        Assert.Contains("1 passed", drill.MustSucceed().Output, StringComparison.Ordinal);
        Assert.Contains("its data is gone", (await cluster.BallastAsync("remediation", "list")).Output, StringComparison.Ordinal);
        await cluster.UntilEventAsync("EtcdMemberReplacement");
    }

    [Fact]
    public async Task Expiring_certificates_are_drilled_although_the_host_renews_what_is_due()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "1");

        var drill = cluster.BallastAsync(TimeSpan.FromMinutes(4), "drill", "certificates-expiring");
        // As the host's script does, 30 s after each start.
        while (await Task.WhenAny(drill, Task.Delay(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken)) != drill)
            Assert.Equal("", (await cluster.BallastAsync("certs", "renew", "all", "--due")).Output);

        Assert.Contains("1 passed", (await drill).MustSucceed().Output, StringComparison.Ordinal);
    }
}
