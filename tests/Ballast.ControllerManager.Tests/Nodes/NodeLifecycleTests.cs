using Ballast.Client.Events;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.TaintEviction;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Nodes;

[Collection(nameof(Idle))]
public sealed class NodeLifecycleTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly Cluster _cluster;
    private readonly HashSet<string> _alive = [];

    public NodeLifecycleTests() => _cluster = new(_time);

    [Fact]
    public async Task A_node_that_falls_silent_becomes_unknown_and_its_pods_leave_after_what_they_tolerate()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await AddPodAsync("patient", "node-1", tolerationSeconds: 60);
        await AddPodAsync("hasty", "node-1", tolerationSeconds: 0);
        await AddPodAsync("steadfast", "node-1", tolerationSeconds: null);
        await AddPodAsync("elsewhere", "node-2", tolerationSeconds: 0);
        await _cluster.RunAsync(c => new NodeLifecycleController(c), c => new TaintEvictionController(c));
        await PassAsync(TimeSpan.FromSeconds(20));
        Assert.True((await NodeAsync("node-1")).IsReady);
        _alive.Remove("node-1");
        await PassAsync(TimeSpan.FromSeconds(40));
        Assert.True((await NodeAsync("node-1")).IsReady);
        await PassAsync(TimeSpan.FromSeconds(20));
        var node = await NodeAsync("node-1");
        Assert.Equal(("Unknown", "NodeStatusUnknown"), (node.Condition("Ready")!.Status, node.Condition("Ready")!.Reason));
        Assert.Equal(["NoExecute", "NoSchedule"], node.Spec.Taints.Where(t => t.Key == Taints.Unreachable).Select(t => t.Effect).Order());
        await _cluster.UntilAsync(async () => await IsLeavingAsync("hasty"), "hasty to leave");
        Assert.False(await IsLeavingAsync("patient"));
        Assert.Equal("False", (await _cluster.GetAsync<V1Pod>("patient")).Status.Conditions.Single(c => c.Type == "Ready").Status);
        await PassAsync(TimeSpan.FromSeconds(65));
        await _cluster.UntilAsync(async () => await IsLeavingAsync("patient"), "patient to leave");
        Assert.False(await IsLeavingAsync("steadfast"));
        Assert.False(await IsLeavingAsync("elsewhere"));
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public async Task A_silent_node_gets_more_time_only_while_many_others_return(int others, bool isSpared)
    {
        var herd = Enumerable.Range(0, others).Select(number => $"node-{number}").ToList();
        foreach (var node in herd.Append("last"))
            await AddNodeAsync(node);
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        _alive.Clear();
        await PassAsync(TimeSpan.FromSeconds(30));
        _alive.UnionWith(herd);

        await PassAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(isSpared, (await NodeAsync("last")).IsReady);
        await PassAsync(TimeSpan.FromSeconds(25));
        Assert.False((await NodeAsync("last")).IsReady);
    }

    [Fact]
    public async Task A_new_leader_announces_only_new_nodes()
    {
        await AddNodeAsync("old");
        _time.Advance(TimeSpan.FromMinutes(2));
        await AddNodeAsync("new");
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await PassAsync(TimeSpan.FromSeconds(10));
        Assert.StartsWith("Normal RegisteredNode Node new ", await _cluster.Events.SingleAsync("*"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_of_leases_that_has_stalled_marks_no_node()
    {
        await AddNodeAsync("node-1");
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.PathAndQuery.Contains("/leases?watch=true", StringComparison.Ordinal))
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await PassAsync(TimeSpan.FromSeconds(120));
        Assert.Null((await NodeAsync("node-1")).Condition("Ready")!.Reason); // nobody has written it
    }

    [Fact]
    public async Task A_node_that_comes_back_in_time_keeps_its_pods()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await AddPodAsync("patient", "node-1", tolerationSeconds: 60);
        await _cluster.RunAsync(c => new NodeLifecycleController(c), c => new TaintEvictionController(c));
        _alive.Remove("node-1");
        await PassAsync(TimeSpan.FromSeconds(70));
        Assert.False((await NodeAsync("node-1")).IsReady);
        _alive.Add("node-1");
        await PassAsync(TimeSpan.FromSeconds(10));
        Assert.Empty((await NodeAsync("node-1")).Spec.Taints ?? []);
        await PassAsync(TimeSpan.FromSeconds(120));
        Assert.False(await IsLeavingAsync("patient"));
    }

    [Fact]
    public async Task A_kubelet_whose_node_is_not_ready_has_the_last_word_on_its_pods_until_it_falls_silent()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await AddPodAsync("serving", "node-1", tolerationSeconds: null);
        _alive.Remove("node-1");
        await _cluster.Client.Resources<V1Node>().MergePatchAsync(null, "node-1", Ready("False"), Cluster.Cancel, "status");
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await _cluster.UntilAsync(async () => !await IsServingAsync(), "the pod to be marked");

        await _cluster.Client.Resources<V1Pod>().MergePatchAsync("default", "serving", Ready("True"), Cluster.Cancel, "status");
        await PassAsync(TimeSpan.FromSeconds(30));
        Assert.True(await IsServingAsync());

        await PassAsync(TimeSpan.FromSeconds(60));
        await _cluster.UntilAsync(async () => !await IsServingAsync(), "the pod of the silent node to be marked");

        static object Ready(string status) => new { status = new { conditions = new[] { new { type = "Ready", status } } } };
        async Task<bool> IsServingAsync() => (await _cluster.GetAsync<V1Pod>("serving")).Status.Conditions[0].Status == "True";
    }

    [Fact]
    public async Task When_no_node_is_heard_of_nothing_is_evicted()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await AddPodAsync("hasty", "node-1", tolerationSeconds: 0);
        await _cluster.RunAsync(c => new NodeLifecycleController(c), c => new TaintEvictionController(c));
        await PassAsync(TimeSpan.FromSeconds(10));
        _alive.Clear();
        await PassAsync(TimeSpan.FromSeconds(200));
        Assert.Equal("Unknown", (await NodeAsync("node-1")).Condition("Ready")!.Status);
        Assert.DoesNotContain((await NodeAsync("node-1")).Spec.Taints, t => t.Effect == "NoExecute");
        Assert.False(await IsLeavingAsync("hasty"));
    }

    [Fact]
    public async Task Nodes_that_are_cut_off_together_lose_nothing_though_one_falls_silent_first()
    {
        foreach (var node in (string[])["node-1", "node-2", "node-3", "node-4"])
        {
            await AddNodeAsync(node);
            await AddPodAsync($"hasty-{node}", node, tolerationSeconds: 0);
        }
        await AddNodeAsync("control-plane", new V1Taint { Key = "node-role.kubernetes.io/control-plane", Effect = "NoSchedule" });
        await _cluster.RunAsync(c => new NodeLifecycleController(c), c => new TaintEvictionController(c));
        await PassAsync(TimeSpan.FromSeconds(20));
        _alive.Remove("node-1");
        await PassAsync(TimeSpan.FromSeconds(10));
        _alive.RemoveWhere(n => n != "control-plane");
        await PassAsync(TimeSpan.FromSeconds(120));
        Assert.Equal("Unknown", (await NodeAsync("node-4")).Condition("Ready")!.Status);
        _alive.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        await PassAsync(TimeSpan.FromSeconds(30));
        foreach (var pod in await _cluster.ListAsync<V1Pod>())
        {
            Assert.Null(pod.Metadata.DeletionTimestamp);
            Assert.Equal("True", pod.Status.Conditions.Single(c => c.Type == "Ready").Status); // services kept it all the time
        }
    }

    [Theory]
    [InlineData(120, 30)]
    [InlineData(35, 5)] // Only the first to fall silent has been judged.
    public async Task Nodes_that_were_cut_off_together_need_not_return_together(int cutOff, int late)
    {
        foreach (var node in (string[])["node-1", "node-2", "node-3"])
        {
            await AddNodeAsync(node);
            await AddPodAsync($"hasty-{node}", node, tolerationSeconds: 0);
        }
        await _cluster.RunAsync(c => new NodeLifecycleController(c), c => new TaintEvictionController(c));
        _alive.Clear();
        _alive.Add("node-1");
        await PassAsync(TimeSpan.FromSeconds(25));
        _alive.Clear();
        await PassAsync(TimeSpan.FromSeconds(cutOff));
        Assert.False((await NodeAsync("node-2")).IsReady);
        _alive.Add("node-1");
        await PassAsync(TimeSpan.FromSeconds(late));
        _alive.Add("node-2");
        await PassAsync(TimeSpan.FromSeconds(60));
        Assert.False(await IsLeavingAsync("hasty-node-2"));
        Assert.Equal("True", (await _cluster.GetAsync<V1Pod>("hasty-node-2")).Status.Conditions.Single(c => c.Type == "Ready").Status);
        await _cluster.UntilAsync(() => IsLeavingAsync("hasty-node-3"), "the pod of the node that stays away to leave");
    }

    [Fact]
    public async Task A_short_silence_of_the_others_does_not_give_a_dead_node_its_time_again()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        _alive.Remove("node-1");
        await PassAsync(TimeSpan.FromSeconds(70));
        var taint = Assert.Single((await NodeAsync("node-1")).NoExecuteTaints);
        _alive.Remove("node-2");
        await PassAsync(TimeSpan.FromSeconds(30)); // longer than usual, too short to be judged
        Assert.True((await NodeAsync("node-2")).IsReady);
        Assert.Equal(taint.TimeAdded, Assert.Single((await NodeAsync("node-1")).NoExecuteTaints).TimeAdded);
        await PassAsync(TimeSpan.FromSeconds(40));
        Assert.False((await NodeAsync("node-2")).IsReady);
        Assert.Empty((await NodeAsync("node-1")).NoExecuteTaints); // now all are lost
    }

    [Fact]
    public async Task Nobody_is_judged_by_a_time_in_which_nobody_listened()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        var marked = false;
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Put && request.RequestUri!.AbsolutePath.EndsWith("/status", StringComparison.Ordinal))
                marked |= (await request.Content!.ReadAsStringAsync(cancel)).Contains("NodeStatusUnknown", StringComparison.Ordinal);
            return null;
        };
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await PassAsync(TimeSpan.FromSeconds(20));
        _time.Advance(TimeSpan.FromMinutes(10)); // the host stood still, and so did everybody's heartbeats
        await Idle.WaitAsync();
        await PassAsync(TimeSpan.FromSeconds(20));
        Assert.False(marked);
    }

    [Fact]
    public async Task A_node_is_tainted_in_the_round_that_finds_it_silent()
    {
        await AddNodeAsync("node-1");
        await AddNodeAsync("node-2");
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await PassAsync(TimeSpan.FromSeconds(20));
        _alive.Remove("node-1");

        await _cluster.UntilAsync(
            async () =>
            {
                await PassAsync(TimeSpan.FromSeconds(5));
                return !(await NodeAsync("node-1")).IsReady;
            },
            "its silence"
        );
        _time.Advance(TimeSpan.FromSeconds(1));

        await _cluster.UntilAsync(
            async () => (await NodeAsync("node-1")).Spec.Taints?.Any(t => t.Effect == "NoExecute") == true,
            "the taint"
        );
    }

    [Fact]
    public async Task An_event_names_the_version_of_a_node_that_came_in_a_list()
    {
        await AddNodeAsync("new");
        await using var events = new EventRecorder(_cluster.Client, "node-controller", "", TimeProvider.System, NullLogger.Instance);
        await _cluster.RunAsync(c => new NodeLifecycleController(c with { Events = events }));
        await PassAsync(TimeSpan.FromSeconds(10));
        await _cluster.UntilAsync(
            async () => await _cluster.ListAsync<Corev1Event>() is [{ InvolvedObject.ApiVersion: "v1" }],
            "the event"
        );
    }

    [Fact]
    public async Task A_node_that_is_cordoned_or_uncordoned_is_answered_before_the_clock_moves()
    {
        await AddNodeAsync("node-1");
        await _cluster.RunAsync(c => new NodeLifecycleController(c));
        await CordonAsync(true);
        await _cluster.UntilAsync(
            async () => (await NodeAsync("node-1")).Spec.Taints is [{ Key: Taints.Unschedulable, Effect: "NoSchedule" }],
            "the taint of a cordoned node"
        );
        await CordonAsync(false);
        await _cluster.UntilAsync(async () => (await NodeAsync("node-1")).Spec.Taints is null or [], "the taint to go");

        Task CordonAsync(bool unschedulable) =>
            _cluster.Client.Resources<V1Node>().MergePatchAsync(null, "node-1", new { spec = new { unschedulable } }, Cluster.Cancel);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Lets time pass a second at a time, with the kubelets that live renewing their leases.</summary>
    private async Task PassAsync(TimeSpan time)
    {
        for (var second = 0; second < time.TotalSeconds; second++)
        {
            foreach (var node in _alive.Where(_ => second % 5 == 0))
                await BeatAsync(node);
            await Idle.WaitAsync();
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        await Idle.WaitAsync();
    }

    private async Task BeatAsync(string node)
    {
        await _cluster
            .Client.Resources<V1Lease>()
            .MergePatchAsync("kube-node-lease", node, new { spec = new { renewTime = _time.GetUtcNow().UtcDateTime } }, Cluster.Cancel);
        var ready = new[]
        {
            new
            {
                type = "Ready",
                status = "True",
                reason = "KubeletReady",
            },
        };
        if (!(await NodeAsync(node)).IsReady)
            await _cluster
                .Client.Resources<V1Node>()
                .MergePatchAsync(null, node, new { status = new { conditions = ready } }, Cluster.Cancel, "status");
    }

    private async Task AddNodeAsync(string name, params V1Taint[] taints)
    {
        await _cluster
            .Client.Resources<V1Node>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = name },
                    Spec = new() { Taints = taints },
                    Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
                },
                Cluster.Cancel
            );
        await _cluster
            .Client.Resources<V1Lease>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = name, NamespaceProperty = "kube-node-lease" },
                    Spec = new() { HolderIdentity = name },
                },
                Cluster.Cancel
            );
        _alive.Add(name);
    }

    private async Task AddPodAsync(string name, string node, int? tolerationSeconds)
    {
        var pod = Make.Pod(name, name);
        pod.Spec.NodeName = node;
        pod.Spec.Tolerations =
        [
            new()
            {
                OperatorProperty = "Exists",
                Effect = "NoExecute",
                TolerationSeconds = tolerationSeconds,
            },
        ];
        pod.Status = new() { Phase = "Running", Conditions = [new() { Type = "Ready", Status = "True" }] };
        await _cluster.Client.Resources<V1Pod>().CreateAsync(pod, Cluster.Cancel);
    }

    private Task<V1Node> NodeAsync(string name) => _cluster.GetAsync<V1Node>(name, null);

    private async Task<bool> IsLeavingAsync(string pod) => (await _cluster.GetAsync<V1Pod>(pod)).Metadata.DeletionTimestamp is not null;
}
