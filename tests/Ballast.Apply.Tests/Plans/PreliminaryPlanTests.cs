using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Tests.Plans;

/// <summary>Hosts with new addresses, and control planes with old keys.</summary>
public sealed class PreliminaryPlanTests
{
    private static readonly Survey Three = Scene.Running("cp1 cp2 cp3 w1") with { DescribedBy = "cp2" };
    private static readonly Survey Rotated = Three
        .Facts("cp1", f => f with { Keys = new("cp1", new("a", ["a"], []), null), Authorities = ["old"] })
        .Facts("cp2", f => f with { Keys = new("cp2", new("b", ["b"], ["a"]), null) });

    [Fact]
    public void In_a_running_cluster_only_the_moved_host_is_started()
    {
        Assert.Null(Planner.Preliminary(Three));
        Assert.Equal("PrepareMove cp1, PrepareMove cp2, PrepareMove cp3, Move cp1", Outcome(Moved(Three, "cp1")));
        Assert.Equal("MoveWorker w1", Outcome(Moved(Three, "w1")));
    }

    [Fact]
    public void Without_a_cluster_all_members_prepare_before_any_starts()
    {
        var survey = Moved(Moved(Three, "cp1"), "cp2")
            .Facts("w1", f => f with { KnownServers = new(["10.0.0.11:6443"], IsAnyReady: false) });

        Assert.Equal(
            "PrepareMove cp1, PrepareMove cp2, PrepareMove cp3, Move cp1, Move cp2, Move cp3, MoveWorker w1",
            Outcome(Silent(survey))
        );
        Assert.Null(Planner.Preliminary(Silent(Moved(Three, "w1"))));
    }

    [Fact]
    public void A_move_that_could_harm_is_refused()
    {
        var moved = Moved(Three, "cp2");

        Assert.Matches("^cp2: .*may be a clone$", Outcome(moved with { Cluster = Three.Cluster }));
        Assert.Matches("^cp2: it has another CA", Outcome(Silent(moved.Facts("cp2", f => f with { Authorities = ["theirs"] }))));
        Assert.Matches("^cp2: .*cp1 has its old address", Outcome(Moved(moved, "cp1", "10.0.0.12")));
        Assert.Matches("^etcd moves only with most", Outcome(Silent(moved.Dead("cp1").Dead("cp3"))));
        Assert.Matches("^cp9: .*cannot change its name", Outcome(moved.Host("cp2", host => host with { Name = "cp9" })));
    }

    [Fact]
    public void Keys_go_only_from_the_newer_side_and_within_one_history()
    {
        var split = Rotated
            .Facts("cp1", f => f with { EtcdHistory = new(1, 1, 5, [1]) })
            .Facts("cp2", f => f with { EtcdHistory = new(1, 2, 9, [1, 2, 3]) });

        Assert.Equal("UpdateKeys cp1", Outcome(Rotated));
        Assert.Matches("^cp1 has older keys than cp2", Outcome(Rotated with { DescribedBy = "cp1" }));
        Assert.Matches("^etcd has two histories", Outcome(split));
    }

    private static Survey Moved(Survey survey, string name, string? to = null) =>
        survey.Host(name, host =>
            host with
            {
                Address = to ?? $"10.9.0.{host.Address[^2..]}",
                Facts = host.Facts! with { Move = new([host.Address], null) },
            }
        ) with
        {
            Cluster = survey.Dead(name).Cluster,
        };

    private static Survey Silent(Survey survey) => survey with { Cluster = null, DescribedBy = null, ClusterError = "no answer" };

    private static string Outcome(Survey survey) =>
        Planner.Preliminary(survey) is { } plan
            ? string.Join(", ", plan.Steps.Select(step => $"{step.Action} {step.Host}").Concat(plan.Problems))
            : "";
}
