using Ballast.Admin.Configuration;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Tests.Plans;

public sealed class MonitoringPlannerTests
{
    private static Survey Asked => Asking(Scene.Running("cp1 cp2 cp3 w1"));

    private static Survey Monitored => Applied(Asked);

    [Fact]
    public void Two_control_planes_become_monitors_once()
    {
        Assert.Equal("Monitoring cp1 cp2", Asked.Steps);
        Assert.Equal("", Monitored.Steps);
        Assert.Equal("", (Monitored with { Hosts = [.. Monitored.Hosts.Reverse()] }).Steps);
    }

    [Fact]
    public void They_are_in_different_zones()
    {
        var elsewhere = new NodeMetadata(new Dictionary<string, string> { [ClusterFileHost.ZoneLabel] = "b" }, []);
        Assert.Equal("Label cp3; Monitoring cp1 cp3", Asked.Host("cp3", host => host with { Metadata = elsewhere }).Steps);
    }

    [Fact]
    public void A_host_is_scraped_from_its_join_until_it_is_pruned()
    {
        Assert.Equal("Install w2; JoinWorker w2; Monitoring cp1 cp2", Monitored.Add("w2").Steps);
        Assert.Equal("", Monitored.Drop("cp3").Steps);
        Assert.Equal("Remove w1; Monitoring cp1 cp2", Monitored.Drop("w1").Pruned.Steps);
    }

    [Fact]
    public void A_dead_monitor_is_replaced_only_when_it_leaves_the_file()
    {
        Assert.Equal("", Monitored.Dead("cp1").Steps);
        Assert.Equal("Forget cp1; Monitoring cp2 cp3", Monitored.Dead("cp1").Drop("cp1").Pruned.Steps);
    }

    [Fact]
    public void An_interrupted_run_goes_on_with_the_same_identity() =>
        Assert.Equal("Monitoring cp2", Monitored.Facts("cp2", facts => facts with { Monitoring = new() }).Steps);

    [Fact]
    public void Without_the_key_monitoring_stays_with_a_warning()
    {
        var survey = Monitored with { Monitoring = null };
        Assert.Equal("", survey.Steps);
        Assert.Contains("--prune=monitoring removes it", Assert.Single(survey.Plan.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Hosts_of_etcd_stay_open_to_the_monitors_until_those_are_pruned()
    {
        var survey = Scene.Empty("etcd1 cp1").Facts("etcd1", facts => facts with { Monitoring = new() { TrustedScraper = "a monitor" } });
        Assert.DoesNotContain("TrustMonitors", survey.Steps, StringComparison.Ordinal);
        Assert.EndsWith("TrustMonitors etcd1", survey.Pruned.Steps, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_the_key_prune_removes_monitoring_with_a_warning()
    {
        var survey = Monitored.Pruned with { Monitoring = null };
        Assert.Equal("RemoveMonitoring cp1 cp2", survey.Steps);
        Assert.Contains("no more alerts", Assert.Single(survey.Plan.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_monitors_problems_stop_the_plan()
    {
        Assert.Equal(["cp1: no"], Refusing("cp1").Problems);
        Assert.Empty(Refusing("cp3").Problems);

        static Plan Refusing(string name) => Asked.Facts(name, facts => facts with { Monitoring = new() { Problems = ["no"] } }).Plan;
    }

    [Fact]
    public void Packages_come_before_the_cluster_and_hosts_of_etcd_before_the_monitor() =>
        Assert.Equal(
            "Install etcd1 cp1; InstallMonitoring cp1; StartEtcd etcd1; Init cp1; CopyEtcdKey cp1; Backups cp1; "
                + "TrustMonitors etcd1; Monitoring cp1",
            Asking(Scene.Empty("etcd1 cp1"))
                .Facts("cp1", facts => facts with { Monitoring = new() { MissingPackages = ["prometheus"] } })
                .Steps
        );

    private static Survey Asking(Survey survey) =>
        survey with
        {
            Monitoring = new(new(), new(), "", MonitorIdentity.Create(TimeProvider.System)),
        };

    private static Survey Applied(Survey survey)
    {
        var setup = survey.Plan.Monitoring!;
        var has = new MonitoringFacts { State = new(setup.Monitors, setup.Identity, setup.Digest()) };
        return Asking(survey.Plan.Steps.Aggregate(survey, (all, step) => all.Facts(step.Host, facts => facts with { Monitoring = has })));
    }
}
