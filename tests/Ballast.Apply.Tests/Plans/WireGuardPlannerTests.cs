using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Apply.Tests.Plans;

public sealed class WireGuardPlannerTests
{
    [Theory]
    [InlineData(WireGuardStage.Off, WireGuardStage.Require, "JoinWorker w2.*; WireGuard$")]
    [InlineData(WireGuardStage.Send, WireGuardStage.Require, "; WireGuard$")]
    [InlineData(WireGuardStage.Require, WireGuardStage.Off, "; WireGuard ; JoinWorker")]
    [InlineData(WireGuardStage.Accept, WireGuardStage.Off, "; WireGuard ; JoinWorker")]
    public void It_is_turned_on_last_and_off_first(WireGuardStage current, WireGuardStage wanted, string steps) =>
        Assert.Matches(steps, Of(current, wanted).Add("w2").Steps);

    [Theory]
    [InlineData(WireGuardStage.Off, null, 0)]
    [InlineData(WireGuardStage.Require, WireGuardStage.Require, 0)]
    [InlineData(WireGuardStage.Require, null, 1)]
    public void Only_another_value_changes_it(WireGuardStage current, WireGuardStage? wanted, int warnings) =>
        Assert.Equal(("", warnings), (Of(current, wanted).Steps, Of(current, wanted).Plan.Warnings.Count));

    [Fact]
    public void A_dead_node_holds_up_turning_it_on_but_not_off()
    {
        var on = Of(WireGuardStage.Off, WireGuardStage.Require).Dead("w1");
        Assert.Equal("", on.Steps);
        Assert.Contains("WireGuard is not turned on while w1 is away", on.Plan.Skipped);
        Assert.Equal("WireGuard", Of(WireGuardStage.Require, WireGuardStage.Off).Dead("w1").Steps);
    }

    [Fact]
    public void A_cluster_with_another_network_plugin_refuses_it()
    {
        var describe = new DescribeCluster(ClusterDocuments.Of(new() { WireGuard = WireGuardStage.Require }), HasEtcdHosts: false);
        Assert.Matches("another network plugin", Assert.Single(describe.Compared(new() { PodNetworkDisabled = true }, new()).Problems));
        Assert.True(describe.Compared(new(), new()) is { Problems: [], HasOtherConfiguration: false });
    }

    private static Survey Of(WireGuardStage current, WireGuardStage? wanted) =>
        Scene.Running("cp1 w1").WithCluster(cluster => cluster with { WireGuard = current }) with
        {
            Configuration = new() { WireGuard = wanted },
        };
}
