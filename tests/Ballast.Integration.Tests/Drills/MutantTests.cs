using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

/// <summary>Tests of the drill itself: a check that passes a sabotaged build proves nothing.</summary>
public sealed class MutantTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Smoke")]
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

            // The sabotage may be in a command that the drill runs, such as certs renew.
            var drill = await cluster.OwnBuildAsync(TimeSpan.FromMinutes(8), "drill", scenario);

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

    [Fact]
    [Trait("Category", "Long")]
    public Task A_controller_that_gives_a_node_up_at_once_is_caught_by_a_flapping_link() =>
        AssertCaughtAsync("one probe", controlPlanes: 3, "link-flapping", "no hasty actions", "NodeEviction of ");

    [Fact]
    [Trait("Category", "Long")]
    public Task A_controller_that_evicts_all_pods_of_a_dead_node_is_caught_by_a_short_outage() =>
        AssertCaughtAsync("every pod goes early", controlPlanes: 1, "worker-cut-off", "no hasty actions", "-job-");

    [Fact]
    [Trait("Category", "Long")]
    public Task A_node_that_ignores_its_peers_is_caught_while_the_control_planes_are_away() =>
        AssertCaughtAsync("peers ignored", controlPlanes: 1, "control-planes-away", "no hasty actions", "bystander");

    [Fact]
    [Trait("Category", "Long")]
    public Task A_store_that_changes_the_settings_of_Patroni_is_caught_with_lost_rows() =>
        AssertCaughtAsync("other bytes stored", controlPlanes: 3, "database-primary-lost", "no acknowledged row lost", "rows are missing");

    private async Task AssertCaughtAsync(string mutant, int controlPlanes, string scenario, string guarantee, string evidence)
    {
        var scratch = Directory.CreateTempSubdirectory("ballast-mutant-");
        try
        {
            await using var cluster = await FalsePositiveDrillTests.UpAsync(
                await Mutant.All[mutant].BuildAsync(scratch.FullName),
                controlPlanes
            );

            var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(15), "drill", scenario);

            output.WriteLine(drill.Output + drill.Error);
            Assert.Contains($"✗ {guarantee}", drill.Output, StringComparison.Ordinal);
            Assert.Contains(evidence, drill.Output, StringComparison.Ordinal);
            Assert.Equal(3, drill.Code);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }
}
