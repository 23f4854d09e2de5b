using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>What the kubelet does with a node's resources, as the kernel shows it on cgroup v2 with the systemd driver.</summary>
[Trait("Category", "Long")]
public sealed class CgroupV2WorkerTests(VirtualWorker worker) : IClassFixture<VirtualWorker>, IAsyncDisposable
{
    private const string Node = $"node/{VirtualWorker.Name}";
    private const string Kubelet = $"/api/v1/nodes/{VirtualWorker.Name}/proxy";
    private const string AllPods = "/sys/fs/cgroup/kubepods.slice";
    private const string Restarts = "{.status.containerStatuses[0].restartCount}";
    private const string Idle = "exec sleep 3600";
    private const int MiB = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Each_QoS_class_has_its_slice_limits_swap_and_OOM_score_until_its_pod_is_deleted()
    {
        var guaranteed = await StartAsync("guaranteed", Idle, "limits: {cpu: 250m, memory: 64Mi}");
        var burstable = await StartAsync("burstable", Idle, "requests: {cpu: 500m, memory: 200Mi}, limits: {memory: 300Mi}");
        var bestEffort = await StartAsync("best-effort", Idle);
        // It undoes what was written to the files behind its back.
        await worker.RunAsync("systemctl daemon-reload");

        const string OfThePod = "../cpu.weight ../cpu.max ../memory.max ../pids.max";
        Assert.Equal($"10 25000 100000 {64 * MiB} 200", await ReadAsync(guaranteed, OfThePod));
        Assert.Equal($"20 max 100000 {300 * MiB} 200", await ReadAsync(burstable, OfThePod));
        Assert.Equal("1 max 100000 max 200", await ReadAsync(bestEffort, OfThePod));
        Assert.Equal("20 1", await ReadAsync(AllPods, "kubepods-burstable.slice/cpu.weight kubepods-besteffort.slice/cpu.weight"));

        const string OfTheContainer = "cpu.max memory.max memory.swap.max /proc/$(cat cgroup.procs)/oom_score_adj";
        Assert.Equal($"25000 100000 {64 * MiB} 0 -997", await ReadAsync(guaranteed, OfTheContainer));
        Assert.Equal("max 100000 max 0 1000", await ReadAsync(bestEffort, OfTheContainer));
        // It requests a tenth of the memory, so it gets a tenth of the swap.
        Assert.Matches($@"^max 100000 {300 * MiB} 13\d{{6}} 89\d$", await ReadAsync(burstable, OfTheContainer));

        await worker.KubectlAsync("delete pods --all --wait=false");
        await TestCluster.EventuallyAsync(
            async () => await worker.RunAsync($"find {AllPods} -name '*-pod*.slice'") == "",
            Timeout,
            "the pods' slices are gone"
        );
    }

    [Fact]
    public async Task A_running_pod_is_resized_up_and_down_but_not_below_its_use()
    {
        var group = await StartAsync("resized", Holding(30), "requests: {cpu: 10m, memory: 8M}, limits: {cpu: 500m, memory: 64Mi}");

        foreach (var (cpu, mebibytes) in new[] { (750, 96), (250, 48) })
        {
            await ResizeAsync("resized", cpu, mebibytes);
            await SeenAsync("pod/resized", Restarts + " {.status.containerStatuses[0].resources.limits.memory}", $"0 {mebibytes}Mi");
            var limits = $"{cpu * 100} 100000 {mebibytes * MiB}";
            Assert.Equal($"{limits} {limits}", await ReadAsync(group, "cpu.max memory.max ../cpu.max ../memory.max"));
        }

        await ResizeAsync("resized", 250, 16);
        await SeenAsync("pod/resized", Restarts + """ {.status.conditions[?(@.type=="PodResizeInProgress")].reason}""", "0 Error");
        Assert.Equal($"{48 * MiB} {48 * MiB}", await ReadAsync(group, "memory.max ../memory.max"));
    }

