using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>What people and their tools do to a control plane's machine.</summary>
[Trait("Category", "Long")]
public sealed class MachineCareTests
{
    private const string WithKubeadmAndFirewalld = """
        mkdir -p /usr/lib/systemd/system/kubelet.service.d
        printf '[Service]\nExecStart=\nExecStart=/usr/bin/kubelet\n' >/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf
        systemd-run --quiet --unit firewalld sleep infinity
        """;

    /// <summary>dpkg holds its lock while a hook runs. This hook ends once <c>init</c> has said that it waits.</summary>
    private const string InitWhileDpkgIsLocked = """
        apt-get -o DPkg::Pre-Invoke::='touch /run/locked; until grep -qs Waiting /run/init.log; do sleep 0.2; done' \
          install -y conntrack >/dev/null 2>&1 &
        until [ -e /run/locked ]; do sleep 0.2; done
        ballast init >/run/init.log 2>&1 || true
        cat /run/init.log
        """;

    [Fact]
    public async Task A_control_plane_outlasts_a_locked_dpkg_a_purge_of_etcd_and_a_reboot()
    {
        await using var site = await Datacenter.OfAsync(DebianRoot.Debian13);
        var machine = await site.AddAsync("cp1", 1);

        await PreflightNamesWhatIsInTheWayAsync(machine);
        var init = await machine.MustAsync("HTTPS_PROXY='http://me:pa$s@10.0.100.1:3128' ballast init");
        Assert.Contains($"https://{machine.Address}:6443", init, StringComparison.Ordinal);
        Assert.DoesNotContain("kubectl", init, StringComparison.Ordinal);
        await UnitsAreProtectedAndHaveTheProxyAsync(machine);
        var token = (await machine.MustAsync("ballast token create"))[..6];

        await machine.MustAsync("apt-get purge -y etcd-server; test -s /var/lib/etcd/member/snap/db");
        await machine.MustAsync("ballast install-packages etcd-server; ! systemctl is-active etcd && ! systemctl is-enabled etcd");
        await EtcdStopsLastAtARebootAsync(machine);
        Assert.Contains(token, await machine.MustAsync("ballast token list"), StringComparison.Ordinal);

        await machine.MustAsync("ballast reset --yes");
        Assert.Empty(await machine.MustAsync("find /etc/systemd/system /etc/dpkg /etc/kubernetes -name 'ballast*' -o -name 'kubelet*'"));
        site.HasPassed = true;
    }

    [Fact]
    public async Task A_reboot_runs_the_hooks_of_pods_and_is_reported_as_a_shutdown()
    {
        await using var site = await Datacenter.OfAsync(DebianRoot.Debian13);
        var machine = await site.AddAsync("cp1", 1);
        await machine.MustAsync("ballast init");
        File.Copy(machine.PathOf("/etc/kubernetes/admin.conf"), $"{site.Folder}/admin.conf");
        await ContainerCluster.WriteBusyboxAsync(machine.PathOf("/srv/busybox.tar"), ContainerCluster.Image);
        await machine.MustAsync("ballast image load /srv/busybox.tar");
        await site.KubectlAsync("apply --validate=false -f -", Hooked("ordinary", "") + Hooked("critical", "system-node-critical"));
        await site.KubectlAsync("wait --namespace kube-system --for condition=Ready --timeout 2m pod/ordinary pod/critical");
        await SlicesOutlastAShutdownAsync(machine);

        await machine.RebootAsync();

        Assert.Equal("ordinary hook\nordinary TERM\ncritical hook\ncritical TERM", await machine.MustAsync("cat /srv/ends"));
        Assert.Contains("The node is shutting down", await machine.MustAsync("journalctl -u kubelet"), StringComparison.Ordinal);
        const string Events = "get events --field-selector reason=NodeNotReady,source=kubelet -o name";
        await TestCluster.EventuallyAsync(
            async () => (await site.KubectlAsync(Events)).Length > 0,
            TimeSpan.FromMinutes(3),
            "the kubelet's own report"
        );
        site.HasPassed = true;
    }

