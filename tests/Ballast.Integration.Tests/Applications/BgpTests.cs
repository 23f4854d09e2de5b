using System.Net;
using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Applications;

/// <summary>Three zones that are subnets, whose hosts announce the endpoint and the pool to a real BIRD on their router.</summary>
[Trait("Category", "Long")]
public sealed class BgpTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string ClusterFile = """
        workers: 3
        dualStack: true
        virtualAddress: 10.9.0.10
        bgp: {asn: 64512, peers: [{address: 10.0.1.1, asn: 64500, passwordFile: password}]}
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-bgp-").FullName;
    private TestCluster _cluster = null!;
    private ClusterSpec _spec = null!;

    private string Endpoint => _spec.Configuration.EndpointHost;

    public async ValueTask InitializeAsync()
    {
        var file = Path.Combine(_folder, "cluster.yaml");
        await File.WriteAllTextAsync(file, ClusterFile);
        await File.WriteAllTextAsync(Path.Combine(_folder, "password"), "s3cret\n");
        _cluster = await TestCluster.UpAsync("-f", file, "--routed-zones", "--network", "namespaces", "--runtime", "containerd");
        _spec = new ClusterDirectory(_cluster.DataDirectory, _cluster.Name).Load();
    }

    public async ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_endpoint_and_the_pool_follow_health_across_a_router()
    {
        await HealthyAsync();
        await OnlyOurAddressesAreExchangedAsync();
        await LosingAllServersMovesNothingAsync();
        await AnUnwellHostGivesWayAsync(["component", "pause", "load-balancer@{0}"], ["component", "resume", "load-balancer@{0}"]);
        await AnUnwellHostGivesWayAsync(["node", "partition", "{0}", "--from", "{1}", "--from", "{2}"], ["node", "heal", "{0}"]);
        await StatusNamesAPeeringThatIsDownAsync();

        var service = await ServiceAsync();
        await AWorkerThatIsCutOffGivesWayAsync($"{service}");
        await ALostHostCostsSecondsAsync(new(IPAddress.Parse(Endpoint), 6443));
        await ALostHostCostsSecondsAsync(new(service, 80));
    }

    [Fact]
    public async Task A_lost_zone_is_survived()
    {
        var drill = await _cluster.BallastAsync(TimeSpan.FromMinutes(6), "drill", "zone-lost");

        output.WriteLine(drill.Output);
        Assert.Contains("1 passed", drill.MustSucceed().Output, StringComparison.Ordinal);
    }

    private async Task OnlyOurAddressesAreExchangedAsync()
    {
        await OnAsync("worker-1", "ip", "address", "add", "192.0.2.7/32", "dev", "ballast-bgp");
        await StatusSaysAsync("worker-1 does not announce 192.0.2.7");
        var routes = (await OnAsync("router", "ip", "route", "show", "proto", "bird")).Lines;
        Assert.StartsWith($"{Endpoint} via ", Assert.Single(routes), StringComparison.Ordinal);
        Assert.Equal("", (await OnAsync("control-plane-1", "ip", "route", "show", "proto", "bird")).Output);
        await OnAsync("worker-1", "ip", "address", "delete", "192.0.2.7/32", "dev", "ballast-bgp");
        Assert.DoesNotContain(
            "s3cret",
            await _cluster.KubectlAsync("get", "pods,configmaps", "-A", "-o", "yaml"),
            StringComparison.Ordinal
        );
    }

    /// <summary>A move would break the watches that go on without a quorum.</summary>
    private async Task LosingAllServersMovesNothingAsync()
    {
        var before = await NextHopAsync(Endpoint);
        await AllAsync("pause");
        for (var second = 0; second < 10; second++, await Task.Delay(1000))
            Assert.Equal(before, await NextHopAsync(Endpoint));
        await AllAsync("resume");
        await HealthyAsync();

        Task AllAsync(string signal) =>
            Task.WhenAll(_spec.ControlPlaneHosts.Select(host => MustAsync("component", signal, $"etcd@{host.Name}")));
    }

    /// <param name="fault">{0} is the host that the router uses, and {1} and {2} are the other control planes.</param>
    /// <param name="repair">Likewise.</param>
    private async Task AnUnwellHostGivesWayAsync(string[] fault, string[] repair)
    {
        var used = await NextHopAsync(Endpoint);
        var others = _spec.ControlPlaneHosts.Select(host => host.Name).Except([used]).ToList();
        await MustAsync([.. fault.Select(Filled)]);
        await TestCluster.EventuallyAsync(async () => await NextHopAsync(Endpoint) != used, Timeout, $"the route leaves {used}");
        var successor = await NextHopAsync(Endpoint);

        await MustAsync([.. repair.Select(Filled)]);
        await HealthyAsync();
        Assert.Equal(successor, await NextHopAsync(Endpoint));

        string Filled(string word) => word.Replace("{0}", used).Replace("{1}", others[0]).Replace("{2}", others[1]);
    }

    private async Task StatusNamesAPeeringThatIsDownAsync()
    {
        var worker = _spec.Hosts.Single(host => host.Name == "worker-1").Address;
        await OnAsync("router", "nft", $"table ip wall {{ chain c {{ type filter hook input priority 0; ip saddr {worker} drop; }}; }}");
        await StatusSaysAsync("BGP peering of worker-1 with");
        await TestCluster.EventuallyAsync(
            async () =>
                (await _cluster.KubectlAsync("get", "--raw", "/api/v1/nodes/worker-1/proxy/metrics/load-balancer"))
                    .Split('\n')
                    .Count(line => line.StartsWith("loadbalancer_bgp_session_up{", StringComparison.Ordinal) && line.EndsWith(" 0")) == 1,
            Timeout,
            "the metric shows the IPv4 session down, and the IPv6 one up"
        );
        await OnAsync("router", "nft", "flush chain ip wall c; add rule ip wall c udp dport 3784 ip saddr " + worker + " drop");
        await StatusSaysAsync("BFD between worker-1 and");
        await OnAsync("router", "nft", "delete table ip wall");
        await HealthyAsync();
    }

    private async Task<IPAddress> ServiceAsync()
    {
        var archive = Path.Combine(_folder, "busybox.tar");
        await ContainerCluster.WriteBusyboxAsync(archive, ContainerCluster.Image);
        await MustAsync("image", "load", archive);
        using var web = new WebApplication(_cluster, "default");
        await web.RollOutAsync(3, "one");
        await _cluster.KubectlAsync("patch", "service/web", "-p", """{"spec":{"type":"LoadBalancer"}}""");
        var addresses = await TestCluster.EventuallyAsync(
            async () =>
                (await _cluster.KubectlAsync("get", "service/web", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}")).Split(' ')
                    is [_, _] both
                    ? both
                    : null,
            Timeout,
            "the Service has an address of each family"
        );
        await TestCluster.EventuallyAsync(async () => await web.GetAsync($"http://{addresses[0]}") == "one", Timeout, "it answers there");
        await TestCluster.EventuallyAsync(
            async () => (await OnAsync("router", "ip", "-6", "route", "show", "proto", "bird")).Output.Contains($"{addresses[1]} via "),
            Timeout,
            "its IPv6 address is announced"
        );
        await TestCluster.EventuallyAsync(async () => (await NextHopAsync(addresses[0]))[0] == 'w', Timeout, "a worker is preferred");
        return IPAddress.Parse(addresses[0]);
    }

    /// <summary>The router still reaches it.</summary>
    private async Task AWorkerThatIsCutOffGivesWayAsync(string service)
    {
        var used = await NextHopAsync(service);
        await MustAsync(["node", "partition", used, .. _spec.Hosts.Where(host => host.Name != used).Select(host => $"--from={host.Name}")]);
        await TestCluster.EventuallyAsync(async () => await NextHopAsync(service) != used, Timeout, $"the route leaves {used}");
        await MustAsync("node", "heal", used);
        await HealthyAsync();
    }

    private async Task ALostHostCostsSecondsAsync(IPEndPoint server)
    {
        var used = await NextHopAsync($"{server.Address}");
        var gap = await ConnectionGap.LongestAsync(server, _cluster.BallastAsync("node", "kill", used));
        output.WriteLine($"without {used}, {server} accepted no connection for {gap.TotalSeconds:0.0} s");
        Assert.InRange(gap, TimeSpan.Zero, Patience.Seconds(3));
        Assert.NotEqual(used, await NextHopAsync($"{server.Address}"));
    }

    /// <summary>The host that the router sends an address's traffic to.</summary>
    private async Task<string> NextHopAsync(string address)
    {
        var route = (await OnAsync("router", "ip", "route", "show", address)).Output;
        return _spec.Hosts.FirstOrDefault(host => route.Contains($" via {host.Address} "))?.Name ?? "nobody";
    }

    private Task StatusSaysAsync(string problem) =>
        TestCluster.EventuallyAsync(
            async () => await _cluster.BallastAsync("status") is { Code: 3 } status && status.Output.Contains(problem),
            Timeout,
            $"status says: {problem}"
        );

    private Task HealthyAsync() =>
        TestCluster.EventuallyAsync(
            async () => (await _cluster.BallastAsync("status")).MustSucceed().Code == 0,
            Timeout,
            "nothing is wrong"
        );

    private async Task MustAsync(params string[] arguments) => (await _cluster.BallastAsync(arguments)).MustSucceed();

    private async Task<ShellResult> OnAsync(string host, params string[] command) =>
        (await Shell.RunAsync("nsenter", [$"--net=/run/netns/ballast-{_spec.Subnet}-{host}", .. command])).MustSucceed();
}
