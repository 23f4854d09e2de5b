using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Processes;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Charts;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>From empty Debian 13 machines with sshd, and without internet, to a cluster.</summary>
[Trait("Category", "Long")]
public sealed class ApplyTests
{
    private const string Pool = "10.0.1.200-10.0.1.201";

    [Fact]
    public async Task Five_empty_machines_become_a_cluster_that_serves_an_Ingress()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3 w1 w2");
        await laptop.DescribeAsync(machines, $"virtualAddress: {Laptop.VirtualAddress}\nloadBalancerServices: {{pool: [{Pool}]}}");

        var output = await laptop.RunAsync("ballast apply -f cluster.yaml", limit: TimeSpan.FromMinutes(15));

        laptop.Site.Print(output.Error + output.Output);
        Assert.Equal(0, output.Code);
        Assert.Contains("Failure budget: 1. Any one control-plane host may fail.", output.Output, StringComparison.Ordinal);
        Assert.Contains("store it elsewhere", output.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\b[a-z0-9]{6}\.[a-z0-9]{16}\b|\b[0-9a-f]{64}\b", output.Error + output.Output);
        Assert.Equal("cp1 cp2 cp3 w1 w2", await laptop.NodesAsync());
        foreach (var plane in machines[..3])
            Assert.Matches(@"\bproven\b", await plane.MustAsync("ballast etcd snapshot list"));
        await SecondRunChangesNothingAsync(laptop, machines);
        await DoctorIsContentAsync(laptop);
        await ServesAnIngressAsync(laptop);
        laptop.Site.HasPassed = true;
    }

    /// <summary>Also without apt's cache: what the hosts lack comes from a folder on the laptop.</summary>
    [Fact]
    public async Task All_hosts_are_checked_first_and_a_killed_run_goes_on()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1");
        var (plane, worker) = (machines[0], machines[1]);
        await laptop.DescribeAsync(machines, "");
        await plane.MustAsync("systemctl enable etcd");
        await worker.MustAsync(
            "mkdir -p /etc/kubernetes/pki; cat /usr/share/ca-certificates/mozilla/ISRG_Root_X1.crt >/etc/kubernetes/pki/ca.crt"
        );

        var refused = await laptop.RunAsync("ballast apply -f cluster.yaml");

        Assert.Equal(1, refused.Code);
        Assert.Contains("✗ cp1: [Service-etcd]", refused.Error, StringComparison.Ordinal);
        Assert.Contains("✗ w1: it belongs to a cluster", refused.Error, StringComparison.Ordinal);
        foreach (var machine in machines)
            Assert.Equal("", await machine.MustAsync("ls -A /opt; command -v ballast nft || true"));

        await plane.MustAsync("systemctl disable etcd");
        await worker.MustAsync("rm -r /etc/kubernetes");
        await laptop.MustAsync($"mkdir archives; cp {await PackageFilesAsync(worker)} archives");
        await worker.MustAsync("apt-get clean");
        await laptop.KillApplyAtAsync("cp1: Create the cluster", "--archives archives");
        await laptop.KillApplyAtAsync("w1: Join");
        var both = await Task.WhenAll(laptop.RunAsync("ballast apply -f cluster.yaml"), laptop.RunAsync("ballast apply -f cluster.yaml"));
        laptop.Site.Print(string.Concat(both.Select(run => run.Error + run.Output)));
        Assert.Equal([0, 1], both.Select(run => run.Code).Order());
        Assert.Contains("is changing this cluster", both.MaxBy(run => run.Code)!.Error, StringComparison.Ordinal);
        Assert.Equal("cp1 w1", await laptop.NodesAsync());

