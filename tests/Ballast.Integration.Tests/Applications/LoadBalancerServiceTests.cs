using System.Diagnostics;
using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;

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
        Assert.Contains("EnsuredLoadBalancer", await Cluster.KubectlAsync("events", "--for", "service/web"), StringComparison.Ordinal);

        await ConfigureAsync("{enabled: true}");
        var nodes = await AddressesAsync(count: 4);
        Assert.Equal([await web.AddressOfAsync("worker-1"), await web.AddressOfAsync("worker-2")], nodes[..2]);
        await AnswersAsync(() => web.GetAsync($"http://{nodes[1]}"));
        await ConfigureAsync($"{{pool: [{pool[0]}]}}");
        Assert.Equal([pool[0]], await AddressesAsync(count: 1));
        await AnswersAsync(() => web.GetAsync($"http://{pool[0]}"));

        var holder = (await Shell.RunAsync("ip", ["neighbour", "show", pool[0]])).Output.Split(' ')[4];
        var isOnFirst = (await Shell.RunAsync("ip", ["neighbour", "show", nodes[1]])).Output.Split(' ')[4] != holder;
        (await Cluster.BallastAsync("node", "kill", "control-plane-1")).MustSucceed();
        Assert.Equal("one", await web.GetAsync($"http://{pool[0]}"));
        var gap = await LongestGapAsync(
            IPAddress.Parse(pool[0]),
            Cluster.BallastAsync("node", "kill", isOnFirst ? "worker-1" : "worker-2")
        );
        output.WriteLine($"no connection was accepted for {gap.TotalSeconds:0.0} s");
        Assert.InRange(gap, TimeSpan.Zero, TimeSpan.FromSeconds(3));
        await AnswersAsync(() => web.GetAsync($"http://{pool[0]}"));
        Assert.NotEqual(holder, (await Shell.RunAsync("ip", ["neighbour", "show", pool[0]])).Output.Split(' ')[4]);
    }

    /// <summary>Tries ten new connections a second, until five seconds after the fault.</summary>
    private static async Task<TimeSpan> LongestGapAsync(IPAddress address, Task<ShellResult> fault)
    {
        var (clock, attempts) = (Stopwatch.StartNew(), new List<Task<TimeSpan?>>());
        for (var left = 50; left > 0; left -= fault.IsCompleted ? 1 : 0)
        {
            attempts.Add(TryAsync());
            await Task.Delay(100);
        }
        (await fault).MustSucceed();
        TimeSpan[] accepted = [TimeSpan.Zero, .. (await Task.WhenAll(attempts)).OfType<TimeSpan>().Order(), clock.Elapsed];
        return accepted.Zip(accepted[1..], (one, next) => next - one).Max();

        async Task<TimeSpan?> TryAsync() => await ListeningPort.AnswersAsync(address, 80, CancellationToken.None) ? clock.Elapsed : null;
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
