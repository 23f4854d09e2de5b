using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>Machines boot with other addresses, and <c>apply</c> moves them.</summary>
[Trait("Category", "Long")]
public sealed class NewAddressTests
{
    private const string Uids = "get nodes -o 'jsonpath={.items[*].metadata.uid}'";

    [Fact]
    public async Task The_only_control_plane_moves_and_a_worker_that_was_off_follows()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1");
        var (plane, worker) = (machines[0], machines[1]);
        await laptop.DescribeAsync(machines, "");
        await laptop.ApplyAsync();
        var nodes = await laptop.KubectlAsync(Uids);

        await plane.MustAsync("ip address add 10.0.1.99/24 dev eth0");
        await laptop.DescribeAsync(
            [$"- {{address: 10.0.1.99, role: control-plane, ssh: {{host: {plane.Address}}}}}", Laptop.Entry(worker)],
            ""
        );
        Assert.Matches("cannot move to 10.0.1.99: it still runs", await laptop.BallastAsync("apply", code: 1));

        await Task.WhenAll(machines.Select(machine => machine.SwitchOffAsync()));
        await laptop.MoveAsync(2, plane);
        await laptop.DescribeAsync(machines, "");
        Assert.StartsWith("PrepareMove cp1, Move cp1", await laptop.ApplyAsync(code: 3), StringComparison.Ordinal);
        await plane.MustAsync("ls /var/lib/etcd.before-move-*/member/wal/*.wal");

        await worker.SwitchOnAsync();
        Assert.StartsWith("MoveWorker w1", await laptop.ApplyAsync("--prune=endpoint"), StringComparison.Ordinal);
        Assert.Equal(nodes, await laptop.KubectlAsync(Uids));
        await laptop.KubectlAsync("logs -n kube-system etcd-cp1 --tail 1");
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task One_of_three_moves_under_load_and_then_all_after_a_power_cut()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        laptop.HasVolatileDisks = true;
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3 w1");
        await laptop.DescribeAsync(machines);
        await laptop.ApplyAsync();
        var (nodes, writer) = (await laptop.KubectlAsync(Uids), new SteadyWriter(laptop));
        await writer.StartAsync(machines[0]);

        await machines[0].MustAsync("systemctl stop ballast-host");
        await machines[0].SwitchOffAsync();
        await laptop.MoveAsync(1, machines[0]);
        await laptop.DescribeAsync(machines);
        Assert.Equal("PrepareMove cp1, PrepareMove cp2, PrepareMove cp3, Move cp1", await laptop.ApplyAsync());
        await writer.HasLostNothingAsync();
        var failed = writer.Failed;

        await Task.WhenAll(machines.Select(machine => machine.LoseUnsyncedDataAsync()));
        await Task.WhenAll(machines.Select(machine => machine.SwitchOffAsync()));
        await laptop.MoveAsync(2, machines);
        await laptop.DescribeAsync(machines, "virtualAddress: 10.0.2.100");
        await laptop.KillApplyAtAsync("cp2: Move from");
        await machines[1].RebootAsync();
        await laptop.ApplyAsync();
        await laptop.ApplyAsync("--prune=endpoint");

        Assert.Empty(writer.Acknowledged.Except((await laptop.KubectlAsync("get configmaps -o name")).Split('\n')));
        Assert.Equal(nodes, await laptop.KubectlAsync(Uids));
        foreach (var machine in machines)
            Assert.Equal(
                "",
                await machine.MustAsync(
                    @"grep -rs '10\.0\.1\.' /etc/kubernetes/manifests /etc/kubernetes/*.conf /etc/systemd | grep -v initial-cluster || true"
                )
            );
        Assert.Equal(0, failed);
        laptop.Site.HasPassed = true;
    }

    [Theory]
    [InlineData("cp1 cp2 witness3")]
    [InlineData("cp1 etcd1")]
    public async Task Hosts_without_a_node_move_too(string hosts)
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync(hosts);
        await laptop.DescribeAsync(machines, $"virtualAddress: {Laptop.VirtualAddress}\nprofile: cis");
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("create configmap before");

        await Task.WhenAll(machines.Select(machine => machine.SwitchOffAsync()));
        await laptop.MoveAsync(2, machines);
        await laptop.DescribeAsync(machines, "virtualAddress: 10.0.2.100\nprofile: cis");
        await laptop.ApplyAsync();

        await laptop.KubectlAsync("get configmap before");
        await laptop.KubectlAsync("logs -n kube-system kube-apiserver-cp1 --tail 1");
        laptop.Site.HasPassed = true;
    }
}
