using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

/// <summary>Tests of the drill itself: a check that passes a sabotaged build proves nothing.</summary>
[Trait("Category", "Correctness")]
public sealed class MutantTests(ITestOutputHelper output)
{
    [Fact]
    public void Every_sabotage_still_fits_its_source() => Assert.All(Mutant.All.Values, mutant => mutant.Mutate());

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_kubelet_that_does_not_keep_its_promise_is_caught_with_two_writers()
    {
        var scratch = Directory.CreateTempSubdirectory("ballast-mutant-");
        try
        {
            await using var cluster = await FencingDrillTests.UpAsync(
                await Mutant.All["fenced pods not stopped"].BuildAsync(scratch.FullName)
            );

            var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(8), "drill", "writer-cut-off");

            output.WriteLine(drill.Output + drill.Error);
            Assert.Contains("✗ one writer", drill.Output, StringComparison.Ordinal);
            Assert.Equal(3, drill.Code);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("fence off", "apiserver-stopped", "one leader")]
    [InlineData("TCP checks only", "apiserver-frozen", "taken out")]
    [InlineData("port closed at once", "balancer-restarted", "no failed requests", "namespaces")]
    [InlineData("cache ahead of etcd", "etcd-leader-killed", "watches complete and in order")]
    [InlineData("damage not seen", "etcd-data-corrupt", "member replaced")]
    [InlineData("no fsync", "power-cut-unsynced", "files survive a power cut")]
    [InlineData("DELETE not done", "apiserver-killed", "linearizable")]
    public async Task A_sabotage_is_caught_by_the_check_that_claims_to(
        string mutant,
        string scenario,
        string guarantee,
        string network = "loopback"
    )
    {
        var scratch = Directory.CreateTempSubdirectory("ballast-mutant-");
        try
        {
            await using var cluster = await TestCluster.UpWithAsync(
                await Mutant.All[mutant].BuildAsync(scratch.FullName),
                "--workers",
                "0",
                "--network",
                network
            );

            var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(8), "drill", scenario);

            output.WriteLine(drill.Output + drill.Error);
            Assert.Contains($"✗ {guarantee}", drill.Output, StringComparison.Ordinal);
            Assert.Equal(3, drill.Code);
            Assert.Contains("DrillFailed", await cluster.KubectlAsync("-n", "kube-system", "get", "events"), StringComparison.Ordinal);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }
}