        await SettingsFollowTheFileAsync(laptop, plane, worker);
        await laptop.DescribeAsync([plane], "");
        Assert.Equal("UpgradeControlPlane cp1, ConfigureKubelet cp1", await laptop.ApplyAsync("--dry-run"));
        Assert.Contains("Remove w1", await laptop.ApplyAsync("--prune"), StringComparison.Ordinal);
        Assert.Equal("cp1", await laptop.NodesAsync());
        Assert.Equal("", await worker.MustAsync("find /etc/kubernetes -type f"));
        laptop.Site.HasPassed = true;
    }

    /// <summary>A benchmark: it prints the ratio, and runs only when it is asked for.</summary>
    [Fact(Explicit = true)]
    public async Task Five_machines_beside_init_and_one_join()
    {
        var clock = new Stopwatch();
        await using (var pair = await SshDatacenter.CreateAsync(hasBallast: true))
        {
            var two = await pair.MachinesAsync("cp1 cp2");
            clock.Start();
            var init = await two[0].MustAsync($"ballast init --control-plane-vip {Laptop.VirtualAddress} --upload-certs");
            await two[1].MustAsync(init.Split('\n').Single(line => line.Contains("--certificate-key ", StringComparison.Ordinal)));
            clock.Stop();
            pair.Site.HasPassed = true;
        }
        var baseline = clock.Elapsed;
        await using var laptop = await SshDatacenter.CreateAsync();
        await laptop.DescribeAsync(await laptop.MachinesAsync("cp1 cp2 cp3 w1 w2"));

        clock.Restart();
        await laptop.ApplyAsync();

        var ratio = clock.Elapsed / baseline;
        Assert.Equal("cp1 cp2 cp3 w1 w2", await laptop.NodesAsync());
        laptop.Site.Print($"init and one join: {baseline.TotalSeconds:0} s; apply: {clock.Elapsed.TotalSeconds:0} s; ratio {ratio:0.00}");
        laptop.Site.HasPassed = true;
    }

    private static async Task<string> PackageFilesAsync(DebianMachine machine)
    {
        var files = await machine.MustAsync(
            "for name in $(apt-get install -s --no-install-recommends nftables conntrack | awk '/^Inst/ { print $2 }'); do "
                + "ls -v /var/cache/apt/archives/${name}_*.deb | tail -n 1; done"
        );
        return string.Join(' ', files.Split('\n').Select(machine.PathOf));
    }

    private static async Task SettingsFollowTheFileAsync(SshDatacenter laptop, DebianMachine plane, DebianMachine worker)
    {
        const string Documents = """
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            scheduler: {extraArgs: [{name: v, value: "2"}]}
            ---
            apiVersion: kubelet.config.k8s.io/v1beta1
            kind: KubeletConfiguration
            maxPods: 50
            """;
        const string Node = "get node w1 -o 'jsonpath={.metadata.labels.disk} {.spec.taints[*].key} {.status.capacity.pods}'";
        await laptop.DescribeAsync(
            [Laptop.Entry(plane), Laptop.Entry(worker, "labels: {disk: ssd}, taints: [\"gpu=true:NoSchedule\"]")],
            Documents
        );
        Assert.Equal("UpgradeControlPlane cp1, ConfigureKubelet cp1, Label w1, ConfigureKubelet w1", await laptop.ApplyAsync());
        Assert.Equal("ssd gpu 50", await laptop.KubectlAsync(Node));
        await plane.MustAsync("grep -q -- --v=2 /etc/kubernetes/manifests/kube-scheduler.yaml");

        await laptop.DescribeAsync([plane, worker], Documents);
        Assert.Equal("Label w1", await laptop.ApplyAsync());
        Assert.Equal("50", await laptop.KubectlAsync(Node));
    }

    private static async Task SecondRunChangesNothingAsync(SshDatacenter laptop, DebianMachine[] machines)
    {
        const string State =
            "find /etc/kubernetes /etc/systemd/system -type f ! -name etcd-member.json -printf '%p %T@\\n' | sort; systemctl show -p MainPID kubelet";
        var before = await Task.WhenAll(machines.Select(machine => machine.MustAsync(State)));
        Assert.Equal("", await laptop.ApplyAsync());
        Assert.Equal(before, await Task.WhenAll(machines.Select(machine => machine.MustAsync(State))));
    }

    /// <summary>How fast this machine's disk is says nothing about <c>apply</c>.</summary>
    private static async Task DoctorIsContentAsync(SshDatacenter laptop)
    {
        var doctor = await laptop.RunAsync("ballast doctor -f cluster.yaml -o json");
        laptop.Site.Print(doctor.Error + doctor.Output);
        var findings = JsonNode.Parse(doctor.Output)!["findings"]!.AsArray();
        Assert.NotEmpty(findings);
        await laptop.MustAsync("ballast certs check-expiration -f cluster.yaml");
        Assert.DoesNotContain(findings, f => $"{f!["severity"]}" is not ("Ok" or "Advice") && $"{f["check"]}" != "etcd-latency");
    }

    /// <summary>The chart's registry does not exist, so it has to come from the archives.</summary>
    private static async Task ServesAnIngressAsync(SshDatacenter laptop)
    {
        if (InstalledPrograms.Find("traefik") is null || InstalledPrograms.Find("helm") is null)
        {
            laptop.Site.Print("SKIPPED: the chart and the ingress, because helm or traefik is not in the PATH");
            return;
        }
        var file = await File.ReadAllTextAsync(Path.Combine(laptop.Folder, "cluster.yaml"));
        await Tutorial.PrepareAsync(laptop.Folder);
        ShopChart.Write(Path.Combine(laptop.Folder, "shop"));
        await laptop.MustAsync("helm package shop --destination archives");
        await laptop.WriteClusterFileAsync(
            file
                + await File.ReadAllTextAsync(Path.Combine(laptop.Folder, "cluster.yaml"))
                + "charts: [{name: shop, chart: 'oci://registry.invalid/shop', version: 1.0.0, values: {password: x}}]\n"
        );

        var applied = await laptop.RunAsync("ballast apply -f cluster.yaml --archives archives", limit: TimeSpan.FromMinutes(10));

        laptop.Site.Print(applied.Error + applied.Output);
        var address = Regex.Match(applied.MustSucceed().Output, @"ingress +([\d.]+), ports 80").Groups[1].Value;
        await TestCluster.EventuallyAsync(
            async () => (await laptop.RunAsync($"curl -fsS -m 5 -H 'Host: web.example.com' http://{address}")).Code == 0,
            Laptop.Timeout,
            $"the application answers at {address}"
        );
        Assert.Equal("shop", (await laptop.MustAsync("helm list --short --kubeconfig .kube/ballast/*.conf")).Trim());
        Assert.Equal("", await laptop.ApplyAsync());
    }
}
