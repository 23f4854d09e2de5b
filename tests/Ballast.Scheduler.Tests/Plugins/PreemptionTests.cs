using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DefaultPreemption;
using k8s.Models;

namespace Ballast.Scheduler.Tests.Plugins;

public sealed class PreemptionTests
{
    private const string Zone = "topology.kubernetes.io/zone";
    private static readonly DateTime Noon = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly V1LabelSelector Web = new() { MatchLabels = new Dictionary<string, string> { ["app"] = "web" } };
    private static readonly V1Node[] Nodes =
    [
        Make.Node("a").Labelled(Zone, "z1"),
        Make.Node("b").Labelled(Zone, "z1"),
        Make.Node("c").Labelled(Zone, "z2"),
    ];

    [Fact]
    public void Only_the_pods_that_the_preemptor_avoids_are_victims() =>
        Assert.Equal(
            "web | - | -",
            Victims(
                Make.Pod("p", priority: 10, with: AvoidWeb),
                Make.Pod("web", node: "a", labels: "app=web"),
                Make.Pod("db", node: "a", labels: "app=db"),
                Make.Pod("same-zone", node: "b"), // victims are never looked for on another node
                Make.Pod("important", priority: 20, node: "c", labels: "app=web"),
                Make.Pod("in-vain", node: "c", labels: "app=web")
            )
        );

    [Fact]
    public void A_pod_that_avoids_the_preemptor_is_a_victim() =>
        Assert.Equal(
            "shy | - | -",
            Victims(
                Make.Pod("p", priority: 10, labels: "app=web"),
                Make.Pod("shy", node: "a", with: AvoidWeb),
                Make.Pod("db", node: "a"),
                Make.Pod("important", priority: 20, node: "c", with: AvoidWeb)
            )
        );

    [Theory]
    [InlineData(1, "low middle | - | -")]
    [InlineData(2, "low | other | -")]
    public void As_few_pods_go_as_bring_the_skew_within_its_limit(int maxSkew, string victims)
    {
        var spread = new V1TopologySpreadConstraint
        {
            MaxSkew = maxSkew,
            TopologyKey = Zone,
            WhenUnsatisfiable = "DoNotSchedule",
            LabelSelector = Web,
        };
        Assert.Equal(
            victims,
            Victims(
                Make.Pod("p", "1", priority: 10, labels: "app=web", with: p => p.Spec.TopologySpreadConstraints = [spread]),
                Make.Pod("low", priority: 1, node: "a", labels: "app=web"),
                Make.Pod("middle", priority: 2, node: "a", labels: "app=web"),
                Make.Pod("db", node: "a", labels: "app=db"),
                Make.Pod("other", node: "b", labels: "app=web"),
                Make.Pod("fills-z2", "4", priority: 20, node: "c", labels: "app=web")
            )
        );
    }

    [Theory]
    [InlineData(new[] { 4, 4, 4 }, new[] { 5 })] // the most important victim
    [InlineData(new[] { 5, 1 }, new[] { 5, 2 })] // the sum of priorities
    [InlineData(new[] { -5 }, new[] { -5, -5 })] // which negative ones do not lower
    [InlineData(new[] { 5, 1, int.MinValue }, new[] { 5, 2 })] // and which counts before
    [InlineData(new[] { 5 }, new[] { 5, int.MinValue })] // the number of victims
    public void The_node_with_the_less_important_victims_is_chosen(int[] better, int[] worse) =>
        Assert.Equal(
            "better",
            Candidate.Best([On("worse", worse.Select(p => Victim(p))), On("better", better.Select(p => Victim(p)))]).Node
        );

    [Fact]
    public void Among_equals_the_node_whose_most_important_victims_started_last_is_chosen()
    {
        var early = On("early", [Victim(5, minute: 1), Victim(5, minute: 9), Victim(1, minute: 9)]);
        var late = On("late", [Victim(5, minute: 2), Victim(5, minute: 3), Victim(1, minute: 0)]);
        var pending = On("pending", [Victim(5), Victim(5), Victim(1)]);

        Assert.Equal("late", Candidate.Best([early, late]).Node);
        Assert.Equal("pending", Candidate.Best([early, late, pending]).Node);
    }

    private static void AvoidWeb(V1Pod pod) =>
        pod.Spec.Affinity = new()
        {
            PodAntiAffinity = new()
            {
                RequiredDuringSchedulingIgnoredDuringExecution = [new() { TopologyKey = Zone, LabelSelector = Web }],
            },
        };

    /// <summary>Each node's victims; a dash where none would help.</summary>
    private static string Victims(V1Pod preemptor, params V1Pod[] placed)
    {
        var (profile, state, pod, snapshot) = (Make.Profile(), new CycleState(), preemptor.Info(), Make.Snapshot(Nodes, placed));
        Assert.Null(profile.RunPreFilter(state, pod, snapshot));
        var search = new VictimSearch(profile, []);
        var candidates = Nodes.Select(n => search.Search(state, pod, snapshot.Find(n.Metadata.Name)!).Candidate);
        return string.Join(" | ", candidates.Select(c => c is null ? "-" : string.Join(' ', c.Victims.Select(v => v.Key.Name).Order())));
    }

    private static Candidate On(string node, IEnumerable<PodInfo> victims) => new(node, [.. victims], PdbViolations: 0);

    private static PodInfo Victim(int priority, int? minute = null) =>
        Make.Pod("victim", priority: priority, with: p => p.Status.StartTime = minute is { } m ? Noon.AddMinutes(m) : null).Info();
}
