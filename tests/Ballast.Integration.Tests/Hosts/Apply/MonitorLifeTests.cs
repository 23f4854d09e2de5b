using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>A monitor follows its cluster, beside the administrator's own Prometheus.</summary>
[Trait("Category", "Long")]
public sealed class MonitorLifeTests
{
    private const string Etc = "/var/lib/ballast-monitoring/etc/prometheus";
    private const string OwnProcess = "systemctl is-enabled prometheus; systemctl show -p MainPID prometheus";
    private const string Leftovers =
        "pgrep -u ballast-monitoring || ls /var/lib /etc/systemd/system | grep -E 'ballast-(mon|prom|alert)' || :";

    [Fact]
    public async Task It_follows_hosts_and_CAs_and_leaves_nothing_behind()
    {
        await using var laptop = await SshDatacenter.CreateAsync(cached: MachineMonitor.Packages);
        var machines = await laptop.MachinesAsync("etcd1 cp1 w1");
        var monitor = machines[1];
        await monitor.MustAsync("apt-get install -y --no-install-recommends prometheus; systemctl start prometheus");
        var own = await monitor.MustAsync(OwnProcess);

        await laptop.DescribeAsync(machines, Pager.Settings);
        Assert.EndsWith("TrustMonitors etcd1, Monitoring cp1", await laptop.ApplyAsync(), StringComparison.Ordinal);
        await SeesAsync(monitor, "ballast:etcd_voter_healthy{instance='etcd1'} == 1 and on () count(ballast_pod_sync_failing) == 3");
        await monitor.MustAsync(
            $"amtool --http.config.file={Etc}/amtool.yml --alertmanager.url=https://{monitor.Address}:10293 silence add instance=w1 -c test"
        );

        await laptop.DescribeAsync(machines[..2], Pager.Settings);
        Assert.Equal("Remove w1, Monitoring cp1", await laptop.ApplyAsync("--prune"));
        await SeesAsync(monitor, "absent(up{instance='w1'})");

        await laptop.MustAsync("ballast certs rotate-ca -f cluster.yaml --yes");
        await SeesAsync(monitor, $"min(up) == 1 and min(timestamp(up)) > {await monitor.MustAsync("date +%s")}");
        Assert.Equal("", await laptop.ApplyAsync());
        // Nothing listens at the webhook.
        var log = await monitor.MustAsync("journalctl -u ballast-alertmanager");
        Assert.Contains("<redacted>", log, StringComparison.Ordinal);
        Assert.DoesNotContain(Pager.Token, log, StringComparison.Ordinal);

        await laptop.DescribeAsync(machines[..2], "");
        Assert.Equal("", await laptop.ApplyAsync());
        Assert.Equal("RemoveMonitoring cp1, TrustMonitors etcd1", await laptop.ApplyAsync("--prune"));
        Assert.Equal("", await monitor.MustAsync(Leftovers));

        await laptop.DescribeAsync(machines[..2], Pager.Settings);
        Assert.Equal("TrustMonitors etcd1, Monitoring cp1", await laptop.ApplyAsync());
        await laptop.MustAsync("ballast reset -f cluster.yaml --yes");
        Assert.Equal("", await monitor.MustAsync(Leftovers));
        Assert.Equal(own, await monitor.MustAsync(OwnProcess));
        laptop.Site.HasPassed = true;
    }

    private static Task SeesAsync(DebianMachine monitor, string query) =>
        TestCluster.EventuallyAsync(
            async () =>
                await monitor.MustAsync($"promtool query instant http://ballast:$(cat {Etc}/password)@127.0.0.1:10290 \"{query}\"") != "",
            Laptop.Timeout,
            query
        );
}