    /// <summary>Its hook takes long enough for a SIGTERM of systemd to come first.</summary>
    private static string Hooked(string name, string priorityClass) =>
        $$"""
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, namespace: kube-system}
            spec:
              nodeName: cp1
              priorityClassName: "{{priorityClass}}"
              automountServiceAccountToken: false
              volumes: [{name: srv, hostPath: {path: /srv} }]
              containers:
              - name: app
                image: {{ContainerCluster.Image}}
                command: [sh, -c, "trap 'echo {{name}} TERM >>/srv/ends; exit' TERM; sleep 10000 & wait"]
                volumeMounts: [{name: srv, mountPath: /srv}]
                lifecycle: {preStop: {exec: {command: [sh, -c, "sleep 3; echo {{name}} hook >>/srv/ends"]} } }

            """;

    /// <summary>Also a slice as an earlier release made it, which the drop-ins have to reach.</summary>
    private static async Task SlicesOutlastAShutdownAsync(DebianMachine machine)
    {
        var conflicts = await machine.MustAsync(
            """
            grep -qx DefaultDependencies=no /run/systemd/transient/kubepods-besteffort-pod*.slice
            busctl --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \
              StartTransientUnit 'ssa(sv)a(sa(sv))' kubepods-besteffort-old.slice replace 1 CPUWeight t 1 0
            systemctl daemon-reload
            systemctl show -P Conflicts 'kubepods*.slice'
            """
        );
        Assert.Empty(conflicts);
    }

    private static async Task PreflightNamesWhatIsInTheWayAsync(DebianMachine machine)
    {
        await machine.MustAsync(WithKubeadmAndFirewalld);
        var refused = await machine.MustAsync(InitWhileDpkgIsLocked);
        Assert.Matches(@"Waiting for process \d+ \(apt-get\), which has locked apt-get", refused);
        Assert.Contains("[Firewalld] firewalld is active", refused, StringComparison.Ordinal);
        Assert.Matches(@"\[Service-Kubelet\] \S+/10-kubeadm.conf", refused);
        await machine.MustAsync("rm -r /usr/lib/systemd/system/kubelet.service.d; systemctl stop firewalld");
    }

    private static async Task UnitsAreProtectedAndHaveTheProxyAsync(DebianMachine machine)
    {
        foreach (var unit in (string[])["kubelet", "ballast-containerd"])
        {
            var shown = await machine.MustAsync($"systemctl show {unit}");
            Assert.Contains("\nOOMScoreAdjust=-999\n", shown, StringComparison.Ordinal);
            Assert.Contains("\nDelegate=yes\n", shown, StringComparison.Ordinal);
            Assert.DoesNotContain("pa$s", shown, StringComparison.Ordinal);
            Assert.Equal(
                "HTTPS_PROXY=http://me:pa$s@10.0.100.1:3128",
                await machine.MustAsync($"tr '\\0' '\\n' </proc/$(systemctl show -P MainPID {unit})/environ | grep ^HTTPS_PROXY")
            );
        }
    }

    /// <summary>A unit that stops just before the network does notes what is left by then.</summary>
    private static async Task EtcdStopsLastAtARebootAsync(DebianMachine machine)
    {
        await machine.MustAsync(
            """
            systemd-run --quiet --remain-after-exit -p Before=network-online.target \
              -p 'ExecStop=/bin/sh -c "ps -e -o args >/srv/left"' true
            """
        );
        await machine.RebootAsync();

        var left = await machine.MustAsync("cat /srv/left");
        Assert.Contains("systemd", left, StringComparison.Ordinal);
        Assert.DoesNotMatch("etcd|kube-apiserver", left);
        var lastWords = await machine.MustAsync("ls -tr /var/log/pods/*/etcd/0.log /var/log/pods/*/kube-apiserver/0.log");
        Assert.EndsWith("/etcd/0.log", lastWords, StringComparison.Ordinal);
        Assert.Contains("closed etcd server", await machine.MustAsync("cat /var/log/pods/*/etcd/0.log"), StringComparison.Ordinal);
        await TestCluster.EventuallyAsync(() => machine.MustAsync("ballast status")!, TimeSpan.FromMinutes(3), "nothing is wrong");
    }
}
