using System.Text.Json;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ControllerManager.DeadNodes;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.TaintEviction;
using Ballast.ControllerManager.Tests.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.DeadNodes;

public sealed class DeadNodeTests : IAsyncDisposable
{
    private readonly FailingNodes _nodes = new();

    private FakeHosts Hosts => _nodes.Hosts;

    [Fact]
    public async Task The_pods_of_a_dead_node_leave_within_seconds_unless_they_have_tolerations_of_their_own()
    {
        await _nodes.AddPodAsync("a-minute", "w1-a", FailingNodes.Unreachable(60));
        await _nodes.AddPodAsync("as-the-default", "w1-a", FailingNodes.Unreachable(300));
        await _nodes.AddPodAsync("for-ever", "w1-a", FailingNodes.Unreachable(null));
        await _nodes.AddPodAsync("bare", "w1-a", change: pod => pod.Metadata.OwnerReferences = null);
        await _nodes.AddPodAsync("operated", "w1-a", change: pod => OfAnOperator(pod, "f:containers"));
        await _nodes.AddPodAsync("operated-own", "w1-a", change: pod => OfAnOperator(pod, "f:tolerations"));
        await StartAsync();

        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(7);
        Assert.Empty(Hosts.Remediations);
        await _nodes.PassAsync(6);

        await UntilLeavingAsync("operated", "web");
        Assert.Equal(["NodeEviction w1-a"], Hosts.Remediations);
        await _nodes.PassAsync(62);
        await UntilLeavingAsync("a-minute", "operated", "web");

        Hosts.Gone = [];
        await _nodes.PassAsync(20);
        Assert.Empty((await _nodes.NodeAsync("w1-a")).Spec.Taints ?? []);

        static void OfAnOperator(V1Pod pod, string field)
        {
            pod.Metadata.OwnerReferences[0].Kind = "Database";
            var fields = JsonSerializer.Deserialize<JsonElement>($$"""{"f:spec": {"{{field}}": {} } }""");
            pod.Metadata.ManagedFields = [new() { Manager = "operator", FieldsV1 = fields }];
        }
    }

    [Fact]
    public async Task All_nodes_of_a_lost_zone_are_given_up_together()
    {
        await _nodes.AddNodesAsync("w4-a", "w5-a");
        await _nodes.AddPodAsync("four", "w4-a");
        await _nodes.AddPodAsync("five", "w5-a");
        await StartAsync();
        Hosts.Gone = ["cp-a", "w1-a", "w4-a", "w5-a"];
        await _nodes.PassAsync(13);
        await UntilLeavingAsync("five", "four", "web");
    }

    [Fact]
    public async Task A_new_leader_does_not_wait_for_another_lease()
    {
        await ArrangeAsync("true");
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(5);
        await RunAsync();
        await _nodes.PassAsync(9.5);
        await UntilLeavingAsync("web");
    }

    [Theory]
    [InlineData("is overloaded")]
    [InlineData("is reached by its peers")]
    [InlineData("is slandered by a peer")]
    [InlineData("is slandered by the only peer that the control plane reaches")]
    [InlineData("is cut off from the control planes with all workers")]
    [InlineData("has a link that flaps")]
    public async Task Nothing_is_evicted_early_from_a_node_that(string has)
    {
        await StartAsync();
        var ticks = 0;
        _nodes.Overloaded.Add("w1-a");
        Hosts.Liars = has.Contains("slandered", StringComparison.Ordinal) ? ["w2-b"] : [];
        Hosts.CutOff = has switch
        {
            "is reached by its peers" or "is slandered by a peer" => ["w1-a"],
            "is slandered by the only peer that the control plane reaches" => ["w1-a", "w3-c"],
            "is cut off from the control planes with all workers" => ["w1-a", "w2-b", "w3-c"],
            _ => [],
        };
        if (has == "has a link that flaps")
            _nodes.EveryTick = () => Hosts.Gone = ticks++ % 14 < 12 ? ["w1-a"] : [];

        await _nodes.PassAsync(80);

        Assert.Empty(Hosts.Remediations);
        Assert.Empty(await _nodes.LeavingAsync());
    }

    [Fact]
    public async Task A_node_that_nobody_ever_reaches_is_not_dead_when_its_lease_is_late()
    {
        await StartAsync();
        _nodes.BehindFirewall.Add("w1-a");
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(40);
        _nodes.Overloaded.Add("w1-a");
        await _nodes.PassAsync(25);
        Assert.Empty(Hosts.Remediations);
    }

    [Fact]
    public async Task Liars_cannot_have_a_node_evicted_that_the_control_plane_reaches()
    {
        await StartAsync();
        _nodes.Overloaded.Add("w1-a");
        Hosts.Liars = ["w2-b", "w3-c", "cp-a"];
        await _nodes.PassAsync(30);
        Assert.Empty(Hosts.Remediations);
    }

    [Theory]
    [InlineData("", RemediationDecision.Allowed)]
    [InlineData("false", RemediationDecision.Allowed)]
    [InlineData("true", RemediationDecision.Paused)]
    [InlineData("true", RemediationDecision.RateLimited)]
    public async Task A_cluster_that_was_not_told_or_is_held_back_waits_as_upstream(string setting, RemediationDecision decision)
    {
        await StartAsync(setting);
        (Hosts.Gone, Hosts.Decision) = (["w1-a"], decision);
        await _nodes.PassAsync(35);
        Assert.True((await _nodes.NodeAsync("w1-a")).IsReady);
        await _nodes.PassAsync(40);
        Assert.Equal("NodeStatusUnknown", (await _nodes.NodeAsync("w1-a")).Condition("Ready")!.Reason);
        Assert.Empty(await _nodes.LeavingAsync());
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    private async Task StartAsync(string setting = "true")
    {
        await ArrangeAsync(setting);
        await RunAsync();
        await _nodes.PassAsync(10.5); // The worst moment: just after a renewal.
    }

    private async Task ArrangeAsync(string setting)
    {
        await _nodes.ConfigureAsync(setting.Length > 0 ? DeadNodeSetting.Key : "ClusterConfiguration", setting);
        await _nodes.AddNodesAsync("cp-a", "w1-a", "w2-b", "w3-c");
        await _nodes.AddPodAsync("web", "w1-a");
        await _nodes.AddPodAsync("elsewhere", "w2-b");
    }

    private Task RunAsync() =>
        _nodes.Cluster.RunAsync(
            c => new NodeLifecycleController(c),
            c => new TaintEvictionController(c),
            c => new DeadNodeController(c, Hosts.Access(c.Client))
        );

    private async Task UntilLeavingAsync(params string[] pods)
    {
        await _nodes.Cluster.UntilAsync(async () => (await _nodes.LeavingAsync()).Length >= pods.Length, "the pods to leave");
        Assert.Equal(pods, await _nodes.LeavingAsync());
    }
}
