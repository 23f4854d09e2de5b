using System.Net;
using System.Net.Sockets;
using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Applications;

/// <summary>The cluster is this test's own, because it ends without a control plane.</summary>
public sealed class LoadBalancerServiceTests(ContainerCluster fixture, ITestOutputHelper output) : IClassFixture<ContainerCluster>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private TestCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task A_Service_gets_an_address_that_outlives_the_control_plane_and_its_node()
    {
        using var web = new WebApplication(Cluster, "default");
        await web.RollOutAsync(2, "one");
        await Cluster.KubectlAsync("patch", "service/web", "-p", """{"spec":{"type":"LoadBalancer"}}""");
        var pool = await AddressesAsync(count: 2);
        await AnswersAsync(() => web.GetAsync($"http://{pool[0]}"));
        Assert.Equal("one", await web.InPodAsync($"wget -qO- http://[{pool[1]}]"));
        await Cluster.UntilEventAsync("EnsuredLoadBalancer", "service/web");

        await ConfigureAsync("{enabled: true}");
        var nodes = await AddressesAsync(count: 4);
        Assert.Equal([await web.AddressOfAsync("worker-1"), await web.AddressOfAsync("worker-2")], nodes[..2]);
        await AnswersAsync(() => web.GetAsync($"http://{nodes[1]}"));
        await ConfigureAsync($"{{pool: [{pool[0]}]}}");
        Assert.Equal([pool[0]], await AddressesAsync(count: 1));
        await AnswersAsync(() => web.GetAsync($"http://{pool[0]}"));

        await ShareAsync(web, pool[0], nodes[..2]);

        var holder = await HardwareOfAsync(pool[0]);
        var node = await HardwareOfAsync(nodes[1]) == holder ? "worker-2" : "worker-1";
        await OutliveKubeProxyAsync(pool[0], node);
        Assert.Equal(holder, await HardwareOfAsync(pool[0]));
        (await Cluster.BallastAsync("node", "kill", "control-plane-1")).MustSucceed();
        Assert.Equal("one", await web.GetAsync($"http://{pool[0]}"));
        var gap = await ConnectionGap.LongestAsync(new(IPAddress.Parse(pool[0]), 80), Cluster.BallastAsync("node", "kill", node));
        output.WriteLine($"no connection was accepted for {gap.TotalSeconds:0.0} s");
        Assert.InRange(gap, TimeSpan.Zero, Patience.Seconds(3));
        await AnswersAsync(() => web.GetAsync($"http://{pool[0]}"));
        Assert.NotEqual(holder, await HardwareOfAsync(pool[0]));
    }

    private static async Task<string> HardwareOfAsync(string address) =>
        (await Shell.RunAsync("ip", ["neighbour", "show", address])).Output.Split(' ')[4];

    /// <summary>A second Service asks for the address as kube-vip's users do, and admits only the nodes.</summary>
    private async Task ShareAsync(WebApplication web, string address, string[] nodes)
    {
        await Cluster.KubectlAsync("patch", "service/web", "-p", $$$"""{"spec":{"loadBalancerIP":"{{{address}}}"}}""");
        await Cluster.KubectlWithAsync(
            $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: second, annotations: {kube-vip.io/loadbalancerIPs: {{address}} } }
            spec:
              type: LoadBalancer
              selector: {app: web}
              ports: [{port: 81, targetPort: 8080}]
              loadBalancerSourceRanges: [{{nodes[0]}}/32, {{nodes[1]}}/32]
            """,
            "create",
            "-f",
            "-"
        );
        foreach (var node in new[] { "worker-1", "worker-2" })
        {
            var network = $"--net={new HostPaths(Cluster.HostFolder(node)).NetworkNamespace}";
            string[] ask = [network, "curl", "-s", "--noproxy", "*", "-m", "3", $"http://{address}:81"];
            await AnswersAsync(async () => (await Shell.RunAsync("nsenter", ask)).Output.Trim());
        }
        Assert.False(await ListeningPort.AnswersAsync(IPAddress.Parse(address), 81, CancellationToken.None));
        Assert.Equal("one", await web.GetAsync($"http://{address}"));
    }

    /// <summary>A connection is opened before the holder's kube-proxy is killed, and used when the address would have moved.</summary>
    private async Task OutliveKubeProxyAsync(string address, string holder)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(address, 80);
        (await Cluster.BallastAsync("component", "kill", $"kube-proxy@{holder}")).MustSucceed();
        await Task.Delay(TimeSpan.FromSeconds(8));
        await connection.GetStream().WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        using var answer = new StreamReader(connection.GetStream());
        Assert.EndsWith("one\n", await answer.ReadToEndAsync().WaitAsync(Patience.Of(Timeout)), StringComparison.Ordinal);
    }

    private async Task ConfigureAsync(string settings)
    {
        var file = Path.Combine(Cluster.DataDirectory, "kubeadm.yaml");
        await File.WriteAllTextAsync(
            file,
            $"apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nloadBalancerServices: {settings}"
        );
        (await Cluster.BallastAsync("upgrade", "apply", "--yes", "--config", file)).MustSucceed();
    }

    private Task<string[]> AddressesAsync(int count) =>
        TestCluster.EventuallyAsync(
            async () =>
                await Cluster.KubectlAsync("get", "service/web", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}") is var listed
                && listed.Split(' ', StringSplitOptions.RemoveEmptyEntries) is var addresses
                && addresses.Length == count
                    ? addresses
                    : null,
            Timeout,
            $"the Service has {count} addresses"
        );

    private static Task AnswersAsync(Func<Task<string>> ask) =>
        TestCluster.EventuallyAsync(async () => await ask() == "one", Timeout, "it answers");
}
