using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Apply.Facts;

namespace Ballast.Apply.Tests.Plans;

public sealed class BgpPlannerTests
{
    private static readonly ClusterConfiguration WithBgp = new() { Bgp = new(64512, [new BgpPeer(IPAddress.Parse("10.0.0.1"), 64500)]) };

    private static Survey Differing => Scene.Running("w1 cp1").WithCluster(cluster => cluster with { HasOtherBgp = true });

    private static Survey Unwanted => Differing.Facts("cp1", facts => facts with { Bgp = new(IsWanted: false, []) });

    [Fact]
    public void The_peers_have_answered_before_the_cluster_stores_them_the_endpoint_changes_or_a_host_joins()
    {
        var survey = Differing
            .Facts("w1", facts => facts with { Bgp = new(IsWanted: true, []) })
            .Facts("cp1", facts => facts with { Bgp = new(IsWanted: true, []) })
            .Add("w2")
            .WithCluster(cluster =>
                cluster with
                {
                    Endpoints = new(new("10.0.0.11:6443"), new("10.9.0.10:6443", "10.9.0.10"), []) { Addresses = [new("10.9.0.10", "no")] },
                }
            ) with
        {
            Configuration = WithBgp,
        };

        Assert.Matches("^Install w2; ConfigureBgp cp1 w1; StoreBgp ; AddEndpoint .*JoinWorker w2", survey.Steps);
    }

    [Fact]
    public void BGP_that_has_left_the_file_goes_only_with_prune()
    {
        Assert.Equal(("", "bgp is in the cluster, but not in the file: --prune=bgp removes it"), Outcome(Unwanted));
        Assert.Equal("ConfigureBgp cp1; StoreBgp", Unwanted.Pruned.Steps);
    }

    [Fact]
    public void It_stays_while_an_address_or_a_host_that_is_off_may_need_it()
    {
        const string Prefix = "bgp is in the cluster, but not in the file: it stays";
        var announcing = Unwanted.Facts("w1", facts => facts with { Bgp = new(IsWanted: false, ["10.9.1.1"]) });

        Assert.Equal(("", $"{Prefix} while it announces 10.9.1.1"), Outcome(announcing.Pruned));
        Assert.Equal(("", $"{Prefix}, because w1 may still need it"), Outcome(Unwanted.Dead("w1").Pruned));
        var silent = Unwanted.Facts("cp1", facts => facts with { Bgp = new(IsWanted: false, Announced: null) });
        Assert.Equal(("", $"{Prefix}, because cp1 may still need it"), Outcome(silent.Pruned));
    }

    [Fact]
    public void A_worker_that_has_lost_its_peer_keeps_announcing_until_prune()
    {
        var survey = Scene.Running("w1 cp1").Facts("w1", facts => facts with { Bgp = new(IsWanted: false, ["10.9.1.1"]) }) with
        {
            Configuration = WithBgp,
        };

        Assert.Equal(
            ("", "w1 announces addresses by BGP, but the file gives it no peer or no pool: --prune=bgp stops its BIRD"),
            Outcome(survey)
        );
        Assert.Equal("ConfigureBgp w1", survey.Pruned.Steps);
    }

    private static (string Steps, string Warning) Outcome(Survey survey) => (survey.Steps, Assert.Single(survey.Plan.Warnings));
}
