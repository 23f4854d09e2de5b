using System.Text.Json;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Commands;
using Ballast.ControllerManager.DeadNodes;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.TaintEviction;
using Ballast.ControllerManager.Tests.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.DeadNodes;

[Collection(nameof(Idle))]
public sealed class DeadNodeTests : IAsyncDisposable
{
    private readonly FailingNodes _nodes = new();
    private int _smallCluster = 250;
    private int _graceSeconds = 8;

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
            (pod.Metadata.OwnerReferences[0].Kind, pod.Metadata.OwnerReferences[0].Uid) = ("Database", "of-a-database");
            pod.Metadata.Labels[EarlyEviction.Label] = "true";
            var fields = JsonSerializer.Deserialize<JsonElement>($$"""{"f:spec": {"{{field}}": {} } }""");
            pod.Metadata.ManagedFields = [new() { Manager = "operator", FieldsV1 = fields }];
        }
    }

    [Fact]
    public async Task With_a_longer_grace_period_a_paused_node_keeps_its_pods_and_a_dead_one_does_not()
    {
        _graceSeconds = 35;
        await StartAsync();

        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(30);
        Hosts.Gone = [];
        await _nodes.PassAsync(20);
        Assert.Empty(Hosts.Remediations);

        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(42);
        await UntilLeavingAsync("web");
    }

    [Theory]
    [InlineData(8, 10, true)]
    [InlineData(35, 50, true)]
    [InlineData(36, 50, false)]
    [InlineData(7, 50, false)]
    public void A_grace_period_without_an_effect_is_refused(int period, int untilUnknown, bool isTaken) =>
        Assert.Equal(
            isTaken ? null : typeof(UsageException),
            Record
                .Exception(() => DeadNodeController.CheckedGracePeriod(TimeSpan.FromSeconds(period), TimeSpan.FromSeconds(untilUnknown)))
                ?.GetType()
        );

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

    [Theory]
    [InlineData(8)]
    [InlineData(35)]
    public async Task A_last_renewal_that_arrives_during_the_probing_starts_the_grace_period_and_costs_no_second_one(int graceSeconds)
    {
        _graceSeconds = graceSeconds;
        await StartAsync();
        await _nodes.PassAsync(7.5);
        Hosts.Gone = ["w1-a"];
        _nodes.BehindFirewall.Add("w1-a");
        await _nodes.PassAsync(2.5);
        _nodes.BehindFirewall.Clear();

        await _nodes.PassAsync(Math.Max(graceSeconds, 10) - 1);
        Assert.Empty(Hosts.Remediations);
        await _nodes.PassAsync(3);
        await UntilLeavingAsync("web");
    }

    [Fact]
    public async Task A_new_leader_does_not_wait_for_another_lease()
    {
        await ArrangeAsync("true");
        await MarkReachedAsync();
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
    public async Task The_taint_that_evicts_all_other_pods_comes_when_upstreams_does()
    {
        await _nodes.AddPodAsync("hasty", "w1-a", FailingNodes.Unreachable(0), pod => pod.Metadata.OwnerReferences = null);
        await StartAsync();
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(13);
        await UntilLeavingAsync("web");
        await _nodes.PassAsync(32);
        Assert.Equal([Taints.NoSchedule], (await _nodes.NodeAsync("w1-a")).Spec.Taints.Select(taint => taint.Effect));
        Assert.False((await _nodes.Cluster.GetAsync<V1Pod>("hasty")).IsReady);
        await _nodes.PassAsync(17);
        await UntilLeavingAsync("hasty", "web");
    }

    [Theory]
    [InlineData("w4-a w5-b w6-c", "w1-a w2-b w4-a w5-b")] // two zones of three
    [InlineData("w4-a w5-b w6-c w7-b w8-c w9-a", "w1-a w4-a w9-a w2-b w5-b")] // the others still confirm
    [InlineData("w4-a w5-a w6-a w7-b w8-b w9-c w10-c", "w1-a w4-a w5-a")] // most of one zone
    public async Task No_node_is_dead_if_many_are_lost_at_once_even_while_they_return_one_by_one(string more, string lost)
    {
        await _nodes.AddNodesAsync(more.Split());
        await StartAsync();
        Hosts.Gone = [.. lost.Split()];
        await _nodes.PassAsync(20);
        await _nodes.Cluster.Events.UntilAsync("Warning RemediationDisrupted*");
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(25);
        Assert.Empty(Hosts.Remediations);
        Assert.Empty(await _nodes.LeavingAsync());

        Hosts.Gone = [];
        await _nodes.PassAsync(15);
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(13);
        await UntilLeavingAsync("web");
    }

    [Fact]
    public async Task A_node_that_has_shut_down_cleanly_is_never_dead()
    {
        await StartAsync();
        var ready = """{"status": {"conditions": [{"type": "Ready", "status": "False", "message": "node is shutting down"}]}}""";
        await _nodes.Cluster.Client.Resources<V1Node>().MergePatchAsync(null, "w1-a", ready, Cluster.Cancel, "status");
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(90);
        Assert.Empty(Hosts.Remediations);
        Assert.Equal("NodeStatusUnknown", (await _nodes.NodeAsync("w1-a")).Condition("Ready")!.Reason);
    }

    [Theory]
    [InlineData(250)]
    [InlineData(3)]
    public async Task A_node_behind_NAT_is_not_dead_for_a_leader_that_has_never_seen_it_renew(int smallCluster)
    {
        _smallCluster = smallCluster;
        await ArrangeAsync("true");
        Hosts.Gone = ["w1-a"];
        await RunAsync();
        await _nodes.PassAsync(45);
        Assert.Empty(Hosts.Remediations);
        Assert.Empty(await _nodes.LeavingAsync());
    }

    [Theory]
    [InlineData("w1-a", true)]
    [InlineData("w1-a w4-a w2-b w5-b", false)]
    public async Task A_large_cluster_learns_in_turns_which_nodes_answer_and_waits_for_a_second_lease(string lost, bool isDead)
    {
        _smallCluster = 5;
        await _nodes.AddNodesAsync("w4-a", "w5-b", "w6-c");
        await StartAsync();
        await _nodes.PassAsync(120);
        Assert.All(await _nodes.Cluster.ListAsync<V1Node>(null), node => Assert.True(Reachability.IsProven(node)));

        Hosts.Gone = [.. lost.Split()];
        await _nodes.PassAsync(17);
        Assert.Empty(Hosts.Remediations);
        await _nodes.PassAsync(20);
        await UntilLeavingAsync(isDead ? ["web"] : []);
    }

    [Fact]
    public async Task A_node_that_nobody_reaches_any_more_is_not_dead_when_its_lease_is_late()
    {
        await StartAsync();
        _nodes.BehindFirewall.Add("w1-a");
        Hosts.Gone = ["w1-a"];
        await _nodes.PassAsync(40);
        _nodes.Overloaded.Add("w1-a");
        await _nodes.PassAsync(25);
        Assert.Empty(Hosts.Remediations);
        await _nodes.Cluster.Events.UntilAsync("Warning DeadNodeDetectionOff*");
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
        if (_smallCluster == 250)
            await MarkReachedAsync();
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

    /// <summary>As an earlier leader has left them.</summary>
    private async Task MarkReachedAsync()
    {
        foreach (var node in await _nodes.Cluster.ListAsync<V1Node>(null))
        {
            node.SetAnnotation(Reachability.Annotation, $"{KubeletAddress.Of(node)!.Endpoint}");
            await _nodes.Cluster.Client.Resources<V1Node>().UpdateAsync(node, Cluster.Cancel);
        }
    }

    private Task RunAsync() =>
        _nodes.Cluster.RunAsync(
            c => new NodeLifecycleController(c with { Nodes = Hosts.Access(c.Client) }),
            c => new TaintEvictionController(c),
            c => new DeadNodeController(
                c with
                {
                    Options = c.Options with { DeadNodeGracePeriod = TimeSpan.FromSeconds(_graceSeconds) },
                },
                Hosts.Access(c.Client)
            )
            {
                SmallCluster = _smallCluster,
            }
        );

    private Task UntilLeavingAsync(params string[] pods) => _nodes.UntilLeavingAsync(pods);
}
