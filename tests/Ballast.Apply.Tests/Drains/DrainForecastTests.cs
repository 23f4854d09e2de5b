using Ballast.Apply.Drains;
using k8s.Models;

namespace Ballast.Apply.Tests.Drains;

public sealed class DrainForecastTests
{
    [Fact]
    public void Replicas_that_are_spread_cost_nothing() => Assert.Empty(Forecast([Pod("w1"), Pod("w2")], Budget(expected: 2, desired: 1)));

    [Fact]
    public void A_workload_that_runs_on_one_node_is_named()
    {
        Assert.Equal(
            ["w1 outage: the Deployment shop/web is down until its pods have moved: all that are ready run on w1"],
            Forecast([Pod("w1")])
        );
        Assert.Empty(Forecast([Pod("w1"), Pod("w1")], Budget(expected: 2, desired: 1)));
    }

    [Fact]
    public void A_budget_that_no_drain_can_meet_is_an_obstacle() =>
        Assert.Matches("^w1 obstacle: .*shop/web allows no eviction", Forecast([Pod("w1"), Pod("w2")], Budget(expected: 2, desired: 2))[0]);

    [Fact]
    public void So_is_one_whose_pods_fit_no_other_node_unless_nodes_join_first()
    {
        V1Pod[] pods = [Pod("w1"), Pod("w1")];
        Array.ForEach(pods, pod => pod.Spec.NodeSelector = new Dictionary<string, string> { ["name"] = "w1" });

        Assert.Contains(Forecast(pods, Budget(expected: 2, desired: 1)), line => line.StartsWith("w1 obstacle", StringComparison.Ordinal));
        Assert.Empty(Forecast(pods, Budget(expected: 2, desired: 1), getsNewNodes: true));
    }

    [Fact]
    public void A_budget_that_an_operator_may_lift_is_only_a_warning()
    {
        var owned = Budget(expected: 2, desired: 2);
        owned.Metadata.OwnerReferences = [new() { ApiVersion = "ceph.rook.io/v1", Kind = "CephCluster" }];
        var standby = Pod("w2");
        standby.Metadata.Labels.Remove("role");

        Assert.Equal(2, Forecast([Pod("w1"), Pod("w2")], owned).Count(line => line.Contains(" warning: ", StringComparison.Ordinal)));
        Assert.StartsWith("w1 warning: ", Assert.Single(Forecast([Pod("w1"), standby], Budget(expected: 1, desired: 1))));
    }

    [Fact]
    public void The_second_of_two_nodes_has_all_pods_after_the_first_drain() =>
        Assert.Equal(["w1 after w2", "w2 after w1"], Forecast([Pod("w1"), Pod("w2")]));

    [Fact]
    public void Two_budgets_on_a_pod_are_an_obstacle()
    {
        V1PodDisruptionBudget[] budgets = [Budget(expected: 2, desired: 1), Budget(expected: 2, desired: 1)];

        var forecasts = new DrainForecaster(new([Node("w1"), Node("w2")], [], [Pod("w1"), Pod("w2")]), budgets, getsNewNodes: false).Run();

        Assert.Matches("select the same pod", Assert.Single(forecasts[0].Obstacles));
    }

    [Fact]
    public void A_budget_holds_up_the_drain_of_a_pod_that_is_not_ready()
    {
        var (unready, budget) = (Pod("w1"), Budget(expected: 1, desired: 1));
        unready.Status.Conditions = [];
        budget.Status.CurrentHealthy = 0;

        Assert.Matches("^w1 warning: .*waits until", Assert.Single(Forecast([unready], budget)));
    }

    [Theory]
    [InlineData("Always", "obstacle")]
    [InlineData("Never", "warning")]
    public void A_pod_without_a_controller_is_named(string restartPolicy, string kind)
    {
        var bare = Pod("w1");
        bare.Metadata.OwnerReferences = null;
        bare.Spec.RestartPolicy = restartPolicy;

        Assert.StartsWith($"w1 {kind}: shop/web-abc-0 on w1 has no controller", Assert.Single(Forecast([bare])));
    }

    private static List<string> Forecast(V1Pod[] pods, V1PodDisruptionBudget? budget = null, bool getsNewNodes = false)
    {
        var forecasts = new DrainForecaster(new([Node("w1"), Node("w2")], [], pods), budget is null ? [] : [budget], getsNewNodes).Run();
        return
        [
            .. from forecast in forecasts
            from line in forecast
                .Outages.Select(text => $"outage: {text}")
                .Concat(forecast.Obstacles.Select(text => $"obstacle: {text}"))
                .Concat(forecast.Warnings.Select(text => $"warning: {text}"))
                .Concat(forecast.LaterOutages.Select(later => $"after {later.After}"))
            select $"{forecast.Node} {line}",
        ];
    }

    private static V1Node Node(string name) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Labels = new Dictionary<string, string> { ["name"] = name },
            },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
        };

    private static V1Pod Pod(string node) =>
        new()
        {
            Metadata = new()
            {
                Name = "web-abc-0",
                Uid = $"{Guid.NewGuid()}",
                NamespaceProperty = "shop",
                Labels = new Dictionary<string, string> { ["role"] = "primary", ["pod-template-hash"] = "abc" },
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "apps/v1",
                        Kind = "ReplicaSet",
                        Name = "web-abc",
                        Uid = "web",
                        Controller = true,
                    },
                ],
            },
            Spec = new() { NodeName = node },
            Status = new() { Phase = "Running", Conditions = [new() { Type = "Ready", Status = "True" }] },
        };

    private static V1PodDisruptionBudget Budget(int expected, int desired) =>
        new()
        {
            Metadata = new() { Name = "web", NamespaceProperty = "shop" },
            Spec = new() { Selector = new() { MatchLabels = new Dictionary<string, string> { ["role"] = "primary" } } },
            Status = new()
            {
                ExpectedPods = expected,
                CurrentHealthy = expected,
                DesiredHealthy = desired,
                DisruptionsAllowed = expected - desired,
            },
        };
}
