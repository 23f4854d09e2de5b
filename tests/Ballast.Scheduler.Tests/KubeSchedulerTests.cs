using System.Net;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Scheduler.Configuration;
using Ballast.Testing;
using Ballast.Testing.Api;
using Ballast.Testing.Events;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Scheduler.Tests;

/// <summary>The whole scheduler against an API in memory.</summary>
public sealed class KubeSchedulerTests : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly InMemoryApiServer _api = new();
    private readonly ApiClient _client;
    private readonly EventRecorder _events;
    private readonly KubeScheduler _scheduler;
    private Task _leading = Task.CompletedTask;

    public KubeSchedulerTests()
    {
        _client = _api.CreateClient();
        _events = new(_client, "default-scheduler", "", TimeProvider.System, NullLogger.Instance);
        _scheduler = new(new SchedulerConfiguration(), _client, _events, new Random(1), TimeProvider.System, NullLoggerFactory.Instance);
    }

    [Fact]
    public async Task Binds_a_pod_and_says_so()
    {
        await CreateAsync(Make.Node("a"));
        Start();
        await CreateAsync(Make.Pod("p"));
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Spec.NodeName == "a");
        await EventAsync("Scheduled", "Successfully assigned default/p to a");
    }

    [Fact]
    public async Task Says_why_no_node_takes_a_pod_in_upstreams_words_and_binds_it_once_one_does()
    {
        for (var i = 1; i <= 3; i++)
            await CreateAsync(Make.Node($"cp-{i}").Tainted("node-role.kubernetes.io/control-plane"));
        for (var i = 1; i <= 2; i++)
            await CreateAsync(Make.Node($"worker-{i}", cpu: "1"));
        await CreateAsync(Make.Pod("x", "800m", node: "worker-1"));
        await CreateAsync(Make.Pod("y", "800m", node: "worker-2"));
        Start();
        await CreateAsync(Make.Pod("p", "500m"));
        const string Why =
            "0/5 nodes are available: 2 Insufficient cpu, 3 node(s) had untolerated taint(s). "
            + "no new claims to deallocate, preemption: 0/5 nodes are available: 2 No preemption victims found for incoming pod, 3 Preemption is not helpful for "
            + "scheduling.";
        await EventAsync("FailedScheduling", Why);
        await Eventually.TrueAsync(
            async () =>
                (await PodAsync("p"))!.Status.Conditions?.SingleOrDefault()
                    is { Type: "PodScheduled", Status: "False", Reason: "Unschedulable", Message: Why, ObservedGeneration: 1 },
            "the condition"
        );

        await _client
            .Resources<V1Pod>()
            .DeleteAsync("default", "x", new() { GracePeriodSeconds = 0 }, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Spec.NodeName == "worker-1", "bound in the room that became free");
    }

    [Fact]
    public async Task A_new_leader_whose_watch_lags_does_not_give_away_what_its_predecessor_gave_away()
    {
        var lagging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _api.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.PathAndQuery.Contains("/pods?watch", StringComparison.Ordinal) && lagging.TrySetResult())
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("p", "800m"));
        await _scheduler.StartAsync(_stop.Token);
        await lagging.Task;
        await CreateAsync(Make.Pod("unseen", "800m", node: "a"));
        _leading = _scheduler.LeadAsync(_stop.Token);
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Status.Conditions is [{ Reason: "Unschedulable" }], "the refusal");
    }

    [Fact]
    public async Task A_pod_whose_binding_a_term_has_interrupted_is_bound_in_the_next()
    {
        var binding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _api.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath.EndsWith("/binding", StringComparison.Ordinal) && binding.TrySetResult())
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("p", "800m"));
        await _scheduler.StartAsync(_stop.Token);
        using var term = new CancellationTokenSource();
        var first = _scheduler.LeadAsync(term.Token);
        await binding.Task;
        await term.CancelAsync();
        await first;

        _leading = _scheduler.LeadAsync(_stop.Token);

        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Spec.NodeName == "a", "the binding");
    }

    [Fact]
    public async Task A_nomination_that_moves_to_another_node_frees_the_room()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("urgent", "800m", priority: 9, with: p => p.Spec.SchedulingGates = [new() { Name = "wait" }]));
        await NominateAsync("a");
        Start();
        await CreateAsync(Make.Pod("p", "800m"));
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Status.Conditions is [{ Reason: "Unschedulable" }], "the refusal");
        await NominateAsync("b");
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Spec.NodeName == "a", "bound in the room that became free");

        Task NominateAsync(string nominatedNodeName) =>
            _client
                .Resources<V1Pod>()
                .MergePatchAsync("default", "urgent", new { status = new { nominatedNodeName } }, _stop.Token, "status");
    }

    [Fact]
    public async Task Without_nodes_it_says_that()
    {
        Start();
        await CreateAsync(Make.Pod("p"));
        await EventAsync("FailedScheduling", "no nodes available to schedule pods");
    }

    [Fact]
    public async Task Makes_room_for_a_more_important_pod_where_it_hurts_least()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Node("b", cpu: "1"));
        await CreateAsync(Make.Pod("on-a", "800m", priority: 5, node: "a"));
        await CreateAsync(Make.Pod("on-b", "800m", priority: 1, node: "b"));
        Start();
        await CreateAsync(Make.Pod("urgent", "800m", priority: 100));
        await Eventually.TrueAsync(async () => (await PodAsync("urgent"))!.Status.NominatedNodeName == "b", "urgent is nominated");
        await EventAsync(
            "FailedScheduling",
            "0/2 nodes are available: 2 Insufficient cpu. preemption: found a potential placement for pod on node b, preempting 1 victims"
        );
        await ConfirmPreemptionAsync("on-b");
        await Eventually.TrueAsync(async () => (await PodAsync("urgent"))!.Spec.NodeName == "b", "urgent is bound");
        Assert.Null((await PodAsync("on-a"))!.Metadata.DeletionTimestamp);
        var urgent = await PodAsync("urgent");
        await EventAsync("Preempted", $"Preempted by pod {urgent!.Metadata.Uid} on node b");
    }

    [Fact]
    public async Task A_victim_is_not_deleted_before_it_has_its_condition()
    {
        var writes = 0;
        _api.Intercept = (request, _) =>
            request.RequestUri!.AbsolutePath.EndsWith("/victim/status", StringComparison.Ordinal) && Interlocked.Increment(ref writes) == 1
                ? Task.FromResult<HttpResponseMessage?>(new(HttpStatusCode.InternalServerError))
                : Task.FromResult<HttpResponseMessage?>(null);
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("victim", "800m", node: "a"));
        Start();
        await CreateAsync(Make.Pod("urgent", "800m", priority: 100));
        await ConfirmPreemptionAsync("victim");
    }

    [Fact]
    public async Task The_same_refusal_of_a_changed_pod_has_the_new_generation()
    {
        await CreateAsync(Make.Node("a").Tainted("k"));
        Start();
        await CreateAsync(Make.Pod("p"));
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Status.Conditions is [{ ObservedGeneration: 1 }], "the refusal");
        var pod = (await PodAsync("p"))!;
        pod.Spec.Tolerations = [new() { Key = "other", OperatorProperty = "Exists" }];
        await _client.Resources<V1Pod>().UpdateAsync(pod, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Status.Conditions is [{ ObservedGeneration: 2 }], "the second");
    }

    [Fact]
    public async Task Spares_pods_that_a_disruption_budget_protects()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Node("b", cpu: "1"));
        await CreateAsync(Make.Pod("protected", "800m", priority: 1, node: "a", labels: "app=db"));
        await CreateAsync(Make.Pod("other", "800m", priority: 5, node: "b"));
        _ = await _client
            .Resources<V1PodDisruptionBudget>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "db", NamespaceProperty = "default" },
                    Spec = new() { Selector = new() { MatchLabels = new Dictionary<string, string> { ["app"] = "db" } } },
                    Status = new() { DisruptionsAllowed = 0 },
                },
                TestContext.Current.CancellationToken
            );
        Start();
        await CreateAsync(Make.Pod("urgent", "800m", priority: 100));
        await ConfirmPreemptionAsync("other");
        await Eventually.TrueAsync(async () => (await PodAsync("urgent"))!.Spec.NodeName == "b", "urgent is bound");
        Assert.Null((await PodAsync("protected"))!.Metadata.DeletionTimestamp);
    }

    [Fact]
    public async Task A_pod_that_may_not_preempt_waits()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("there", "800m", priority: 1, node: "a"));
        Start();
        await CreateAsync(Make.Pod("polite", "800m", priority: 100, with: p => p.Spec.PreemptionPolicy = "Never"));
        await EventAsync(
            "FailedScheduling",
            "0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: not eligible due to preemptionPolicy=Never."
        );
        Assert.Null((await PodAsync("there"))!.Metadata.DeletionTimestamp);
    }

    [Fact]
    public async Task Leaves_other_schedulers_pods_alone()
    {
        await CreateAsync(Make.Node("a"));
        Start();
        await CreateAsync(Make.Pod("theirs", with: p => p.Spec.SchedulerName = "other"));
        await CreateAsync(Make.Pod("ours"));
        await Eventually.TrueAsync(async () => (await PodAsync("ours"))!.Spec.NodeName == "a");
        Assert.Null((await PodAsync("theirs"))!.Spec.NodeName);
    }

    [Fact]
    public async Task Each_profile_decides_for_its_own_pods_with_its_own_plugins()
    {
        var configuration = Configuration.ConfigurationFileTests.Parse(
            """
            apiVersion: kubescheduler.config.k8s.io/v1
            kind: KubeSchedulerConfiguration
            profiles:
            - schedulerName: default-scheduler
            - schedulerName: bold
              plugins:
                filter:
                  disabled: [{name: TaintToleration}]
            """
        );
        using var scheduler = new KubeScheduler(
            configuration,
            _client,
            _events,
            new Random(1),
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
        _ = scheduler.StartAsync(_stop.Token);
        _leading = scheduler.LeadAsync(_stop.Token);
        await CreateAsync(Make.Node("a").Tainted("k", "v"));
        await CreateAsync(Make.Pod("careful"));
        await CreateAsync(Make.Pod("bold", with: p => p.Spec.SchedulerName = "bold"));
        await CreateAsync(Make.Pod("theirs", with: p => p.Spec.SchedulerName = "other"));
        await Eventually.TrueAsync(async () => (await PodAsync("bold"))!.Spec.NodeName == "a");
        await EventAsync(
            "FailedScheduling",
            "0/1 nodes are available: 1 node(s) had untolerated taint(s). no new claims to deallocate, preemption: 0/1 nodes are available: 1 Preemption is not "
                + "helpful for scheduling."
        );
        Assert.Null((await PodAsync("theirs"))!.Spec.NodeName);
        await _stop.CancelAsync();
        await _leading;
    }

    [Fact]
    public async Task A_pod_that_takes_promised_room_takes_the_promise_too()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("there", "800m", priority: 1, node: "a"));
        Start();
        await CreateAsync(Make.Pod("first", "800m", priority: 10));
        await Eventually.TrueAsync(async () => (await PodAsync("first"))!.Status.NominatedNodeName == "a", "first is nominated");
        await CreateAsync(Make.Pod("second", "800m", priority: 100));
        await ConfirmPreemptionAsync("there");
        await Eventually.TrueAsync(async () => (await PodAsync("second"))!.Spec.NodeName == "a", "the more important pod is bound");
        await Eventually.TrueAsync(
            async () => string.IsNullOrEmpty((await PodAsync("first"))!.Status.NominatedNodeName),
            "nothing is promised to the other any more"
        );
    }

    [Fact]
    public async Task A_nomination_that_is_cleared_lets_others_have_the_room()
    {
        await CreateAsync(Make.Node("a", cpu: "1"));
        var gated = Make.Pod("gated", "800m", with: p => p.Spec.SchedulingGates = [new() { Name = "wait" }]);
        gated.Status.NominatedNodeName = "a";
        await CreateAsync(gated);
        Start();
        await CreateAsync(Make.Pod("p", "800m"));
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Status.Conditions is [{ Reason: "Unschedulable" }], "the refusal");

        gated = (await PodAsync("gated"))!;
        gated.Status.NominatedNodeName = null;
        await _client.Resources<V1Pod>().UpdateStatusAsync(gated, TestContext.Current.CancellationToken);
        await Eventually.TrueAsync(async () => (await PodAsync("p"))!.Spec.NodeName == "a", "p is bound");
    }

    [Fact]
    public async Task Nodes_need_not_have_a_resource_that_an_extender_tells_the_scheduler_to_ignore()
    {
        ManagedResource[] managed =
        [
            new() { Name = "example.com/ignored", IgnoredByScheduler = true },
            new() { Name = "example.com/counted" },
        ];
        using var scheduler = new KubeScheduler(
            new() { Extenders = [new() { UrlPrefix = "http://extender", ManagedResources = managed }] },
            _client,
            _events,
            new Random(1),
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
        await CreateAsync(Make.Node("a"));
        foreach (var name in (string[])["ignored", "counted"])
            await CreateAsync(Make.Pod(name, with: p => p.Spec.Containers[0].Resources.Requests[$"example.com/{name}"] = new("1")));
        _ = scheduler.StartAsync(_stop.Token);
        _leading = scheduler.LeadAsync(_stop.Token);
        try
        {
            await Eventually.TrueAsync(async () => (await PodAsync("ignored"))!.Spec.NodeName == "a");
            await Eventually.TrueAsync(async () => (await PodAsync("counted"))!.Status.Conditions is [{ Reason: "Unschedulable" }]);
        }
        finally
        {
            await _stop.CancelAsync();
            await _leading;
        }
    }

    [Fact]
    public async Task A_slow_preemption_is_not_repeated_and_its_pod_is_bound_before_the_deletion_is_answered()
    {
        var (deletions, answer) = (0, new TaskCompletionSource());
        _api.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Delete && Interlocked.Increment(ref deletions) == 1)
                await answer.Task.WaitAsync(cancel);
            return null;
        };
        await CreateAsync(Make.Node("a", cpu: "1"));
        await CreateAsync(Make.Pod("victim", "800m", node: "a"));
        await CreateAsync(Make.Pod("urgent", "800m", priority: 100));
        Start();
        await Eventually.TrueAsync(() => Volatile.Read(ref deletions) == 1, "the preemption");

        // Each pod that ends would bring the preemptor back.
        foreach (var name in (string[])["q", "r", "s"])
        {
            await CreateAsync(Make.Pod(name));
            await Eventually.TrueAsync(async () => (await PodAsync(name))!.Spec.NodeName == "a", $"{name} is bound");
            await _client.Resources<V1Pod>().MergePatchAsync("default", name, """{"status": {"phase": "Failed"}}""", _stop.Token, "status");
        }
        Assert.Equal(1, deletions);

        await _client.Resources<V1Pod>().DeleteAsync("default", "victim", new() { GracePeriodSeconds = 0 }, _stop.Token);
        await Eventually.TrueAsync(async () => (await PodAsync("urgent"))!.Spec.NodeName == "a", "the preemptor is bound");
        answer.SetResult();
    }

    [Fact]
    public async Task Binds_hundreds_of_pods_evenly()
    {
        for (var i = 0; i < 20; i++)
            await CreateAsync(Make.Node($"n{i}"));
        Start();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => CreateAsync(Make.Pod($"p{i}", "100m", "64Mi"))));
        IList<V1Pod> pods = [];
        await Eventually.TrueAsync(
            async () =>
            {
                pods = (await _client.Resources<V1Pod>().ListAsync(ListScope.All, TestContext.Current.CancellationToken)).Items;
                return pods.All(p => p.Spec.NodeName is not null);
            },
            "all are bound"
        );
        Assert.All(pods.CountBy(p => p.Spec.NodeName), n => Assert.InRange(n.Value, 8, 12));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _leading;
        await _events.DisposeAsync();
        _scheduler.Dispose();
        _client.Dispose();
        _api.Dispose();
        _stop.Dispose();
    }

    private void Start()
    {
        _ = _scheduler.StartAsync(_stop.Token);
        _leading = _scheduler.LeadAsync(_stop.Token);
    }

    private Task CreateAsync(V1Node node) => _client.Resources<V1Node>().CreateAsync(node, TestContext.Current.CancellationToken);

    private Task CreateAsync(V1Pod pod)
    {
        pod.Metadata.Uid = null;
        return _client.Resources<V1Pod>().CreateAsync(pod, TestContext.Current.CancellationToken);
    }

    /// <summary>Plays the kubelet, which has the last word on a deletion.</summary>
    private async Task ConfirmPreemptionAsync(string name)
    {
        await Eventually.TrueAsync(async () => (await PodAsync(name))!.Metadata.DeletionTimestamp is not null, $"{name} is being deleted");
        var condition = (await PodAsync(name))!.Status.Conditions.Single(c => c.Type == "DisruptionTarget");
        Assert.Equal(1, condition.ObservedGeneration);
        Assert.Equal(
            ("True", "PreemptionByScheduler", "default-scheduler: preempting to accommodate a higher priority pod"),
            (condition.Status, condition.Reason, condition.Message)
        );
        await _client
            .Resources<V1Pod>()
            .DeleteAsync("default", name, new() { GracePeriodSeconds = 0 }, TestContext.Current.CancellationToken);
    }

    private Task<V1Pod?> PodAsync(string name) =>
        _client.Resources<V1Pod>().FindAsync("default", name, TestContext.Current.CancellationToken);

    private async Task EventAsync(string reason, string message) => await ExpectedEvents.In(_client).UntilAsync($"* {reason} {message}");
}
