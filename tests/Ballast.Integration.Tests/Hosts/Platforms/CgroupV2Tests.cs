using Ballast.Integration.Tests.Applications;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>
/// Cgroup v2, and OOM scores below zero, on Debian testing. The machine is slow, so it runs only the units of <c>init</c>, etcd and one
/// static pod, and no API server.
/// </summary>
[Trait("Category", "Long")]
public sealed class CgroupV2Tests
{
    private const string Install = """
        cp "$1" merged/srv/ballast.deb
        cp busybox.tar limited.yaml merged/srv
        chroot merged sh -ec '
          dpkg --force-unsafe-io --install /srv/ballast.deb
          ballast install-packages
          for phase in certs etcd; do ballast init phase $phase --node-name vm --apiserver-advertise-address 10.0.0.1; done
          rm /srv/ballast.deb'
        """;

    private const string Pod = $$$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: limited}
        spec:
          hostNetwork: true
          containers:
          - name: limited
            image: {{{ContainerCluster.Image}}}
            command: [sleep, "3600"]
            resources: {requests: {memory: 32Mi}, limits: {cpu: 500m, memory: 64Mi}}
        """;

    private const string Check = """
        trap 'journalctl --no-pager -n 30 -u kubelet -u ballast-containerd' EXIT
        ip address add 10.0.0.1/32 dev lo
        # An ordinary boot has it, and the systemd driver needs it.
        systemctl start dbus.socket
        # W^X costs an emulator dearly.
        export $(echo DOTNET_EnableWriteXorExecute=0 | tee /etc/kubernetes/ballast.env)
        ballast init phase kubelet-start --node-name vm --apiserver-advertise-address 10.0.0.1
        for attempt in $(seq 60); do [ -S /run/ballast/containerd/containerd.sock ] || sleep 2; done
        ballast image load /srv/busybox.tar
        cp /srv/limited.yaml /etc/kubernetes/manifests
        for attempt in $(seq 60); do pod=$(pgrep -fx 'sleep 3600') && etcd=$(pgrep -x etcd) && break; sleep 4; done
        group=/sys/fs/cgroup$(cut -d: -f3- /proc/$pod/cgroup)
        echo "fact cgroups: $(stat -fc %T /sys/fs/cgroup)"
        echo "fact group: $group"
        echo "fact container:" $(cat $group/memory.max $group/cpu.max)
        echo "fact pod:" $(cat $group/../memory.max $group/../cpu.max)
        echo "fact scores:" $(for id in $(systemctl show -P MainPID kubelet ballast-containerd) $etcd; do cat /proc/$id/oom_score_adj; done)
        echo "fact pod's score: $(cat /proc/$pod/oom_score_adj)"
        trap - EXIT
        """;

    [Fact]
    public async Task A_pod_gets_its_limits_and_the_OOM_killer_spares_the_node()
    {
        using var machine = new VirtualMachine();
        await ContainerCluster.WriteBusyboxAsync($"{machine.Folder}/busybox.tar", ContainerCluster.Image);
        await File.WriteAllTextAsync($"{machine.Folder}/limited.yaml", Pod, TestContext.Current.CancellationToken);
        await machine.InstallAsync(
            await DebianRoot.OfAsync(DebianRoot.Testing),
            Install,
            [await DebianPackage.InAsync(machine.Folder)],
            Check
        );

        var console = await machine.BootAsync();

        Assert.Contains("fact cgroups: cgroup2fs", console, StringComparison.Ordinal);
        Assert.Matches(
            @"fact group: /sys/fs/cgroup/kubepods.slice/kubepods-burstable.slice/[^/]+\.slice/cri-containerd-\w+\.scope",
            console
        );
        Assert.Contains("fact container: 67108864 50000 100000", console, StringComparison.Ordinal);
        Assert.Contains("fact pod: 67108864 50000 100000", console, StringComparison.Ordinal);
        Assert.Contains("fact scores: -999 -999 -997", console, StringComparison.Ordinal);
        Assert.Matches(@"fact pod's score: 9\d\d", console);
    }
}
