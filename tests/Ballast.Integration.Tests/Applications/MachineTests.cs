using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>What happens to a host happens to its containers.</summary>
public sealed class MachineTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-2";

    private HostContainerd Containerd => new(new(Cluster.HostFolder(Worker)));

    [Fact]
    public async Task Containers_hang_with_their_host_die_with_it_and_come_back_when_it_starts()
    {
        await CreatePodAsync(
            "app",
            Worker,
            "exec sleep 4321",
            spec: $$"""initContainers: [{name: init, image: "{{ContainerCluster.Image}}", command: [echo]}]"""
        );
        await CreatePodAsync("replaced", Worker, "exec sleep 4322");
        await ReadyAsync("replaced");
        await ReadyAsync("app");
        var process = Sleeping("4321").Single();
        var state = Path.GetDirectoryName(new Uri(Containerd.Endpoint).AbsolutePath)!;
        Assert.Contains(MountTable.All, IsOfHost);
        try
        {
            await NodeAsync("pause");
            await TestCluster.EventuallyAsync(
                async () => (await File.ReadAllTextAsync($"/proc/{process}/stat")).Split(' ')[2] == "T",
                Timeout,
                "the container hangs"
            );
            await NodeAsync("kill");

            Assert.Empty(new HostProcess(process, "", 0, false).Command());
            Assert.DoesNotContain(MountTable.All, IsOfHost);
            Assert.False(Directory.Exists(state));
            Assert.False(Directory.Exists(new Cgroup(Containerd.CgroupRoot).FolderOf("memory")));
            await KubectlAsync("delete", "pod/replaced", "--wait=false");
        }
        finally
        {
            await NodeAsync("resume");
            await NodeAsync("start");
        }
        await SeenAsync("pod/app", "{.status.containerStatuses[0].restartCount}", "1");
        await ReadyAsync("app");
        Assert.Matches($@"^{await FieldAsync("pod/app", "{.status.podIP}")} fd\S+$", await FieldAsync("pod/app", "{.status.podIPs[*].ip}"));
        Assert.Equal("1", await FieldAsync("pod/app", "{.status.initContainerStatuses[0].restartCount}"));
        await SeenAsync("pods", "{.items[*].metadata.name}", "app");
        var starts = await KubectlAsync("get", "events", "--field-selector=involvedObject.name=replaced,reason=Started", "-o", "name");
        Assert.Single(starts.Split('\n', StringSplitOptions.RemoveEmptyEntries));

        bool IsOfHost(string mount) =>
            mount.StartsWith(state, StringComparison.Ordinal) || mount.StartsWith(Cluster.HostFolder(Worker), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_worker_that_was_cut_off_ends_what_was_deleted_meanwhile()
    {
        await CreatePodAsync("app", Worker, "exec sleep 4323");
        await ReadyAsync("app");
        await NodeAsync("partition");
        try
        {
            await KubectlAsync("delete", "pod/app", "--force", "--grace-period=0");
            Assert.Single(Sleeping("4323"));
        }
        finally
        {
            await NodeAsync("heal");
        }
        await TestCluster.EventuallyAsync(() => Task.FromResult(!Sleeping("4323").Any()), Timeout, "the container ends");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_shuts_down_ends_its_pods_in_order_and_says_so()
    {
        const string Ready = """{.status.conditions[?(@.type=="Ready")].message}""";
        await CreatePodAsync("app", Worker, """trap "exit 7" TERM; sleep 1000 & wait""");
        await ReadyAsync("app");
        await NodeAsync("stop");
        try
        {
            Assert.Equal("node is shutting down", await FieldAsync($"node/{Worker}", Ready));
            Assert.Equal(
                "Failed Terminated 7",
                await FieldAsync("pod/app", "{.status.phase} {.status.reason} {.status.containerStatuses[0].state.terminated.exitCode}")
            );
        }
        finally
        {
            await NodeAsync("start");
            await SeenAsync($"node/{Worker}", Ready + "{.spec.taints[*].key}", "kubelet is posting ready status");
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Containers_outlive_their_kubelet_and_their_containerd()
    {
        await CreatePodAsync("app", Worker, "exec sleep 4324");
        await ReadyAsync("app");
        var process = Sleeping("4324").Single();
        foreach (var component in new[] { "containerd", "kubelet" })
            (await Cluster.BallastAsync("component", "kill", $"{component}@{Worker}")).MustSucceed();
        await CreatePodAsync("later", Worker, "exec sleep 1000");
        await ReadyAsync("later");
        Assert.Equal([process], Sleeping("4324"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_container_that_is_not_drained_outlives_the_upgrade_of_its_node()
    {
        await ApplyAsync(
            $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: agent}
            spec:
              selector: {matchLabels: &app {app: agent} }
              template:
                metadata: {labels: *app}
                spec:
                  terminationGracePeriodSeconds: 1
                  containers: [{name: app, image: "{{ContainerCluster.Image}}", command: [sleep, "4326"]}]
            """
        );
        await SeenAsync("ds/agent", "{.status.numberReady}", "2");
        var process = Sleeping("4326").Single();

        const string Upgrade = "cp -a $(dirname $0) $2/next && $2/next/ballast upgrade apply --yes --name $1 --data-dir $2";
        var done = await Shell.RunAsync(
            "sh",
            ["-c", Upgrade, TestCluster.Program, Cluster.Name, Cluster.DataDirectory],
            limit: 3 * Timeout
        );

        Assert.Contains(Worker, done.MustSucceed().Output, StringComparison.Ordinal);
        await CreatePodAsync("later", Worker, "exec sleep 1000");
        await ReadyAsync("later");
        Assert.Equal([process], Sleeping("4326"));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("mount -t tmpfs -o ro none /sys/fs/cgroup", "the kernel has no writable cgroups")]
    [InlineData("mount --bind /bin/false /usr/sbin/nft", "nftables")]
    public async Task What_the_kernel_lacks_is_named_before_anything_is_started(string damage, string words)
    {
        var script = $"{damage} && $0 up --runtime containerd --name damaged --data-dir $1 && $0 down --name damaged --data-dir $1";
        var refused = await Shell.RunAsync("unshare", ["--mount", "sh", "-c", script, TestCluster.Program, Cluster.DataDirectory]);
        Assert.Matches($"(?s)containers cannot run here: .*{words}.*--runtime hollow", refused.Error);
        Assert.False(Directory.Exists(Path.Combine(Cluster.DataDirectory, "damaged/hosts")));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task After_a_reboot_no_pod_runs_before_its_network_policy_holds()
    {
        var elsewhere = await FieldAsync("node/worker-1", "{.status.addresses[0].address}");
        await CreatePodAsync("app", Worker, $"nc -w 2 {elsewhere} 10256 -e true && echo open || echo closed; exec sleep 4325");
        await LogsAsync("open");
        await ApplyAsync("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: jail}\nspec: {policyTypes: [Egress]}");
        var host = new HostPaths(Cluster.HostFolder(Worker));
        var manifest = host.Manifest("kube-proxy");
        var original = await File.ReadAllTextAsync(manifest, TestContext.Current.CancellationToken);
        await NodeAsync("kill");
        try
        {
            await File.WriteAllTextAsync(
                manifest,
                original.Replace("--probe-nodes", "--broken", StringComparison.Ordinal),
                TestContext.Current.CancellationToken
            );
            (
                await Shell.RunAsync("nsenter", [$"--net={host.NetworkNamespace}", "nft", "delete table ip kube-proxy-policies"])
            ).MustSucceed();
            await NodeAsync("start");
            await SeenAsync("events", """{.items[?(@.reason=="NetworkNotReady")].involvedObject.name}""", "app");
            Assert.Empty(Sleeping("4325"));
        }
        finally
        {
            await File.WriteAllTextAsync(manifest, original, CancellationToken.None);
        }
        await LogsAsync("closed");

        Task LogsAsync(string word) =>
            TestCluster.EventuallyAsync(
                async () => (await KubectlAsync("logs", "app")).Contains(word, StringComparison.Ordinal),
                Timeout,
                word
            );
    }

    private IEnumerable<int> Sleeping(string seconds) =>
        Containerd.Processes().Where(id => new HostProcess(id, "", 0, false).Command().SequenceEqual(["sleep", seconds]));

    private async Task NodeAsync(string verb) => (await Cluster.BallastAsync("node", verb, Worker)).MustSucceed();
}
