using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

public sealed class ResourceTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-1";
    private const string Restarts = "{.status.containerStatuses[0].restartCount}";

    private HostPaths Host => new(Cluster.HostFolder(Worker));

    [Fact]
    public async Task A_pod_that_eats_memory_is_killed_alone()
    {
        await CreatePodAsync("neighbour", Worker, "exec sleep 1000");
        await ReadyAsync("neighbour");
        await CreatePodAsync(
            "glutton",
            Worker,
            $"sleep 1; {Holding(200)} >/dev/null; sleep 1; exit 1",
            "resources: {limits: {memory: 32Mi}}"
        );
        await SeenAsync("pod/glutton", "{.status.containerStatuses[0].lastState.terminated.reason}", "OOMKilled");
        Assert.Equal("0 true", await FieldAsync("pod/neighbour", Restarts + " {.status.containerStatuses[0].ready}"));
        var group = await FieldAsync("pod/neighbour", "kubepods/besteffort/pod{.metadata.uid}");
        Assert.NotEmpty(new Cgroup(new HostContainerd(Host).CgroupRoot).Child(group).Processes());
    }

    [Fact]
    public async Task A_running_pod_is_resized_up_and_down()
    {
        await CreatePodAsync(
            "app",
            Worker,
            "exec sleep 1000",
            "resources: {requests: {cpu: 10m, memory: 8M}, limits: {cpu: 1, memory: 64Mi}}"
        );
        await ReadyAsync("app");
        var pod = new Cgroup(new HostContainerd(Host).CgroupRoot).Child(
            await FieldAsync("pod/app", "kubepods/burstable/pod{.metadata.uid}")
        );
        var container = pod.Child(Path.GetFileName(await FieldAsync("pod/app", "{.status.containerStatuses[0].containerID}")));
        foreach (var (cpu, mebibytes) in new[] { (1500, 96), (500, 48) })
        {
            await PatchAsync(
                "resize",
                $$"""{"containers": [{"name": "app", "resources": {"limits": {"cpu": "{{cpu}}m", "memory": "{{mebibytes}}Mi"} } }]}"""
            );
            await SeenAsync("pod/app", Restarts + " {.status.containerStatuses[0].resources.limits.memory}", $"0 {mebibytes}Mi");
            Assert.All([pod, container], c => Assert.Equal($"{mebibytes << 20}", Read(c, c.IsV2 ? "memory.max" : "memory.limit_in_bytes")));
            Assert.All([pod, container], c => Assert.Equal($"{cpu * 100}", Read(c, c.IsV2 ? "cpu.max" : "cpu.cfs_quota_us")));
        }

        static string Read(Cgroup cgroup, string file) =>
            File.ReadAllText(Path.Combine(cgroup.FolderOf(file.Split('.')[0]), file)).Split(' ', '\n')[0];
    }

    [Fact]
    public async Task An_ephemeral_container_sees_the_processes_of_its_target()
    {
        await CreatePodAsync("app", Worker, "exec sleep 1234");
        await ReadyAsync("app");
        var debug = $$"""{"name": "debug", "image": "{{ContainerCluster.Image}}", "command": ["ps"], "targetContainerName": "app"}""";
        await PatchAsync("ephemeralcontainers", $$"""{"ephemeralContainers": [{{debug}}]}""");
        await SeenAsync("pod/app", "{.status.phase} {.status.ephemeralContainerStatuses[0].state.terminated.reason}", "Running Completed");
        Assert.Contains("sleep 1234", await KubectlAsync("logs", "app", "-c", "debug"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_short_of_memory_evicts_by_request_then_priority_then_usage()
    {
        await KubectlAsync("create", "priorityclass", Namespace, "--value=100");
        await CreatePodAsync("within-request", Worker, Holding(120) + " | sleep 1000", "resources: {requests: {memory: 150Mi}}");
        await CreatePodAsync("important", Worker, Holding(100) + " | sleep 1000", spec: $"priorityClassName: {Namespace}");
        await CreatePodAsync("small", Worker, Holding(10) + " | sleep 1000");
        await CreatePodAsync("large", Worker, Holding(30) + " | sleep 1000");
        await SeenAsync("pods", "{.items[*].status.phase}", "Running Running Running Running");
        var pods = new Cgroup(new HostContainerd(Host).CgroupRoot);
        await TestCluster.EventuallyAsync(() => Task.FromResult(pods.WorkingSet() > 260 << 20), Timeout, "the pods have their memory");
        var usual = await File.ReadAllTextAsync(Host.KubeletConfig, TestContext.Current.CancellationToken);
        try
        {
            // Of these, 100 MiB must stay free: only the first pod fits.
            await ConfigureAsync($"{usual}\nsystemReserved: {{memory: '{Kubelet.Nodes.Machine.TotalMemory - (315 << 20)}'}}\n");
            await SeenAsync(
                "pod/important",
                """{.status.reason} {.status.conditions[?(@.type=="DisruptionTarget")].reason}""",
                "Evicted TerminationByKubelet"
            );
            await SeenAsync($"node/{Worker}", "{.spec.taints[*].key}", "node.kubernetes.io/memory-pressure");
            var evicted = await KubectlAsync(
                "get",
                "events",
                "--field-selector=reason=Evicted",
                "--sort-by=.metadata.creationTimestamp",
                "-o",
                "jsonpath={.items[*].involvedObject.name}"
            );
            Assert.Equal("large small important", evicted);
            Assert.Equal("0 Running", await FieldAsync("pod/within-request", Restarts + " {.status.phase}"));
        }
        finally
        {
            await ConfigureAsync(usual);
            await SeenAsync($"node/{Worker}", "{.spec.taints[*].key}", "");
        }
    }

    /// <summary>Fills a buffer, and keeps it for as long as nobody reads its output.</summary>
    private static string Holding(int mebibytes) => $"dd if=/dev/zero bs={mebibytes}M count=1";

    /// <summary>Debian's kubectl knows no such subresources.</summary>
    private async Task PatchAsync(string subresource, string spec)
    {
        await Api.Resources<k8s.Models.V1Pod>()
            .StrategicMergePatchAsync(
                Namespace,
                "app",
                $$"""{"spec": {{spec}} }""",
                TestContext.Current.CancellationToken,
                subresource: subresource
            );
    }

    private async Task ConfigureAsync(string configuration)
    {
        await File.WriteAllTextAsync(Host.KubeletConfig, configuration);
        (await Cluster.BallastAsync("component", "stop", $"kubelet@{Worker}")).MustSucceed();
    }
}
