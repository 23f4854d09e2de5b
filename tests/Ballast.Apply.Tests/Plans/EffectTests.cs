using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Tests.Plans;

/// <summary>What a plan says that its steps cost, and what may follow it.</summary>
public sealed class EffectTests
{
    private static readonly Survey Five = Scene.Running("cp1 cp2 cp3 w1 w2") with { CanaryPeriod = TimeSpan.FromSeconds(30) };

    [Fact]
    public void Only_another_build_drains()
    {
        Assert.Equal("restarts kube-proxy", $"{Assert.Single(Changed(Five, "w1", "kube-proxy").Plan.Steps).Effect}");
        Assert.Equal("restarts etcd, kube-apiserver", $"{Assert.Single(Changed(Five, "cp1", "etcd").Plan.Steps).Effect}");
        Assert.Equal(EffectKind.Drain, Assert.Single(Five.Outdated("w1").Plan.Steps).Effect.Kind);
    }

    [Fact]
    public void The_API_is_named_when_nothing_stands_in()
    {
        Assert.Empty(Changed(Five, "cp1", "etcd").Plan.Outages);
        Assert.Matches("only control plane", Assert.Single(Changed(Scene.Running("cp1"), "cp1", "kube-apiserver").Plan.Outages));
        Assert.Matches("no quorum", Assert.Single(Changed(Scene.Running("cp1 cp2"), "cp1", "etcd").Plan.Outages));
        Assert.Empty(Changed(Scene.Running("cp1"), "cp1", "etcd").Add("cp2").Add("cp3").Plan.Outages);
    }

    [Fact]
    public void An_undo_names_its_outage()
    {
        var single = Scene.Running("cp1");
        var host = single.Hosts[0];
        var facts = host.Facts! with { Unconfirmed = new(["kube-apiserver", "kube-scheduler"], Broken: ["kube-scheduler"], null) };

        var plan = Planner.Preliminary(single with { Hosts = [host with { Facts = facts }] })!;

        Assert.Matches("only control plane", Assert.Single(plan.Outages));
    }

    [Fact]
    public void The_first_control_plane_and_the_first_worker_are_canaries()
    {
        var all = Five.Hosts.Aggregate(Five, (survey, host) => Changed(survey, host.Name, "kubelet", ChangeKind.KubeletSetting));

        Assert.Equal([30, 0, 0, 30, 0], all.Plan.Steps.Select(step => step.CanarySeconds));
    }

    [Fact]
    public void The_forecast_of_a_drain_counts_only_for_a_node_that_is_drained()
    {
        var survey = Five with { Drains = [new("w1", ["db is down"], [], []), new("w2", [], ["a budget"], [])] };

        Assert.Equal(["db is down"], survey.Outdated("w1").Plan.Outages);
        Assert.Equal(["w2 cannot be drained: a budget"], survey.Outdated("w2").Plan.Problems);
        Assert.Empty(Changed(survey, "w2", "kube-proxy").Plan.Problems);
    }

    [Fact]
    public void An_outage_that_an_earlier_drain_prepares_is_named()
    {
        var survey = Five with { Drains = [new("w2", [], [], []) { LaterOutages = [new("w1", "web is down")] }] };

        Assert.Equal(["web is down"], survey.Outdated("w1 w2").Plan.Outages);
        Assert.Empty(survey.Outdated("w2").Plan.Outages);
    }

    [Fact]
    public void A_further_plan_stays_within_what_was_shown()
    {
        var shown = Changed(Five, "w1", "kubelet", ChangeKind.KubeletSetting).Plan;
        var (drain, joined) = (Five.Outdated("w1").Plan, Scene.Running("cp1 cp2 cp3").Add("w1").Plan);

        Assert.True(FurtherPlans.MayFollow(Changed(Five, "w1", "kubelet").Plan, shown, shown));
        Assert.False(FurtherPlans.MayFollow(Changed(Five, "w1", "kube-proxy").Plan, shown, shown));
        Assert.False(FurtherPlans.MayFollow(Changed(Five, "w2", "kubelet").Plan, shown, shown));
        Assert.False(FurtherPlans.MayFollow(drain, shown, shown));
        Assert.True(FurtherPlans.MayFollow(Changed(Five, "w1", "kube-proxy").Plan, joined, joined));
        Assert.False(FurtherPlans.MayFollowPreliminary(drain));
    }

    [Fact]
    public void The_step_that_may_mend_a_member_goes_first()
    {
        var ill = Five.InCluster("cp3", known => known with { Member = known.Member! with { IsHealthy = false } });

        Assert.Equal("UpgradeControlPlane cp3 cp1", Changed(Changed(ill, "cp1", "etcd"), "cp3", "etcd").Steps);
        Assert.Matches("that of cp3 is not healthy", Assert.Single(Changed(ill, "cp1", "etcd").Plan.Problems));
    }

    [Fact]
    public void An_interrupted_change_is_undone_if_it_has_hurt_and_else_finished()
    {
        var interrupted = Five.Facts("cp2", facts => facts with { Unconfirmed = new(["etcd", "kubelet"], [], TurnBaseline.Healthy) });
        var pressed = interrupted.InCluster("cp2", known => known with { Node = known.Node! with { BadConditions = ["DiskPressure"] } });

        Assert.Null(Planner.Preliminary(interrupted));
        Assert.Equal("UpgradeControlPlane cp2", interrupted.Steps);
        Assert.EndsWith("DiskPressure", Undo(pressed));
        Assert.EndsWith("does not answer", Undo(interrupted with { Cluster = null, ClusterError = "refused" }));
        Assert.EndsWith("not healthy", Undo(interrupted.InCluster("cp2", k => k with { Member = k.Member! with { IsHealthy = false } })));
        Assert.Null(
            Planner.Preliminary(pressed.Facts("cp2", f => f with { Unconfirmed = new(["kubelet"], [], new(["DiskPressure"], [], [])) }))
        );

        static string Undo(Survey survey) => Assert.Single(Planner.Preliminary(survey)!.Steps).Description;
    }

    [Fact]
    public void Every_API_server_accepts_a_new_issuer_before_one_signs_with_it()
    {
        var survey = Changed(Five, "cp1", "kube-apiserver").WithCluster(cluster => cluster with { UntrustedIssuer = "https://oidc.test" });

        Assert.Equal("TrustIssuer cp1 cp2 cp3; UpgradeControlPlane cp1", survey.Steps);
    }

    private static Survey Changed(Survey survey, string host, string component, ChangeKind kind = ChangeKind.Setting) =>
        survey.Facts(host, facts => facts with { Changes = [new(kind, "--v=2") { Component = component }] });
}
