using Ballast.ControllerManager.HorizontalPodAutoscalers;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.HorizontalPodAutoscalers;

public sealed class ReplicaCalculatorTests
{
    private static readonly DateTime Now = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData(3, new long[] { 300, 500, 700 }, 30, 5, 50)] // 50 % of 1 CPU each, where 30 % are wanted
    [InlineData(3, new long[] { 300, 300, 330 }, 30, 3, 31)] // within the tolerance
    [InlineData(5, new long[] { 100, 100, 100, 100, 100 }, 50, 1, 10)]
    [InlineData(3, new long[] { 1000, 1000, 1000 }, 100, 3, 100)]
    [InlineData(1, new long[] { 30_000_000_000 }, 1, int.MaxValue, int.MaxValue)]
    public void Replicas_follow_the_utilization(int current, long[] used, int target, int replicas, int utilization)
    {
        var pods = Pods(used.Length);

        var proposal = Calculator(current).ForPods(Metrics(used), pods, new UtilizationTarget(target, pods, "cpu", null), isCpu: true);

        Assert.Equal((replicas, utilization), (proposal.Replicas, proposal.Utilization));
    }

    [Theory]
    [InlineData(4, new long[] { 100, 100, 100 }, 200, 3)] // too few are busy; the silent one is taken to be, at its target
    [InlineData(4, new long[] { 300, 300, 300 }, 200, 5)] // too many are busy; the silent one is taken to idle: ceil(1.125 * 4)
    [InlineData(4, new long[] { 210, 210, 210 }, 200, 4)] // within the tolerance, with the silent one even more
    public void A_pod_without_metrics_speaks_against_a_change(int current, long[] values, long target, int replicas)
    {
        var proposal = Calculator(current).ForPods(Metrics(values), Pods(values.Length + 1), new ValueTarget(target), isCpu: false);

        Assert.Equal(replicas, proposal.Replicas);
    }

    [Fact]
    public void A_starting_pods_cpu_says_nothing()
    {
        var pods = Pods(3);
        pods[2] = pods[2] with { Status = Status(started: Now.AddSeconds(-20), ready: "False", since: Now.AddSeconds(-20)) };

        // Two pods at 60 % of 50 %; the third would make it 75 %, and counts as idle: 40 %, which points the other way.
        var proposal = Calculator(3).ForPods(Metrics([600, 600, 1050]), pods, new UtilizationTarget(50, pods, "cpu", null), isCpu: true);

        Assert.Equal((3, 60), (proposal.Replicas, proposal.Utilization));
    }

    [Fact]
    public void A_metric_without_any_value_is_an_error_in_upstreams_words()
    {
        var pods = Pods(1);
        pods[0] = pods[0] with { Status = new() { Phase = "Pending" } };

        var error = Assert.Throws<MetricException>(() => Calculator(1).ForPods(Metrics([1]), pods, new ValueTarget(1), isCpu: false));

        Assert.Equal("did not receive metrics for targeted pods (pods might be unready)", error.Message);
    }

    [Fact]
    public void A_container_without_a_request_has_no_utilization()
    {
        var pods = new[] { Pods(1)[0] with { Spec = Make.Pod("pod-0", "app").Spec } };

        var error = Assert.Throws<MetricException>(() =>
            Calculator(1).ForPods(Metrics([1]), pods, new UtilizationTarget(50, pods, "cpu", null), isCpu: false)
        );

        Assert.Equal("missing request for cpu in container app of Pod pod-0", error.Message);
    }

    [Theory]
    [InlineData(2, 20_000, 10_000, 4)]
    [InlineData(2, 10_900, 10_000, 2)]
    [InlineData(0, 15_000, 10_000, 2)]
    [InlineData(0, 0, 10_000, 0)]
    [InlineData(2, long.MaxValue, 1, int.MaxValue)]
    public void A_value_of_something_else_scales_the_ready_pods(int current, long value, long target, int replicas) =>
        Assert.Equal(replicas, Calculator(current).ForValue(value, target, Pods(2)).Replicas);

    [Theory]
    [InlineData(3, 350_000, 100_000, 4, 116_667)]
    [InlineData(3, 320_000, 100_000, 3, 106_667)]
    [InlineData(3, 1_000, 100_000, 1, 334)]
    [InlineData(1, long.MaxValue, 1, int.MaxValue, long.MaxValue)]
    public void A_share_of_something_else_is_divided_by_what_runs(int running, long value, long target, int replicas, long each)
    {
        var proposal = Calculator(running).ForShare(value, target, running);

        Assert.Equal((replicas, each), (proposal.Replicas, proposal.Value));
    }

    private static ReplicaCalculator Calculator(int current) => new(new AutoscalingOptions(), Now, current, new Tolerance(0.1, 0.1));

    private static Dictionary<string, PodMetric> Metrics(long[] values) =>
        values.Select((v, i) => (v, i)).ToDictionary(v => $"pod-{v.i}", v => new PodMetric(v.v, Now, TimeSpan.FromSeconds(30)));

    private static V1Pod[] Pods(int count) =>
        [
            .. Enumerable
                .Range(0, count)
                .Select(i =>
                {
                    var pod = Make.Pod($"pod-{i}", "app");
                    pod.Spec.Containers[0].Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("1") } };
                    return pod with { Status = Status(Now.AddHours(-1), "True", Now.AddHours(-1)) };
                }),
        ];

    private static V1PodStatus Status(DateTime started, string ready, DateTime since) =>
        new()
        {
            Phase = "Running",
            StartTime = started,
            Conditions =
            [
                new()
                {
                    Type = "Ready",
                    Status = ready,
                    LastTransitionTime = since,
                },
            ],
        };
}
