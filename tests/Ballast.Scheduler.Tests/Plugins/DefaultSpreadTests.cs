using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Plugins.PodTopologySpread;
using k8s.Models;

namespace Ballast.Scheduler.Tests.Plugins;

public sealed class DefaultSpreadTests : IAsyncDisposable
{
    private const string Labels = "app=web,revision=2";

    private static readonly V1Node[] Nodes = [Make.Node("a").Labelled("rack", "1"), Make.Node("b").Labelled("rack", "2"), Make.Node("c")];
    private static readonly V1Pod[] Placed =
    [
        Make.Pod("old", node: "a", labels: "app=web,revision=1"),
        Make.Pod("new", node: "b", labels: Labels),
        Make.Pod("db", node: "c", labels: "app=db,revision=2"),
    ];

    private readonly Cluster _cluster = new();

    // Over three hosts, a pod adds ln(5) to the 2 that a maxSkew of 3 starts with: 4 against 2. That no node has a zone does not matter.
    [Theory]
    [InlineData("app=web,revision=2", false, "50 50 100")] // the Service's pods
    [InlineData("revision=2", true, "100 50 50")] // the ReplicaSet's
    [InlineData("app=web,revision=2", true, "100 50 100")] // those of both
    [InlineData("revision=2", false, "skipped")]
    public async Task Pods_of_the_same_Service_and_controller_prefer_other_hosts(string labels, bool isOwned, string scores)
    {
        var plugin = await StartAsync(new());
        var pod = Make.Pod("p", labels: labels);
        if (isOwned)
            pod.Metadata.OwnerReferences =
            [
                new()
                {
                    ApiVersion = "apps/v1",
                    Kind = "ReplicaSet",
                    Name = "web-2",
                    Controller = true,
                },
            ];

        Assert.Equal(scores, Make.Score(plugin, pod, Make.Snapshot(Nodes, Placed)));
        Assert.Equal("skipped", Make.Filter(plugin, pod, Make.Snapshot(Nodes, Placed)));
    }

    [Fact]
    public async Task Configured_constraints_replace_the_built_in_ones_for_pods_that_have_none()
    {
        const string Refusal = "node(s) didn't match pod topology spread constraints";
        var strict = new V1TopologySpreadConstraint
        {
            TopologyKey = "rack",
            MaxSkew = 1,
            WhenUnsatisfiable = "DoNotSchedule",
        };
        var plugin = await StartAsync(new() { DefaultingType = PodTopologySpreadArgs.List, DefaultConstraints = [strict] });
        var (pod, snapshot) = (Make.Pod("p", labels: Labels), Make.Snapshot(Nodes, Placed[0]));

        Assert.Equal($"{Refusal} |  | {Refusal} (missing required label) !", Make.Filter(plugin, pod, snapshot));
        Assert.Equal("skipped", Make.Score(plugin, pod, snapshot));

        pod.Spec.TopologySpreadConstraints = [strict with { WhenUnsatisfiable = "ScheduleAnyway" }];
        Assert.Equal("skipped", Make.Filter(plugin, pod, snapshot));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task<PodTopologySpreadPlugin> StartAsync(PodTopologySpreadArgs args)
    {
        await _cluster.CreateAsync(
            new V1Service
            {
                Metadata = new() { Name = "web", NamespaceProperty = "default" },
                Spec = new() { Selector = new Dictionary<string, string> { ["app"] = "web" } },
            }
        );
        await _cluster.CreateAsync(
            new V1ReplicaSet
            {
                Metadata = new() { Name = "web-2", NamespaceProperty = "default" },
                Spec = new() { Selector = new() { MatchLabels = new Dictionary<string, string> { ["revision"] = "2" } } },
            }
        );
        var plugin = Make.Spread(args, _cluster.Informers);
        await _cluster.StartAsync();
        return plugin;
    }
}
