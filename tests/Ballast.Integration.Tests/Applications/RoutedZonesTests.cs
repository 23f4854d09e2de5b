using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>Clusters whose zones are subnets. worker-1 and worker-2 are in different ones.</summary>
[Trait("Category", "Long")]
public sealed class RoutedZonesTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task An_application_answers_across_zones_and_a_firewall_between_them_is_named()
    {
        await using var cluster = await TestCluster.UpAsync(
            "--routed-zones",
            "--network",
            "namespaces",
            "--dual-stack",
            "--runtime",
            "containerd",
            "--control-planes",
            "1"
        );
        var archive = Path.Combine(cluster.DataDirectory, "busybox.tar");
        await ContainerCluster.WriteBusyboxAsync(archive, ContainerCluster.Image);
        (await cluster.BallastAsync("image", "load", archive)).MustSucceed();
        using var web = new WebApplication(cluster, "default");
        await web.RollOutAsync(2, "one");
        var spec = new ClusterDirectory(cluster.DataDirectory, cluster.Name).Load();

        var pods = await cluster.KubectlAsync("get", "pods", "-o", "jsonpath={.items[*].status.podIPs[*].ip}");
        Assert.Equal(4, pods.Split(' ').Length);
        foreach (var url in pods.Split(' ').Select(pod => new UriBuilder("http", pod, 8080).Uri))
        {
            Assert.Equal("one", await web.InPodAsync($"wget -qO- {url}"));
            Assert.Equal(
                "one\n",
                (await OnAsync("control-plane-1", "busybox", "wget", "-Y", "off", "-qO-", $"{url}")).MustSucceed().Output
            );
        }
        Assert.Equal("one", await web.GetAsync(web.ClusterUrl));
        (await cluster.BallastAsync("status")).MustSucceed();

        (
            await OnAsync("router", "nft", "table ip wall { chain c { type filter hook forward priority 0; udp dport 4789 drop; }; }")
        ).MustSucceed();
        const string Problem = "cannot reach the pods of control-plane-1, worker-1 through VXLAN: allow UDP port 4789";
        await TestCluster.EventuallyAsync(
            async () => await cluster.BallastAsync("status") is { Code: 3 } status && status.Output.Contains($"node worker-2 {Problem}"),
            Timeout,
            "status names the firewall"
        );
        Assert.Contains(Problem, (await cluster.BallastAsync("doctor", "-o", "json")).Output, StringComparison.Ordinal);
        (await OnAsync("router", "nft", "delete table ip wall")).MustSucceed();
        await TestCluster.EventuallyAsync(async () => (await cluster.BallastAsync("status")).Code == 0, Timeout, "nothing is wrong");

        (await cluster.BallastAsync("node", "partition", "worker-1", "--from", "worker-2")).MustSucceed();
        Assert.Equal((false, true), (await Worker2ReachesAsync("worker-1"), await Worker2ReachesAsync("control-plane-1")));

        Task<ShellResult> OnAsync(string host, params string[] command) =>
            Shell.RunAsync("nsenter", [$"--net=/run/netns/ballast-{spec.Subnet}-{host}", .. command]);

        async Task<bool> Worker2ReachesAsync(string host) =>
            (await OnAsync("worker-2", "busybox", "ping", "-c1", "-W2", spec.Hosts.Single(h => h.Name == host).Address)).Code == 0;
    }

    [Fact]
    public async Task A_lost_zone_is_survived()
    {
        await using var cluster = await TestCluster.UpAsync(
            "--routed-zones",
            "--network",
            "namespaces",
            "--runtime",
            "containerd",
            "--workers",
            "3"
        );

        var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(6), "drill", "zone-lost");

        output.WriteLine(drill.Output);
        Assert.Contains("1 passed", drill.MustSucceed().Output, StringComparison.Ordinal);
    }
}
