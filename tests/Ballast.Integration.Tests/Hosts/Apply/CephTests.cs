using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>
/// CephFS through ceph-csi, in the folder that <c>CEPH_CSI_BIN</c> names. Any number of nodes can mount it, so only the cluster keeps a
/// second writer away. Its FUSE daemon runs in the plugin's pod, so the volume works only while that does.
/// </summary>
[Trait("Category", "Long")]
public sealed class CephTests
{
    /// <summary>These machines have no watchdog. The test is their power switch, and removes a request when it has followed it.</summary>
    private const string PowerSwitch = """
        mkdir -p /etc/kubernetes/fencing; cd /etc/kubernetes/fencing
        printf '#!/bin/sh -e\ntouch /srv/off-$1\nwhile [ -e /srv/off-$1 ]; do sleep 0.2; done\n' >power-off
        chmod +x power-off
        """;

    [Fact]
    public async Task One_writer_at_a_time_loses_no_record_through_a_reboot_a_shutdown_and_fencing()
    {
        Assert.SkipWhen(
            string.IsNullOrEmpty(Environment.GetEnvironmentVariable("CEPH_CSI_BIN")),
            "install Ceph, and set CEPH_CSI_BIN to a folder with cephcsi and csi-node-driver-registrar"
        );
        await using var laptop = await SshDatacenter.CreateAsync();
        var (ceph, writer) = (new CephServer(laptop), new RecordWriter(laptop));
        var machines = await SetUpAsync(laptop, ceph);
        await writer.StartAsync();

        await SurvivesAsync("reboot", isOrderly: true, machine => RebootAsync(laptop, machine));
        await SurvivesAsync("shutdown", isOrderly: true, ShutDownAsync);
        await SurvivesAsync("power cut", isOrderly: false, CutPowerAsync);
        await SurvivesAsync("partition", isOrderly: false, CutOffAsync);
        laptop.Site.HasPassed = true;

        async Task SurvivesAsync(string name, bool isOrderly, Func<DebianMachine, Task> fault)
        {
            await AllAreBackAsync(laptop, machines);
            var before = writer.Latest;
            var machine = machines.Single(machine => machine.Name == before.Node);
            Assert.Contains(machine.Name, await ceph.ClientsAsync());
            laptop.Site.Print($"{name} of {machine.Name}");
            await fault(machine);
            if (isOrderly)
                Assert.DoesNotContain(machine.Name, await ceph.ClientsAsync());
            else
                await FenceAsync(laptop, machines[0], machine);
            await writer.IsReplacedAsync(before.Writer, name, isOrderly);
        }

        // It still reaches Ceph, and writes until it is fenced.
        Task CutOffAsync(DebianMachine machine) =>
            machine.MustAsync(string.Join('\n', machines.Except([machine]).Select(other => $"ip route add blackhole {other.Address}")));
    }

    private static async Task<DebianMachine[]> SetUpAsync(SshDatacenter laptop, CephServer ceph)
    {
        var key = await ceph.StartAsync();
        await CephDriver.AddProgramsAsync(laptop);
        var machines = await laptop.MachinesAsync("cp1 w1 w2");
        await ContainerCluster.WriteBusyboxAsync(Path.Combine(laptop.Folder, "busybox.tar"), ContainerCluster.Image);
        await laptop.DescribeAsync(machines, "backups: {enabled: false}\nimages: [busybox.tar]\nfencing: {command: power-off}");
        await laptop.ApplyAsync();
        await machines[0].MustAsync(PowerSwitch);
        await laptop.KubectlAsync("apply -f -", CephDriver.Manifest(key));
        return machines;
    }

    private static async Task AllAreBackAsync(SshDatacenter laptop, DebianMachine[] machines)
    {
        foreach (var machine in machines.Where(machine => !machine.IsOn))
            await machine.SwitchOnAsync();
        await TestCluster.EventuallyAsync(
            async () =>
                await laptop.KubectlAsync("get nodes w1 w2 -o 'jsonpath={.items[*].spec.taints[*].key}'") == ""
                && await laptop.KubectlAsync("get -n kube-system daemonset/ceph-csi -o 'jsonpath={.status.numberReady}'") == "2",
            Laptop.Timeout,
            "both workers run the driver, and have no taint"
        );
    }

    /// <summary>A container cannot complete its own reboot.</summary>
    private static async Task RebootAsync(SshDatacenter laptop, DebianMachine machine)
    {
        var reboot = laptop.BallastAsync($"reboot {machine.Name} --yes");
        await TestCluster.EventuallyAsync(() => Task.FromResult(machine.HasHalted || reboot.IsCompleted), Laptop.Timeout, "it has halted");
        if (machine.HasHalted)
        {
            await machine.SwitchOffAsync();
            await machine.SwitchOnAsync();
        }
        await reboot;
    }

    private static async Task ShutDownAsync(DebianMachine machine)
    {
        // The machine may be down before the command has returned.
        await machine.RunAsync("systemctl poweroff");
        await TestCluster.EventuallyAsync(() => Task.FromResult(machine.HasHalted), Laptop.Timeout, "it has halted");
        await machine.SwitchOffAsync();
    }

    /// <summary>The link goes first, or the shared kernel would close its connections and go on answering.</summary>
    private static async Task CutPowerAsync(DebianMachine machine)
    {
        await machine.SetLinkAsync(isUp: false);
        await machine.SwitchOffAsync();
    }

    private static async Task FenceAsync(SshDatacenter laptop, DebianMachine plane, DebianMachine machine)
    {
        var request = plane.PathOf($"/srv/off-{machine.Name}");
        await TestCluster.EventuallyAsync(() => Task.FromResult(File.Exists(request)), Laptop.Timeout, "the fencing command runs");
        laptop.Site.Print($"{machine.Name} is to be powered off");
        // A slow switch, so that a cluster that does not wait for it has time to start a second writer.
        if (machine.IsOn)
            await Task.Delay(TimeSpan.FromSeconds(15), TestContext.Current.CancellationToken);
        await CutPowerAsync(machine);
        File.Delete(request);
    }
}
