using Ballast.ControllerManager.HorizontalPodAutoscalers;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.HorizontalPodAutoscalers;

public sealed class ScalingHistoryTests
{
    private static readonly TimeSpan Common = TimeSpan.FromMinutes(5);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void The_highest_recommendation_of_five_minutes_counts()
    {
        var history = new ScalingHistory(_time, 10);
        Assert.Equal((10, "ScaleDownStabilized"), Stabilized(history, 10, 4));
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(10, Stabilized(history, 10, 6).Replicas);
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(6, Stabilized(history, 10, 3).Replicas);
        Assert.Equal((12, "ReadyForNewScale"), Stabilized(history, 10, 12));
    }

    [Fact]
    public void Windows_of_its_own_hold_back_in_both_directions()
    {
        var behavior = Behavior(up: new() { StabilizationWindowSeconds = 60 }, down: new() { StabilizationWindowSeconds = 60 });
        var history = new ScalingHistory(_time, 5);
        Assert.Equal((5, "ScaleUpStabilized"), Stabilized(history, 5, 9, behavior));
        _time.Advance(TimeSpan.FromSeconds(61));
        Assert.Equal((8, "ReadyForNewScale"), Stabilized(history, 5, 8, behavior));
    }

    [Theory]
    [InlineData(1, 100, 4, "ScaleUpLimit")]
    [InlineData(10, 100, 20, "ScaleUpLimit")]
    [InlineData(40, 100, 50, "TooManyReplicas")]
    [InlineData(10, 1, 2, "TooFewReplicas")]
    [InlineData(10, 12, 12, "DesiredWithinRange")]
    public void Without_rules_a_workload_at_most_doubles(int current, int wanted, int replicas, string reason)
    {
        var limited = new ScalingHistory(_time, current).Limit(current, wanted, min: 2, max: 50, behavior: null);

        Assert.Equal((replicas, reason), (limited.Replicas, limited.Reason));
    }

    [Fact]
    public void Policies_count_from_where_their_period_began()
    {
        var behavior = Behavior(
            up: new() { SelectPolicy = "Max", Policies = [Policy("Pods", 4), Policy("Percent", 50)] },
            down: new() { SelectPolicy = "Min", Policies = [Policy("Pods", 1), Policy("Percent", 50)] }
        );
        var history = new ScalingHistory(_time, 10);
        Assert.Equal(15, history.Limit(10, 100, 1, 100, behavior).Replicas); // 50 % beat 4 pods
        history.Scaled(10, 15, behavior);
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal((15, "ScaleUpLimit"), Reasoned(history.Limit(15, 100, 1, 100, behavior)));
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(23, history.Limit(15, 100, 1, 100, behavior).Replicas); // ceil(15 * 1.5)
        Assert.Equal((14, "ScaleDownLimit"), Reasoned(history.Limit(15, 1, 1, 100, behavior))); // the smaller change
    }

    [Fact]
    public void Half_a_behavior_will_do()
    {
        V2HorizontalPodAutoscalerBehavior[] halves = [new() { ScaleUp = new() }, new() { ScaleDown = new() }];
        foreach (var half in halves)
        {
            var history = new ScalingHistory(_time, 5);
            Assert.Equal(6, Stabilized(history, 5, 6, half).Replicas);
            Assert.InRange(history.Limit(5, 6, min: 1, max: 9, half).Replicas, 5, 6);
            Assert.InRange(history.Limit(5, 4, min: 1, max: 9, half).Replicas, 4, 5);
        }
    }

    [Fact]
    public void A_disabled_direction_stands_still()
    {
        var behavior = Behavior(up: new() { Policies = [Policy("Pods", 4)] }, down: new() { SelectPolicy = "Disabled" });

        Assert.Equal(10, new ScalingHistory(_time, 10).Limit(10, 1, 1, 100, behavior).Replicas);
    }

    private static (int Replicas, string Reason) Stabilized(
        ScalingHistory history,
        int current,
        int wanted,
        V2HorizontalPodAutoscalerBehavior? behavior = null
    ) => Reasoned(history.Stabilize(current, wanted, behavior, Common));

    private static (int Replicas, string Reason) Reasoned(Limited limited) => (limited.Replicas, limited.Reason);

    private static V2HorizontalPodAutoscalerBehavior Behavior(V2HPAScalingRules up, V2HPAScalingRules down) =>
        new() { ScaleUp = up, ScaleDown = down };

    private static V2HPAScalingPolicy Policy(string type, int value) =>
        new()
        {
            Type = type,
            Value = value,
            PeriodSeconds = 60,
        };
}
