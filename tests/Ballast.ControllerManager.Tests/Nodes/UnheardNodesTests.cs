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
    public async Task While_their_kubelets_vouch_no_pod_is_marked_or_evicted_and_nothing_is_fenced()
    {
        await MuteAsync();
        await _nodes.PassAsync(120);

        Assert.Empty(await NotReadyPodsAsync());
        Assert.Empty(await NodesAsync(node => node.NoExecuteTaints.Any()));
        Assert.Empty(_nodes.Hosts.Remediations);
        Assert.Equal(Muted, await NodesAsync(node => node.IsUnheard));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(12)]
    public async Task A_host_whose_kernel_alone_answers_is_not_spared(int hosts)
    {
        await MuteAsync();
        _nodes.Hosts.WithoutKubelet = [.. Muted[..hosts]];
        await _nodes.PassAsync(65);

        Assert.Equal(Muted[..hosts], await NotReadyPodsAsync());
        Assert.Equal(Muted[hosts..], await NodesAsync(node => node.IsUnheard));
    }

    [Fact]
    public async Task Only_the_pods_that_a_kubelet_names_are_spared_and_no_node_that_names_none()
    {
        await MuteAsync();
        await _nodes.AddPodAsync("crashed", Muted[1]);
        _nodes.Hosts.ReadyPods[Muted[0]] = [];
        await _nodes.PassAsync(65);

        Assert.Equal(["crashed", Muted[0]], await NotReadyPodsAsync());
        Assert.Equal(Muted[1..], await NodesAsync(node => node.IsUnheard));
    }

    [Fact]
    public async Task A_pod_that_is_not_ready_for_a_moment_costs_neither_itself_nor_its_node()
    {
        await MuteAsync();
        await _nodes.PassAsync(65);
        (var ready, _nodes.Hosts.ReadyPods[Muted[0]]) = (_nodes.Hosts.ReadyPods[Muted[0]], []);
        await _nodes.PassAsync(15);
        _nodes.Hosts.ReadyPods[Muted[0]] = ready;
        await _nodes.PassAsync(15);

        Assert.Empty(await NotReadyPodsAsync());
    }

    [Fact]
    public async Task Kubelets_that_answer_but_are_too_old_for_the_question_are_spared()
    {
        await MuteAsync();
        _nodes.Hosts.ReadyPods.Clear();
        await _nodes.PassAsync(65);

        Assert.Empty(await NotReadyPodsAsync());
    }

    [Theory]
    [InlineData(12, 12)]
    [InlineData(23, 0)] // One lucky node does not show that the control plane is well.
    public async Task The_sparing_ends_if_other_workers_are_heard_all_the_while(int silent, int lost)
    {
        await MuteAsync();
        _nodes.Overloaded.UnionWith(All[..silent]);
        await _nodes.PassAsync(300);
        Assert.Empty(await NotReadyPodsAsync());

        await _nodes.PassAsync(35);
        Assert.Equal(All[..lost], await NotReadyPodsAsync());
    }

    [Fact]
    public async Task Three_hundred_overloaded_nodes_that_answer_slowly_lose_no_pod()
    {
        string[] many = [.. Enumerable.Range(0, 300).Select(i => $"w{i}-a")];
        await _nodes.AddNodesAsync([.. many, "heard-a"]);
        await AddPodsAsync(many);
        _nodes.Overloaded.UnionWith(many);
        _nodes.Hosts.AnswerDelay = TimeSpan.FromSeconds(25);
        await _nodes.Cluster.RunAsync(c => new NodeLifecycleController(c with { Nodes = _nodes.Hosts.Access(c.Client) }));

        await _nodes.PassAsync(150);

        Assert.Empty(await NotReadyPodsAsync());
        Assert.Equal(300, (await NodesAsync(node => node.IsUnheard)).Length);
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
        await AddPodsAsync(All);
        await _nodes.Cluster.RunAsync(
            c => new NodeLifecycleController(c with { Nodes = _nodes.Hosts.Access(c.Client) }),
            c => new DeadNodeController(c, _nodes.Hosts.Access(c.Client)),
            c => new FencingController(c, _nodes.Hosts.Access(c.Client))
        );
        await _nodes.PassAsync(12);
        _nodes.Overloaded.UnionWith(Muted);
    }

    private async Task AddPodsAsync(string[] nodes)
    {
        await Task.WhenAll(
            nodes.Select(node => _nodes.AddPodAsync(node, node, change: pod => pod.Metadata.Labels[FencingMarks.Label] = "true"))
        );
        foreach (var pod in await _nodes.Cluster.ListAsync<V1Pod>())
            _nodes.Hosts.ReadyPods[pod.Spec.NodeName] = [pod.Uid()];
    }

    private async Task<string[]> NotReadyPodsAsync() =>
        [.. (await _nodes.Cluster.ListAsync<V1Pod>()).Where(pod => !pod.IsReady).Select(pod => pod.Name()).Order()];

    private async Task<string[]> NodesAsync(Func<V1Node, bool> which) =>
        [.. (await _nodes.Cluster.ListAsync<V1Node>(null)).Where(which).Select(node => node.Name()).Order()];
}
