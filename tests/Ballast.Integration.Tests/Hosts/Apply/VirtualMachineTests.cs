using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>Machines are cloned, and reverted to a snapshot.</summary>
[Trait("Category", "Long")]
public sealed class VirtualMachineTests
{
    private const string Nodes = "get nodes -o 'jsonpath={range .items[*]}{.metadata.uid} {.status.addresses[0].address} {end}'";

    [Fact]
    public async Task A_clone_takes_nothing_from_its_original_and_a_moved_worker_returns()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1 cp2 w2");
        var (worker, spare) = (machines[1], machines[3]);
        await laptop.DescribeAsync(machines[..2], "backups: {enabled: false}");
        await laptop.ApplyAsync();
        var before = await laptop.KubectlAsync(Nodes);

        foreach (var (original, clone) in machines.Zip(machines[2..]))
        {
            await CloneAsync(laptop, original, clone);
            await clone.MustAsync("systemctl start kubelet");
            await TestCluster.EventuallyAsync(
                async () => (await clone.RunAsync($"journalctl | grep -q 'is a clone of {original.Name}'")).Code == 0,
                Laptop.Timeout,
                "it says why"
            );
            Assert.Equal("", await clone.MustAsync("pgrep -l 'etcd|load-balancer|kube-proxy|shim' || true"));
            Assert.Matches($"is a clone of {original.Name}", (await clone.RunAsync("ballast status 2>&1")).Output);
            Assert.Equal(1, (await clone.RunAsync($"ballast rejoin --address {clone.Address}")).Code);
            await clone.MustAsync("ballast reset --yes");
            Assert.Equal(before, await laptop.KubectlAsync(Nodes));
        }
        Assert.Equal("", await laptop.ApplyAsync());

        await CloneAsync(laptop, worker, spare);
        await worker.SwitchOffAsync();
        await spare.MustAsync("systemctl start kubelet");
        await laptop.KubectlAsync($"wait node/w1 --for 'jsonpath={{.status.addresses[0].address}}={spare.Address}' --timeout 2m");
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task A_clone_whose_link_comes_up_late_starts_no_pod_and_is_named()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 w1 w2");
        var (worker, clone) = (machines[1], machines[2]);
        await laptop.DescribeAsync(machines[..2], await new VisitedApplication(laptop).WriteFilesAsync());
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("rollout status deployment/web");
        var (nodes, containers) = (await laptop.KubectlAsync(Nodes), await worker.MustAsync("pgrep -x httpd"));

        await CloneAsync(laptop, worker, clone);
        await clone.MustAsync(
            $"""
            nft 'add table ip late; add chain ip late out {"{ type filter hook output priority 0; }"}'
            nft add rule ip late out ip daddr {"{"} {machines[0].Address}, {worker.Address}, {Laptop.VirtualAddress} {"}"} drop
            systemctl start kubelet
            until grep -q 'address: {clone.Address}' /var/lib/kubelet/config.yaml && pgrep -x load-balancer; do sleep 1; done
            nft delete table ip late
            """
        );

        await TestCluster.EventuallyAsync(
            async () => Regex.IsMatch((await laptop.RunAsync("ballast status -f cluster.yaml")).Output, $"clone of w1.*{clone.Address}"),
            Laptop.Timeout,
            "status names the clone"
        );
        await clone.MustAsync("while pgrep 'httpd|load-balancer|kube-proxy'; do sleep 1; done");
        Assert.Matches("is a clone of w1", (await clone.RunAsync("ballast status 2>&1")).Output);
        Assert.Equal("", await clone.MustAsync("ls /var/log/pods | grep web || true"));
        await clone.MustAsync("ballast reset --yes");
        Assert.Equal((nodes, containers), (await laptop.KubectlAsync(Nodes), await worker.MustAsync("pgrep -x httpd")));
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public async Task A_control_plane_from_a_backup_of_its_machine_moves_to_a_new_address()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 witness3");
        var (first, more) = (machines[0], $"virtualAddress: {Laptop.VirtualAddress}\nbackups: {{enabled: false}}");
        await laptop.DescribeAsync(machines, more);
        await laptop.ApplyAsync();
        // The leader must outlast it, and so remember what it has acknowledged.
        await first.MustAsync("systemctl stop ballast-host; cp -a /var/lib/etcd /var/lib/backup");
        await first.RebootAsync();
        await TestCluster.EventuallyAsync(
            async () => (await laptop.RunAsync("ballast status -f cluster.yaml")).Code == 0,
            Laptop.Timeout,
            "it is back"
        );
        await laptop.KubectlAsync("create configmap since");

        await first.MustAsync("systemctl stop ballast-host; rm -r /var/lib/etcd; mv /var/lib/backup /var/lib/etcd");
        await first.SwitchOffAsync();
        await laptop.MoveAsync(1, first);
        await laptop.DescribeAsync(machines, more);

