using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary><c>apply</c> gives Debian machines in several subnets an endpoint that BGP announces. The laptop is on their router.</summary>
[Trait("Category", "Long")]
public sealed class BgpApplyTests
{
    private const string Address = "10.9.0.10";
    private const string Rest = "backups: {enabled: false}";

    /// <summary>With BIRD's own timers, and a second route that no host may import.</summary>
    private const string Router = """
        router id 10.0.100.1;
        protocol device {}
        protocol kernel { ipv4 { export where source = RTS_BGP; }; }
        protocol static { ipv4; route 192.0.2.0/24 unreachable; }
        protocol bfd { interface "*" { interval 300 ms; multiplier 3; }; }
        protocol bgp { local as 64500; neighbor range 10.0.0.0/16 as 64512; password "s3cret"; bfd on; ipv4 { import all; export all; }; }
        """;

    [Fact]
    public async Task A_cluster_gets_a_routed_endpoint_only_when_its_peers_answer_and_then_grows_across_subnets()
    {
        await using var laptop = await SshDatacenter.CreateAsync(cached: "bird2");
        var machines = await laptop.AddAsync(("cp1", 1), ("cp2", 2), ("cp3", 3));
        await File.WriteAllTextAsync(Path.Combine(laptop.Folder, "bird.conf"), Router, TestContext.Current.CancellationToken);
        laptop.Site.Network.Start("bird", ["-f", "-c", $"{laptop.Folder}/bird.conf", "-s", $"{laptop.Folder}/bird.ctl"]);
        await laptop.DescribeAsync(machines[..1], Rest);
        await laptop.ApplyAsync();
        var peers = string.Join(
            ", ",
            "123".Select(zone => $"{{address: 10.0.{zone}.1, asn: 64500, zone: z{zone}, passwordFile: password}}")
        );
        var routed = $"virtualAddress: {Address}\nbgp: {{asn: 64512, peers: [{peers}]}}\n{Rest}";
        await laptop.DescribeAsync(machines, routed);

        await laptop.MustAsync("echo wrong >password");
        await machines[0].MustAsync("systemd-run --unit other --socket-property ListenStream=179 /bin/true");
        await IsRefusedAsync(laptop, "another BGP speaker");
        await machines[0].MustAsync("systemctl stop other.socket");
        await IsRefusedAsync(laptop, "no BGP session with 10.0.1.1");
        Assert.DoesNotMatch($"{Address}|BGP", await laptop.KubectlAsync("-n kube-system get configmap kubeadm-config -o yaml"));

        await laptop.MustAsync("echo s3cret >password");
        Assert.Matches("ConfigureBgp cp1, StoreBgp, AddEndpoint.*JoinControlPlane cp3", await laptop.ApplyAsync());
        Assert.Contains($"server: https://{Address}:6443", await laptop.KubectlAsync("config view"), StringComparison.Ordinal);
        var status = (await laptop.RunAsync("ballast status -f cluster.yaml")).Output;
        Assert.Matches($"(?s)The virtual address {Address} is announced by BGP.*\nBGP +3 +3 +2 ", status);
        Assert.DoesNotMatch("✗.*(BGP|BFD|bird)", status);
        Assert.Equal("", await machines[1].MustAsync("ip route show 192.0.2.0/24"));

        await laptop.DescribeAsync(machines, $"virtualAddress: {Address}\n{Rest}");
        Assert.DoesNotContain("Bgp", await laptop.ApplyAsync("--prune"), StringComparison.Ordinal);
        await laptop.DescribeAsync(machines, routed);
        Assert.Equal("", await laptop.ApplyAsync());

        await SurvivesAsync(laptop, machines);
        laptop.Site.HasPassed = true;
    }

    private static async Task IsRefusedAsync(SshDatacenter laptop, string problem)
    {
        var refused = await laptop.RunAsync("ballast apply -f cluster.yaml 2>&1");
        laptop.Site.Print(refused.Output);
        Assert.Contains(problem, refused.Output, StringComparison.Ordinal);
        Assert.Equal(1, refused.Code);
    }

    /// <summary>The machine that the router uses loses its power, and announces the address again after its boot.</summary>
    private static async Task SurvivesAsync(SshDatacenter laptop, DebianMachine[] machines)
    {
        var route = await laptop.MustAsync($"ip route show {Address}");
        var used = machines.Single(machine => route.Contains($" via {machine.Address} "));
        await used.SetLinkAsync(isUp: false);
        await used.SwitchOffAsync();
        await TestCluster.EventuallyAsync(async () => await laptop.NodesAsync() == "cp1 cp2 cp3", Laptop.Timeout, "the endpoint answers");

        await used.SwitchOnAsync();
        await TestCluster.EventuallyAsync(
            async () => (await laptop.MustAsync($"birdc -s bird.ctl show route {Address}/32")).Contains($"via {used.Address} "),
            Laptop.Timeout,
            $"{used.Name} announces the address again"
        );
    }
}
