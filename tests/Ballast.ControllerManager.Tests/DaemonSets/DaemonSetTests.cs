using Ballast.ControllerManager.DaemonSets;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.DaemonSets;

public sealed class DaemonSetTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Cluster _cluster;

    public DaemonSetTests() => _cluster = new(_time);

    [Fact]
    public async Task Every_node_has_its_pod_also_those_that_come_and_change()
    {
        await StartAsync("a", "b");
        var set = Make.DaemonSet("agent");
        set.Spec.Template.Spec.NodeSelector = new Dictionary<string, string> { ["zone"] = "here" };
        await CreateAsync(set);
        var status = await StatusAsync(s =>
            s
                is {
                    DesiredNumberScheduled: 2,
                    CurrentNumberScheduled: 2,
                    NumberAvailable: 2,
                    UpdatedNumberScheduled: 2,
                    NumberReady: 2,
                    NumberUnavailable: 0
                }
        );
        Assert.Equal(1, status.ObservedGeneration);
        Assert.Equal(["a", "b"], await NodesAsync());
        Assert.Equal(2, (await _cluster.Events.UntilAsync("Normal SuccessfulCreate Created pod: agent-*", 2)).Count);

        await _cluster.Client.Resources<V1Node>().CreateAsync(Make.Node("c", "here"), Cluster.Cancel);
        await StatusAsync(s => s.NumberAvailable == 3);
        await _cluster
            .Client.Resources<V1Node>()
            .MergePatchAsync(null, "a", new { metadata = new { labels = new { zone = "there" } } }, Cluster.Cancel);
        await StatusAsync(s => s is { DesiredNumberScheduled: 2, NumberMisscheduled: 0, NumberAvailable: 2 });
        await UntilAsync(async () => (await NodesAsync()).SequenceEqual(["b", "c"]), "a to be left");
        await _cluster.Client.Resources<V1Node>().DeleteAsync(null, "b", null, Cluster.Cancel);
        await StatusAsync(s => s.DesiredNumberScheduled == 1);
    }

    [Fact]
    public async Task An_update_rolls_and_undo_takes_the_former_revision()
    {
        await StartAsync("a", "b", "c");
        await CreateAsync(Make.DaemonSet("agent"));
        await StatusAsync(s => s.NumberAvailable == 3);
        var first = Assert.Single(await _cluster.ListAsync<V1ControllerRevision>());
        Assert.Equal($"agent-{first.Metadata.Labels["controller-revision-hash"]}", first.Metadata.Name);
        await SetImageAsync("app:2");
        await StatusAsync(s => s is { ObservedGeneration: 2, UpdatedNumberScheduled: 3, NumberAvailable: 3 });
        Assert.All(await _cluster.ListAsync<V1Pod>(), p => Assert.Equal("app:2", p.Spec.Containers[0].Image));
        await SetImageAsync("app:1");
        await StatusAsync(s => s is { ObservedGeneration: 3, UpdatedNumberScheduled: 3, NumberAvailable: 3 });
        Assert.Equal([2, 3], (await _cluster.ListAsync<V1ControllerRevision>()).Select(r => r.Revision).Order());
        Assert.Equal(3, (await _cluster.GetAsync<V1ControllerRevision>(first.Metadata.Name)).Revision);
        Assert.All(await _cluster.ListAsync<V1Pod>(), p =>
            Assert.Equal(first.Metadata.Labels["controller-revision-hash"], p.Metadata.Labels["controller-revision-hash"])
        );
    }

    [Fact]
    public async Task With_a_surge_no_node_is_without_a_ready_pod()
    {
        await StartAsync("a", "b", "c");
        await CreateAsync(Make.DaemonSet("agent", "0", "1"));
        await StatusAsync(s => s.NumberAvailable == 3);
        using var watching = new CancellationTokenSource();
        var fewest = int.MaxValue;
        var observe = Task.Run(
            async () =>
            {
                while (!watching.IsCancellationRequested)
                {
                    var ready = (await _cluster.ListAsync<V1Pod>()).Where(p =>
                        p.Metadata.DeletionTimestamp is null && p.Status?.Conditions is { Count: > 0 }
                    );
                    fewest = Math.Min(fewest, ready.Select(p => p.Spec.NodeName).Distinct().Count());
                }
            },
            Cluster.Cancel
        );
        await SetImageAsync("app:2");
        await StatusAsync(s => s is { ObservedGeneration: 2, UpdatedNumberScheduled: 3, NumberAvailable: 3 });
        await UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 3, "three pods");
        await watching.CancelAsync();
        await observe;
        Assert.Equal(3, fewest);
    }

    [Fact]
    public async Task Failed_pods_are_replaced_ever_more_slowly()
    {
        _cluster.BecomesReady = _ => false;
        await StartAsync("a");
        await CreateAsync(Make.DaemonSet("agent"));
        await FailAsync(1); // the first is replaced at once
        await FailAsync(2);
        await UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()) is [{ Status.Phase: "Failed" }], "the second failure");
        await SettledAsync();
        const string Killed = "Warning FailedDaemonPod Found failed daemon pod default/agent-*";
        await _cluster.Events.SingleAsync(Killed);
        await _cluster.Events.UntilAsync(Killed, 2, meanwhile: () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task A_pod_that_has_succeeded_is_replaced()
    {
        await StartAsync("a");
        await CreateAsync(Make.DaemonSet("agent"));
        await StatusAsync(s => s.NumberAvailable == 1);
        var name = Assert.Single(await _cluster.ListAsync<V1Pod>()).Metadata.Name;
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", name, new { status = new { phase = "Succeeded" } }, Cluster.Cancel, "status");
        await UntilAsync(async () => await _cluster.ListAsync<V1Pod>() is [var only] && only.Metadata.Name != name, "another pod");
        await _cluster.Events.UntilAsync(
            $"Normal SucceededDaemonPod Found succeeded daemon pod default/{name} on node a, will try to delete it"
        );
    }

    [Fact]
    public async Task Bad_sets_keep_nobody_else_from_running()
    {
        _cluster.Refuse = pod => pod.Metadata.GenerateName == "refused-" ? "exceeded quota" : null;
        await StartAsync("a");
        var selector = Make.DaemonSet("selector");
        selector.Spec.Selector = new() { MatchExpressions = [new() { Key = "a b", OperatorProperty = "Maybe" }] };
        var everything = Make.DaemonSet("everything");
        everything.Spec.Selector = new();
        var forever = Make.DaemonSet("forever");
        forever.Spec.MinReadySeconds = int.MaxValue;
        foreach (var bad in (V1DaemonSet[])[selector, everything, forever, Make.DaemonSet("refused"), Make.DaemonSet("share", "many%")])
            await CreateAsync(bad);
        await _cluster.Events.UntilAsync("Warning FailedCreate Error creating: exceeded quota");
        await _cluster.Events.UntilAsync("Warning SelectingAll This daemon set is selecting all pods. A non-empty selector is required.");
        await CreateAsync(Make.DaemonSet("agent"));
        await StatusAsync(s => s.NumberAvailable == 1);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Time goes on a little: syncs that failed are tried again.</summary>
    private Task UntilAsync(Func<Task<bool>> holds, string what) =>
        _cluster.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
                return holds();
            },
            what
        );

    private async Task StartAsync(params string[] nodes)
    {
        foreach (var node in nodes)
            await _cluster.Client.Resources<V1Node>().CreateAsync(Make.Node(node, "here"), Cluster.Cancel);
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new DaemonSetController(c));
    }

    private Task CreateAsync(V1DaemonSet set) => _cluster.Client.Resources<V1DaemonSet>().CreateAsync(set, Cluster.Cancel);

    private Task SetImageAsync(string image) =>
        _cluster
            .Client.Resources<V1DaemonSet>()
            .MergePatchAsync("default", "agent", new { spec = new { template = Make.Template("agent", image) } }, Cluster.Cancel);

    private async Task<V1DaemonSetStatus> StatusAsync(Func<V1DaemonSetStatus, bool> holds)
    {
        V1DaemonSetStatus? status = null;
        await UntilAsync(
            async () => (status = (await _cluster.GetAsync<V1DaemonSet>("agent")).Status) is not null && holds(status),
            "the status"
        );
        return status!;
    }

    private async Task<IEnumerable<string>> NodesAsync() =>
        (await _cluster.ListAsync<V1Pod>())
            .Where(p => p.Metadata.DeletionTimestamp is null)
            .Select(p => p.Spec.NodeName)
            .Order(StringComparer.Ordinal);

    /// <summary>Lets the node refuse the pod, once the set has made as many.</summary>
    private async Task FailAsync(int created)
    {
        await _cluster.Events.UntilAsync("Normal SuccessfulCreate *", created);
        var pod = Assert.Single(await _cluster.ListAsync<V1Pod>());
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync(
                "default",
                pod.Metadata.Name,
                new { status = new { phase = "Failed", reason = "OutOfcpu" } },
                Cluster.Cancel,
                "status"
            );
    }

    /// <summary>Ends when the controller has done a sync that began later than this call: it puts the status right at its end.</summary>
    private async Task SettledAsync()
    {
        await _cluster
            .Client.Resources<V1DaemonSet>()
            .MergePatchAsync("default", "agent", new { status = new { numberMisscheduled = 42 } }, Cluster.Cancel, "status");
        await StatusAsync(s => s.NumberMisscheduled == 0);
    }
}
