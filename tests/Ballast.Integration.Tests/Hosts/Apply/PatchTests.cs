using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary><c>patch</c> and <c>reboot</c> on Debian machines, with their real apt.</summary>
[Trait("Category", "Long")]
public sealed class PatchTests
{
    /// <summary>A repository with updates of three installed packages. One is held, and one is named like etcd's.</summary>
    private const string Repository = """
        rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*; mkdir -p /srv/updates; cd /srv/updates
        for version in 1.0 2.0; do for name in firmware-shop held etcdutl; do
          mkdir -p build/DEBIAN build/etc; rm -f build/etc/*; echo $version >build/etc/$name.conf; echo /etc/$name.conf >build/DEBIAN/conffiles
          printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' $name $version >build/DEBIAN/control
          dpkg-deb --build build $name.deb >/dev/null
          [ $version = 2.0 ] || { dpkg -i $name.deb >/dev/null; continue; }
          { cat build/DEBIAN/control; echo "Filename: ./$name.deb"; echo "Size: $(wc -c <$name.deb)"
            echo "SHA256: $(sha256sum $name.deb | cut -d' ' -f1)"; echo; } >>Packages
        done; done
        echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list; apt-mark hold held; echo mine >/etc/firmware-shop.conf
        """;

    private readonly ConcurrentQueue<string> _boots = [];

    [Fact]
    public async Task All_machines_are_patched_and_rebooted_once_under_load_although_the_run_is_killed()
    {
        await using var laptop = await SshDatacenter.CreateAsync(cached: MachineMonitor.Packages);
        await using var pager = await Pager.StartAsync(laptop.Site);
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3 w1 w2");
        var writer = await SetUpAsync(laptop, machines);
        await laptop.KubectlAsync("cordon cp2");
        using var over = new CancellationTokenSource();
        var firmware = Task.WhenAll(machines.Select(machine => BootAgainAsync(machine, over.Token)));

        var plan = await MustAsync(laptop, "patch --dry-run");
        Assert.Matches(@"w2 +Install 1 update, drain and reboot for firmware-shop\s+firmware-shop 1.0 → 2.0", plan);
        Assert.Contains("etcdutl 1.0 → 2.0 is held back", plan, StringComparison.Ordinal);
        await laptop.KillApplyAtAsync("w1: Wait until it is back", command: "patch");
        // While a machine boots on the same cores, the API may be too slow for status to tell.
        await TestCluster.EventuallyAsync(
            async () =>
                (await MustAsync(laptop, "status", code: 3)).Contains(
                    "a patch is not finished (it has w1, w2 left)",
                    StringComparison.Ordinal
                ),
            Laptop.Timeout,
            "status names the run"
        );
        Assert.Matches(@"w1 +Finish its reboot\s+w2 +Install 1 update", await MustAsync(laptop, "patch"));

        Assert.Equal(["cp1", "cp2", "cp3", "w1", "w2"], _boots.Order(StringComparer.Ordinal));
        Assert.Equal("cp2", await CordonedAsync(laptop));
        foreach (var machine in machines)
            Assert.Equal(
                "1.0 2.0 1.0 mine",
                await machine.MustAsync("dpkg-query -Wf '${Version} ' etcdutl firmware-shop held; cat /etc/firmware-shop.conf")
            );
        await NobodyHasNoticedAsync(laptop, writer, pager, machines[0]);
        Assert.Contains("Nothing to change.", await MustAsync(laptop, "patch"), StringComparison.Ordinal);
        await StopsWhereItMustAsync(laptop);
        await machines[3].MustAsync("dpkg --unpack /srv/updates/firmware-shop.deb");
        Assert.Contains("w1: firmware-shop is unpacked", await MustAsync(laptop, "patch w1", code: 1), StringComparison.Ordinal);
        await over.CancelAsync();
        await firmware;
        laptop.Site.HasPassed = true;
    }

    private static async Task<SteadyWriter> SetUpAsync(SshDatacenter laptop, DebianMachine[] machines)
    {
        var application = new VisitedApplication(laptop);
        await laptop.DescribeAsync(machines, await application.WriteFilesAsync() + Pager.Settings);
        await laptop.ApplyAsync();
        await Task.WhenAll(machines.Select(machine => machine.MustAsync(Repository)));
        await application.StartVisitsAsync();
        var writer = new SteadyWriter(laptop);
        await writer.StartAsync(machines[0]);
        return writer;
    }

    private static async Task NobodyHasNoticedAsync(SshDatacenter laptop, SteadyWriter writer, Pager pager, DebianMachine monitor)
    {
        await writer.HasLostNothingAsync();
        await new VisitedApplication(laptop).HasFailedNobodyAsync();
        Assert.DoesNotContain(pager.Pages, page => page.Hook == "alerts");
        Assert.DoesNotMatch("Node(Eviction|Fencing)|EtcdMember", await laptop.MustAsync("ballast remediation list -f cluster.yaml"));
        var silences = await monitor.MustAsync(
            "amtool --http.config.file=/var/lib/ballast-monitoring/etc/prometheus/amtool.yml "
                + $"--alertmanager.url=https://{monitor.Address}:10293 silence query -o json"
        );
        var ends = JsonNode.Parse(silences)!.AsArray().Select(silence => (DateTimeOffset)silence!["endsAt"]!);
        Assert.InRange(ends.Max() - DateTimeOffset.UtcNow, TimeSpan.Zero, TimeSpan.FromMinutes(2));
    }

    private async Task StopsWhereItMustAsync(SshDatacenter laptop)
    {
        await laptop.KubectlAsync(
            $$"""run bare --image {{ContainerCluster.Image}} --overrides '{"spec": {"nodeName": "w1"} }' -- sleep 600"""
        );
        Assert.Matches("(?s)default/bare on w1 stops for good.*needs a confirmation", await MustAsync(laptop, "reboot w1", code: 1));

        await laptop.KubectlAsync("""patch pdb web -p '{"spec": {"minAvailable": 2}}'""");
        Assert.Matches("w1 is not empty after 3 s: default/web-", await MustAsync(laptop, "reboot w1 --yes --drain-timeout 3s", code: 1));
        Assert.Equal("cp2 w1", await CordonedAsync(laptop));
        await MustAsync(laptop, "reboot --abort");
        Assert.Equal(("cp2", 5), (await CordonedAsync(laptop), _boots.Count));
    }

    private static Task<string> CordonedAsync(SshDatacenter laptop) =>
        laptop.KubectlAsync("get nodes --field-selector spec.unschedulable=true -o 'jsonpath={.items[*].metadata.name}'");

    private static async Task<string> MustAsync(SshDatacenter laptop, string command, int code = 0)
    {
        var result = await laptop.RunAsync($"ballast {command} -f cluster.yaml 2>&1", limit: TimeSpan.FromMinutes(10));
        laptop.Site.Print($"{command}\n{result.Output}");
        Assert.Equal(code, result.Code);
        return result.Output;
    }

    /// <summary>A container cannot complete its own reboot.</summary>
    private async Task BootAgainAsync(DebianMachine machine, CancellationToken cancel)
    {
        for (; !cancel.IsCancellationRequested; await Task.Delay(200, CancellationToken.None))
        {
            if (!machine.HasHalted)
                continue;
            _boots.Enqueue(machine.Name);
            await machine.SwitchOffAsync();
            await machine.SwitchOnAsync();
        }
    }
}