    [Fact]
    public async Task Statistics_show_the_memory_throttling_and_writes_of_a_container()
    {
        var script = $"dd if=/dev/zero of=/tmp/file bs=1M count=8 conv=fsync; {Holding(30)} & while true; do true; done";
        await StartAsync("busy", script, "limits: {cpu: 100m, memory: 128Mi}");

        var summary = await TestCluster.EventuallyAsync(
            async () =>
                JsonNode.Parse(await worker.KubectlAsync($"get --raw {Kubelet}/stats/summary")) is { } answer
                && (long?)ContainerIn(answer)?["memory"]?["workingSetBytes"] > 30 * MiB
                && (long?)ContainerIn(answer)?["cpu"]?["usageNanoCores"] is > 30_000_000 and < 150_000_000
                    ? answer
                    : null,
            Timeout,
            "the summary has the container's memory, and its CPU within its limit"
        );

        Assert.InRange((long)summary["node"]!["memory"]!["workingSetBytes"]!, 100 * MiB, 1500 * MiB);
        Assert.InRange(await MetricAsync("resource", "container_memory_working_set_bytes"), 30 * MiB, 48 * MiB);
        Assert.InRange(await MetricAsync("resource", "pod_memory_working_set_bytes"), 30 * MiB, 48 * MiB);
        Assert.InRange(await MetricAsync("cadvisor", "container_memory_cache"), 8 * MiB, 16 * MiB);
        Assert.InRange(await MetricAsync("cadvisor", "container_fs_writes_bytes_total"), 8 * MiB, 16 * MiB);
        Assert.True(await MetricAsync("cadvisor", "container_cpu_cfs_throttled_periods_total") > 0);

        static JsonNode? ContainerIn(JsonNode summary) =>
            summary["pods"]!
                .AsArray()
                .FirstOrDefault(pod => (string?)pod!["podRef"]!["name"] == "busy")
                ?["containers"]?.AsArray()
                .FirstOrDefault();

        async Task<double> MetricAsync(string page, string name)
        {
            var text = await worker.KubectlAsync($"get --raw {Kubelet}/metrics/{page}");
            var sample = Regex.Match(text, $$"""^{{name}}\{.*pod="busy"\} (\S+)""", RegexOptions.Multiline);
            Assert.True(sample.Success, $"{name} is missing:\n{text}");
            return double.Parse(sample.Groups[1].Value, CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    public async Task An_OOM_kill_ends_all_processes_of_the_container_and_no_other()
    {
        await StartAsync("neighbour", Idle);

        await CreateAsync("glutton", $"sleep 10; {Holding(100)} & {Idle}", "limits: {memory: 48Mi}");

        await SeenAsync("pod/glutton", "{.status.containerStatuses[0].lastState.terminated.reason}", "OOMKilled");
        await SeenAsync("pod/neighbour", Restarts + " {.status.containerStatuses[0].ready}", "0 true");
    }

    [Fact]
    public async Task A_node_short_of_memory_evicts_the_pod_that_exceeds_its_request_and_recovers()
    {
        await StartAsync("modest", Holding(100), "requests: {memory: 150Mi}");

        await CreateAsync("hog", $"while true; do {Holding(60)} & sleep 3; done");

        await SeenAsync(Node, "{.spec.taints[*].key}", "node.kubernetes.io/memory-pressure");
        await SeenAsync("pod/hog", "{.status.phase} {.status.reason}", "Failed Evicted");
        await SeenAsync(Node, "{.spec.taints[*].key}", "");
        await SeenAsync("pod/modest", Restarts + " {.status.phase}", "0 Running");
    }

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
            TestContext.Current.TestOutputHelper?.WriteLine($"{await worker.KubectlAsync("describe pods")}\n{worker.Console}");
        await worker.KubectlAsync("delete pods --all --wait=false");
        await SeenAsync("pods", "{.items[*].metadata.name}", "");
    }

    private static string Holding(int mebibytes) => $"dd if=/dev/zero bs={mebibytes}M count=1 | sleep 3600";

    private Task<string> CreateAsync(string pod, string script, string resources = "") =>
        worker.KubectlAsync(
            "create --validate=false -f -",
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{pod}} }
            spec:
              terminationGracePeriodSeconds: 1
              containers: [{name: app, image: "{{ContainerCluster.Image}}", command: [sh, -c, "{{script}}"], resources: { {{resources}} } }]
            """
        );

    /// <returns>The folder of its container's cgroup, as upstream names it.</returns>
    private async Task<string> StartAsync(string pod, string script, string resources = "")
    {
        await CreateAsync(pod, script, resources);
        await SeenAsync($"pod/{pod}", "{.status.phase}", "Running");
        var fields = (
            await FieldAsync($"pod/{pod}", "{.status.qosClass} {.metadata.uid} {.status.containerStatuses[0].containerID}")
        ).Split(' ');
        var qos = $"kubepods-{fields[0].ToLowerInvariant()}";
        var prefix = fields[0] == "Guaranteed" ? "kubepods" : $"{qos}.slice/{qos}";
        return $"{AllPods}/{prefix}-pod{fields[1].Replace('-', '_')}.slice/cri-containerd-{Path.GetFileName(fields[2])}.scope";
    }

    /// <summary>Debian's kubectl knows no such subresource.</summary>
    private async Task ResizeAsync(string pod, int cpu, int mebibytes)
    {
        var changed = JsonNode.Parse(await worker.KubectlAsync($"get pod {pod} -o json"))!;
        changed["metadata"]!.AsObject().Remove("resourceVersion");
        changed["spec"]!["containers"]![0]!["resources"]!["limits"] = new JsonObject { ["cpu"] = $"{cpu}m", ["memory"] = $"{mebibytes}Mi" };
        await worker.KubectlAsync($"replace --raw /api/v1/namespaces/default/pods/{pod}/resize -f -", changed.ToJsonString());
    }

    private Task<string> ReadAsync(string group, string files) => worker.RunAsync($"cd {group}; echo $(cat {files})");

    private Task<string> FieldAsync(string resource, string jsonPath) => worker.KubectlAsync($"get {resource} -o 'jsonpath={jsonPath}'");

    private Task SeenAsync(string resource, string jsonPath, string value) =>
        TestCluster.EventuallyAsync(
            async () => await FieldAsync(resource, jsonPath) == value,
            Timeout,
            $"{jsonPath} of {resource} is {value}"
        );
}
