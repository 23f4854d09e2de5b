using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.DeadNodes;
using Ballast.ControllerManager.Fencing;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Nodes;

/// <summary>Twelve of 24 nodes renew no Lease. Each node has a pod of its own name, which has opted in to power fencing.</summary>
[Collection(nameof(Idle))]
public sealed class UnheardNodesTests : IAsyncDisposable
{
    private static readonly string[] All = [.. Enumerable.Range(10, 24).Select(i => $"w{i}-{"abc"[i % 3]}")];
    private static readonly string[] Muted = All[..12];

    private readonly FailingNodes _nodes = new();

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task While_their_hosts_answer_no_pod_is_marked_or_evicted_and_nothing_is_fenced()
    {
        await MuteAsync();
        await _nodes.PassAsync(120);

        Assert.Empty(await NotReadyPodsAsync());
        Assert.Empty(await NodesAsync(node => node.NoExecuteTaints.Any()));
        Assert.Empty(_nodes.Hosts.Remediations);
        Assert.Equal(Muted, await NodesAsync(node => node.IsUnheard));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_that_is_off_is_found_meanwhile(bool findsDeadNodes)
    {
        await MuteAsync(findsDeadNodes);
        _nodes.Hosts.Gone = [Muted[0]];
        await _nodes.PassAsync(65);
        Assert.Equal(Muted[..1], await NotReadyPodsAsync());

        _nodes.Hosts.Gone = [.. Muted[..2]];
        await _nodes.PassAsync(findsDeadNodes ? 15 : 35);
        Assert.Equal(Muted[..2], await NotReadyPodsAsync());
        Assert.Equal(Muted[2..], await NodesAsync(node => node.IsUnheard));
    }

    [Theory]
    [InlineData(10)] // Without that one, they would not have been many.
    [InlineData(24)] // No node is ready.
    public async Task Only_the_host_that_is_switched_off_loses_its_pods(int silent)
    {
        await MuteAsync(findsDeadNodes: true);
        _nodes.Overloaded.Clear();
        _nodes.Overloaded.UnionWith(All[..silent]);
        await _nodes.PassAsync(65);

        _nodes.Hosts.Gone = [All[0]];
        await _nodes.PassAsync(100);

        Assert.Equal(All[..1], await NotReadyPodsAsync());
    }

    [Fact]
    public async Task One_that_stays_silent_after_the_others_have_returned_is_judged_in_the_end()
    {
        await MuteAsync();
        await _nodes.PassAsync(65);
        _nodes.Overloaded.IntersectWith([Muted[0]]);
        await _nodes.PassAsync(40);
        Assert.Empty(await NotReadyPodsAsync());

        await _nodes.PassAsync(40);
        Assert.Equal(Muted[..1], await NotReadyPodsAsync());
    }

    [Fact]
    public async Task Silence_alone_costs_at_most_twenty_writes_a_second()
    {
        await _nodes.AddNodesAsync("w1-a", "dead-a");
        for (var pod = 0; pod < 250; pod++)
            await _nodes.AddPodAsync($"p{pod}", "dead-a");
        await _nodes.Cluster.RunAsync(c => new NodeLifecycleController(c));
        await _nodes.PassAsync(57);
        Assert.InRange((await NotReadyPodsAsync()).Length, 1, 100);

        await _nodes.PassAsync(15);
        Assert.Equal(250, (await NotReadyPodsAsync()).Length);
    }

    [Fact]
    public async Task A_host_that_is_off_does_not_wait_until_all_unheard_nodes_are_marked()
    {
        string[] many = [.. Enumerable.Range(0, 210).Select(i => $"w{i}-a")];
        await _nodes.AddNodesAsync([.. many, "heard-a", "dead-a"]);
        await _nodes.AddPodAsync("lost", "dead-a");
        _nodes.Overloaded.UnionWith(many);
        await _nodes.Cluster.RunAsync(c => new NodeLifecycleController(c with { Nodes = _nodes.Hosts.Access(c.Client) }));

        await _nodes.PassAsync(62);

        Assert.Equal(["lost"], await NotReadyPodsAsync());
    }

    private async Task MuteAsync(bool findsDeadNodes = false)
    {
        await (
            findsDeadNodes
                ? _nodes.ConfigureAsync(DeadNodeSetting.Key, "true")
                : _nodes.ConfigureAsync(FencingSettings.Key, "command: 'off'")
        );
        await _nodes.AddNodesAsync(All);
        foreach (var node in All)
            await _nodes.AddPodAsync(node, node, change: pod => pod.Metadata.Labels[FencingMarks.Label] = "true");
        await _nodes.Cluster.RunAsync(
            c => new NodeLifecycleController(c with { Nodes = _nodes.Hosts.Access(c.Client) }),
            c => new DeadNodeController(c, _nodes.Hosts.Access(c.Client)),
            c => new FencingController(c, _nodes.Hosts.Access(c.Client))
        );
        await _nodes.PassAsync(12);
        _nodes.Overloaded.UnionWith(Muted);
    }

    private async Task<string[]> NotReadyPodsAsync() =>
        [.. (await _nodes.Cluster.ListAsync<V1Pod>()).Where(pod => !pod.IsReady).Select(pod => pod.Name()).Order()];

    private async Task<string[]> NodesAsync(Func<V1Node, bool> which) =>
        [.. (await _nodes.Cluster.ListAsync<V1Node>(null)).Where(which).Select(node => node.Name()).Order()];
}
