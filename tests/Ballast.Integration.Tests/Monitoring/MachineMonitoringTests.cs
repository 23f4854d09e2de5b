using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Integration.Tests.Monitoring;

[Trait("Category", "Long")]
public sealed class MachineMonitoringTests
{
    [Fact]
    public async Task What_a_control_plane_writes_lets_a_Prometheus_on_another_machine_scrape_every_host()
    {
        await using var network = await Machines.NetworkAsync(("worker", 101), ("watcher", 200));
        await network.OpenAsync();
        var (machines, folder, address) = (new Machines(network), network.Root("watcher"), $"{network.Address(200)}:9090");
        await machines.JoinWorkerAsync("worker", await machines.InitAsync("cp1"));
        await TestCluster.EventuallyAsync(
            async () => (await machines.KubectlAsync("-n", "kube-system", "get", "pod", "load-balancer-worker")).Code == 0,
            PrometheusQueries.AlertTimeout,
            "the worker reports its static pods"
        );

        Assert.Equal(2, (await machines.BallastAsync("worker", "monitoring", "--output-dir", folder)).Code);
        (await machines.BallastAsync("cp1", "monitoring", "--output-dir", folder)).MustSucceed();
        await network.StartAsync(
            "watcher",
            "prometheus",
            $"--config.file={folder}/prometheus.yml",
            $"--storage.tsdb.path={folder}/data",
            $"--web.listen-address={address}"
        );

        using var prometheus = new PrometheusApi(new($"http://{address}"));
        await TestCluster.EventuallyAsync(
            () => prometheus.IsReadyAsync(TestContext.Current.CancellationToken),
            PrometheusQueries.AlertTimeout,
            "Prometheus is ready"
        );
        await prometheus.SeesAsync(
            "sum(up{job=~'kubelet|cadvisor|load-balancer'}) == 6",
            "min(up) == 1",
            "count(ballast:spare_replicas == 0) == 4",
            "ballast_failure_budget{cluster='kubernetes'} == 0"
        );
    }
}