        Assert.Contains("Move cp1", await laptop.ApplyAsync(), StringComparison.Ordinal);
        await laptop.KubectlAsync($"--server https://{first.Address}:6443 get configmap since");
        laptop.Site.HasPassed = true;
    }

    [Fact]
    public Task A_control_plane_with_an_old_key_serves_nobody_until_apply_mends_it() =>
        RevertAcrossAsync("keys rotate service-accounts --force", readyz: "service-account-key failed");

    [Fact]
    public Task A_control_plane_with_old_CAs_serves_nobody_until_apply_mends_it() =>
        RevertAcrossAsync("certs rotate-ca", readyz: "etcd failed|Operation timed out");

    [Fact]
    public async Task Two_histories_of_etcd_are_named_and_the_reverted_host_can_join_again()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3");
        var (first, more) = (machines[0], $"virtualAddress: {Laptop.VirtualAddress}\nbackups: {{enabled: false}}");
        await laptop.DescribeAsync([first], more);
        await laptop.ApplyAsync();
        await first.MustAsync("pkill -STOP -x etcd; cp -a /var/lib/etcd /var/lib/snapshot; pkill -CONT -x etcd");
        await laptop.DescribeAsync(machines, more);
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("create configmap since");

        // It crashes if it hears the others before it has elected itself.
        await first.MustAsync(
            """
            nft 'add table ip late; add chain ip late peers { type filter hook input priority 0; }'
            nft add rule ip late peers tcp dport 2380 drop
            systemctl stop ballast-host; rm -r /var/lib/etcd; mv /var/lib/snapshot /var/lib/etcd; systemctl start kubelet
            """
        );

        const string Sides = @"two histories.*cp1 at revision \d+; cp2, cp3 at revision";
        await TestCluster.EventuallyAsync(
            async () => Regex.IsMatch((await laptop.RunAsync("ballast status -f cluster.yaml")).Output, Sides),
            Laptop.Timeout,
            "status names both sides"
        );
        Assert.Matches(Sides, await laptop.BallastAsync("apply --prune", code: 1));
        Assert.Matches("two histories", await laptop.BallastAsync("doctor", code: 3));
        // Without a quorum, the reverted server is the only one that is ready.
        await machines[2].MustAsync("pkill -STOP -x etcd");
        await TestCluster.EventuallyAsync(
            async () =>
                (await laptop.RunAsync($"nsenter --net={machines[1].PathOf("/proc/1/ns/net")} curl -f 127.0.0.1:8404/readyz")).Code == 22,
            Laptop.Timeout,
            "cp2's load balancer takes no server for ready"
        );
        await machines[2].MustAsync("pkill -CONT -x etcd");

        await first.SwitchOffAsync();
        await laptop.WipeAsync(first);
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("get configmap since");
        laptop.Site.HasPassed = true;
    }

    private static async Task RevertAcrossAsync(string rotation, string readyz)
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 witness3");
        var first = machines[0];
        await laptop.DescribeAsync(machines, $"virtualAddress: {Laptop.VirtualAddress}\nbackups: {{enabled: false}}");
        await laptop.ApplyAsync();
        await first.MustAsync("pkill -STOP -x etcd; tar -cf /srv/disk.tar /etc/kubernetes /var/lib/etcd; pkill -CONT -x etcd");
        await laptop.BallastAsync($"{rotation} --yes");
        await laptop.BallastAsync("kubeconfig");

        await first.MustAsync("systemctl stop ballast-host; rm -r /etc/kubernetes /var/lib/etcd; tar -xf /srv/disk.tar -C /");
        await first.RebootAsync();

        await TestCluster.EventuallyAsync(
            async () => Regex.IsMatch((await laptop.RunAsync($"curl -sSk -m 9 https://{first.Address}:6443/readyz 2>&1")).Output, readyz),
            Laptop.Timeout,
            "it is not ready"
        );
        var bearer = $"'Authorization: Bearer {await laptop.KubectlAsync("create token default")}'";
        await laptop.MustAsync($"for i in $(seq 30); do curl -fsk -H {bearer} https://{Laptop.VirtualAddress}:6443/api; done");
        Assert.DoesNotContain(first.Address, await laptop.KubectlAsync("get endpointslice kubernetes"), StringComparison.Ordinal);
        Assert.Matches("cp1 has keys from before a rotation", await laptop.BallastAsync("status", code: 3));
        Assert.Matches("cp1 has keys from before a rotation", await laptop.BallastAsync("doctor", code: 3));
        Assert.Equal("UpdateKeys cp1", await laptop.ApplyAsync());
        laptop.Site.HasPassed = true;
    }

    /// <summary>All of Ballast's that is on the disk.</summary>
    private static async Task CloneAsync(SshDatacenter laptop, DebianMachine original, DebianMachine clone)
    {
        await original.MustAsync(
            "cd /; tar -cf /srv/disk.tar opt usr/bin/ballast etc/alternatives etc/kubernetes etc/systemd/system"
                + " var/lib/kubelet var/lib/etcd || [ $? = 1 ]"
        );
        await laptop.MustAsync($"mv {original.PathOf("/srv/disk.tar")} {clone.PathOf("/srv")}");
        await clone.MustAsync("tar -xf /srv/disk.tar -C /; systemctl daemon-reload; ballast install-packages nftables conntrack");
    }
}
