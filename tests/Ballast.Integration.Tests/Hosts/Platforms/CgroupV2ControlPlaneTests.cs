using System.Diagnostics;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>A whole control plane on Debian's kernel, with pods beside it. Its client is outside the machine.</summary>
[Trait("Category", "Long")]
public sealed class CgroupV2ControlPlaneTests : IDisposable
{
    private const string Processes =
        "cat /sys/fs/cgroup/ballast.slice/ballast-etcd-*/cgroup.procs /sys/fs/cgroup/ballast.slice/ballast-kube-apiserver-*/cgroup.procs";

    private const string Init = """
        ip link set eth0 mtu 1400
        mkdir /srv/patches
        echo 'spec: {containers: [{name: kube-scheduler, resources: {limits: {cpu: 900m, memory: 400Mi}, requests: {memory: 1Mi}}}]}' >/srv/patches/kube-scheduler.yaml
        echo '{apiVersion: kubeadm.k8s.io/v1beta4, kind: InitConfiguration, patches: {directory: /srv/patches}}' >/srv/init.yaml
        ballast init --wait 10m --config /srv/init.yaml
        ballast image load /srv/busybox.tar
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private readonly SshVirtualMachine _machine = new(hasSlowClock: true);
    private SshDatacenter _laptop = null!;

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task The_API_answers_while_pods_take_all_CPU_and_memory_and_is_back_after_a_power_cut()
    {
        await using var laptop = _laptop = await SshDatacenter.CreateAsync(hasBallast: true);
        try
        {
            await _machine.InstallAsync(laptop);
            await _machine.SwitchOnAsync();
            await _machine.RunAsync(Init);
            await File.WriteAllTextAsync(
                $"{laptop.Folder}/admin.conf",
                await _machine.RunAsync("cat /etc/kubernetes/admin.conf"),
                TestContext.Current.CancellationToken
            );
            laptop.Site.Print("init is done");
            await EachProcessHasItsGroupAsync();
            var processes = await _machine.RunAsync(Processes);
            await RunsAPodBehindAServiceAsync();
            await OutlastsItsNeighboursAsync();
            await _machine.RunAsync("systemctl restart kubelet");
            Assert.Equal(processes, await _machine.RunAsync(Processes));
            await OutlastsAPowerCutAsync();
        }
        catch
        {
            laptop.Site.Print(_machine.Console);
            throw;
        }
    }

    private async Task EachProcessHasItsGroupAsync()
    {
        // It undoes what was written to the files behind its back.
        await _machine.RunAsync("systemctl daemon-reload");
        Assert.Matches(@"^1000 default 1000 0 [1-9]\d{7,}$", await ReadAsync("etcd", "cpu.weight io.weight memory.swap.max memory.min"));
        Assert.Matches(
            @"^250 [1-9]\d{8} 200 [1-9]\d{8,}$",
            await ReadAsync("kube-apiserver", "cpu.weight memory.min ../cpu.weight ../memory.min")
        );
        Assert.Equal($"90000 100000 {400 << 20}", await ReadAsync("kube-scheduler", "cpu.max memory.max"));
        Assert.Equal(
            $"{256 << 20} {192 << 20}",
            await ReadAsync("etcd", "../../system.slice/memory.min ../../system.slice/kubelet.service/memory.min")
        );

        Task<string> ReadAsync(string name, string files) =>
            _machine.RunAsync($"cd /sys/fs/cgroup/ballast.slice/ballast-{name}-*; echo $(cat {files})");
    }

    private async Task RunsAPodBehindAServiceAsync()
    {
        await KubectlAsync("taint nodes --all node-role.kubernetes.io/control-plane-");
        await TestCluster.EventuallyAsync(
            async () => await KubectlAsync("get serviceaccounts -o name") != "",
            Timeout,
            "pods can be created"
        );
        await RunAsync("web", "cd /tmp; cat /sys/class/net/eth0/mtu >index.html; exec httpd -f -p 8080", "Always");
        await KubectlAsync("""patch pod web -p '{"metadata": {"labels": {"app": "web"}}}'""");
        await KubectlAsync("create service nodeport web --tcp 80:8080 --node-port 30080");
        await AnswersAsync("1400");
    }

    private async Task OutlastsItsNeighboursAsync()
    {
        await RunAsync("spin", "for i in $(seq 20); do while true; do true; done & done; wait");
        await RunAsync("leak", "while true; do dd if=/dev/zero bs=100M count=1 | sleep 3600 & sleep 1; done");
        var (slowest, requests) = (TimeSpan.Zero, 0);
        for (var all = Stopwatch.StartNew(); await TimedAsync("get pod leak -o 'jsonpath={.status.phase}'") != "Failed"; )
        {
            Assert.True(all.Elapsed < Timeout, "the pod that leaks is neither evicted nor killed");
            await TimedAsync($"create configmap write-{requests}");
        }
        var end = await KubectlAsync("get pod leak -o 'jsonpath={.status.reason} {.status.containerStatuses[0].state.terminated.reason}'");
        _laptop.Site.Print($"the pod that leaks has ended ({end}); the slowest of {requests} requests took {slowest.TotalSeconds:0.0} s");
        Assert.Matches("Evicted|OOMKilled", end);
        await KubectlAsync("delete pod spin --grace-period 1 --wait=false");

        // A leader gives up after that long.
        async Task<string> TimedAsync(string arguments)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
            var request = Stopwatch.StartNew();
            var output = await KubectlAsync($"--request-timeout 10s {arguments}");
            (slowest, requests) = (request.Elapsed > slowest ? request.Elapsed : slowest, requests + 1);
            return output;
        }
    }

    private async Task OutlastsAPowerCutAsync()
    {
        await KubectlAsync("create configmap last");
        await _machine.SwitchOffAsync();
        await _machine.SwitchOnAsync();
        // The interface has its usual MTU again.
        await AnswersAsync("1500");
        await KubectlAsync("get configmap last");
        await EachProcessHasItsGroupAsync();
    }

    private async Task AnswersAsync(string mtu)
    {
        await TestCluster.EventuallyAsync(
            async () =>
                (await _laptop.RunAsync($"sleep 2; curl -s -m 5 --noproxy '*' http://{SshVirtualMachine.Address}:30080")).Output.Trim()
                == mtu,
            Timeout,
            $"the Service answers that its pod has the MTU {mtu}"
        );
        _laptop.Site.Print("the Service answers");
    }

    private Task<string> RunAsync(string pod, string script, string restart = "Never") =>
        KubectlAsync($"run {pod} --image {ContainerCluster.Image} --restart {restart} --command -- sh -c '{script}'");

    private Task<string> KubectlAsync(string arguments) => _laptop.Site.KubectlAsync(arguments);
}
