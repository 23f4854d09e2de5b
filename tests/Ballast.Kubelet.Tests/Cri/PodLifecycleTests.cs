using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Eviction;
using Ballast.Testing;
using Grpc.Core;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class PodLifecycleTests : KubeletOnFakeCri
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_refusal_that_reads_differently_each_time_is_not_retried_in_a_loop()
    {
        var (tries, clock) = (0, new MovableClock());
        Time = clock;
        Fake.CreateRefusal = () => $"failed to generate container {Interlocked.Increment(ref tries)}: no command specified";
        Run(Runtime);
        await CreateAsync("pod", "containers: [{name: app, image: image}]");
        await UntilApp(app => app.State.Waiting?.Reason == "CreateContainerError", "the refusal");

        await Task.Delay(TimeSpan.FromSeconds(1), Cancel);

        Assert.InRange(Volatile.Read(ref tries), 1, 3);
        Fake.CreateRefusal = () => null;
        await clock.SkipAsync(TimeSpan.FromSeconds(10), UntilAsync(IsReady));
    }

    [Fact]
    public async Task A_restart_rule_restarts_on_its_exit_codes_alone()
    {
        Run(Runtime);
        await StartAsync(
            "pod",
            """
            containers:
            - name: app
              image: image
              restartPolicy: Never
              restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
            """
        );
        Fake.End(Running.Status.Id, 42, "Error");
        await UntilAsync(p => p.Status.ContainerStatuses is [{ RestartCount: 1, Ready: true }]);
        Fake.End(Running.Status.Id, 1, "Error");
        var failed = await UntilAsync(p => p.Status.Phase == "Failed");
        Assert.Equal(1, failed.Status.ContainerStatuses[0].RestartCount);
    }

    [Fact]
    public async Task A_rule_restarts_all_containers_in_place_even_across_a_restart_of_the_kubelet()
    {
        Run(Runtime);
        await CreateAsync(
            "pod",
            """
            restartPolicy: Never
            initContainers: [{name: init, image: image}]
            containers:
            - {name: other, image: image}
            - name: app
              image: image
              restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [42]}}]
            """
        );
        await InitializedAsync(restarts: 0);
        Fake.End(Running.Status.Id, 42, "Error");
        await UntilAsync(p =>
            p.Status.ContainerStatuses.All(c => c.State.Waiting?.Reason == "RestartingAllContainers")
            && p.Status.InitContainerStatuses[0].State.Running is not null
        );
        await StopAsync();
        Run(Runtime);

        var pod = await InitializedAsync(restarts: 1);

        Assert.Equal([1, 1], pod.Status.ContainerStatuses.Select(c => c.RestartCount));
        Assert.Contains(pod.Status.Conditions, c => c is { Type: "AllContainersRestarting", Status: "False" });
        Assert.Single(Fake.Sandboxes);

        async Task<V1Pod> InitializedAsync(int restarts)
        {
            await UntilAsync(p => p.Status.InitContainerStatuses is [{ State.Running: not null } init] && init.RestartCount == restarts);
            Fake.End(Fake.Containers.Single(c => c.Value.Status.State == Wire.ContainerState.ContainerRunning).Key, 0, "Completed");
            return await UntilAsync(IsReady);
        }
    }

    [Fact]
    public async Task A_soft_threshold_evicts_only_after_its_grace_period()
    {
        Run(Runtime);
        await StartAsync("pod", "containers: [{name: app, image: image}]");
        await StopAsync();

        // Memory is the more urgent one, but its period has not passed.
        Threshold[] soft =
        [
            new(Threshold.Memory, 1L << 50) { GracePeriod = TimeSpan.FromHours(1) },
            new(Threshold.Pids, 1L << 50) { GracePeriod = TimeSpan.FromSeconds(1) },
        ];
        Run(Runtime, o => o with { Resources = o.Resources with { EvictionSoft = soft } });

        Assert.Contains("resource: pids", (await UntilAsync(p => p.Status.Reason == "Evicted")).Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sandbox_that_dies_is_replaced_and_old_ones_do_not_pile_up()
    {
        Run(Runtime);
        await StartAsync("pod", "containers: [{name: app, image: image}]");
        for (var restarts = 1; restarts <= 3; restarts++)
        {
            Fake.Sandboxes[Running.SandboxId].State = Wire.PodSandboxState.SandboxNotready;
            await UntilAsync(p => p.Status.ContainerStatuses[0] is { Ready: true } app && app.RestartCount == restarts);
        }
        await UntilEventAsync("SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
        Assert.Equal([1u, 2u, 3u], Fake.Sandboxes.Values.Select(s => s.Metadata.Attempt).Order());
    }

    [Fact]
    public async Task The_runtime_is_told_the_handler_and_the_full_hostname()
    {
        await Client
            .Resources<V1RuntimeClass>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "safe" },
                    Handler = "runsc",
                },
                Cancel
            );
        Run(Runtime, o => o with { ClusterDomain = "cluster.local" });
        await StartAsync(
            "pod",
            "{runtimeClassName: safe, subdomain: db, setHostnameAsFQDN: true, containers: [{name: app, image: image}]}"
        );
        Assert.Equal(("runsc", "pod.db.default.svc"), (Fake.LastSandbox!.RuntimeHandler, Fake.LastSandbox.Config.Hostname));
        var hosts = Running.Config.Mounts.Single(m => m.ContainerPath == "/etc/hosts").HostPath;
        Assert.Contains("10.1.2.3\tpod.db.default.svc.cluster.local\tpod", await File.ReadAllLinesAsync(hosts, Cancel));
    }

    [Theory]
    [InlineData("OutOfcpu", "", "resources: {requests: {cpu: 30}}")]
    [InlineData("OutOfmemory", "", "resources: {requests: {memory: 7Ei}}")]
    [InlineData("NodePorts", "", "ports: [{containerPort: 81, hostPort: 80, hostIP: 127.0.0.1}]")]
    [InlineData("SysctlForbidden", "securityContext: {sysctls: [{name: kernel.msgmax, value: '1'}]}", "")]
    [InlineData("PodFeatureUnsupported", "hostUsers: false", "")]
    public async Task A_pod_that_the_node_cannot_take_is_rejected(string reason, string pod, string container)
    {
        Run(Runtime);
        await StartAsync("first", "containers: [{name: a, image: image, resources: {requests: {cpu: 40}}, ports: [{hostPort: 80}]}]");
        await CreateAsync("pod", $"{pod}\ncontainers: [{{name: app, image: image, {container}}}]");
        var status = (await UntilAsync(p => p.Status.Phase == "Failed")).Status;
        Assert.Equal(reason, status.Reason);
        var told = await Events.SingleAsync($"Warning {reason} *");
        Assert.Equal(status.Message, $"Pod was rejected: {told.Split(' ', 3)[2]}");
        Assert.Null(status.ContainerStatuses);
        Assert.Single(Fake.Sandboxes);
    }

    [Theory]
    [InlineData("net.ipv4.tcp_notsent_lowat")]
    [InlineData("net.ipv4.tcp_slow_start_after_idle")]
    public async Task What_Pod_Security_takes_as_safe_reaches_the_sandbox(string sysctl)
    {
        Run(Runtime);
        await StartAsync(
            "pod",
            $"securityContext: {{sysctls: [{{name: {sysctl}, value: '1'}}]}}\ncontainers: [{{name: app, image: image}}]"
        );
        Assert.Equal("1", Fake.LastSandbox!.Config.Linux.Sysctls[sysctl]);
    }

    [Fact]
    public async Task A_variable_may_hold_any_bytes_and_any_character_after_a_dollar()
    {
        var data = new Dictionary<string, byte[]> { ["A"] = [65, 255] };
        await Client
            .Resources<V1Secret>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "key", NamespaceProperty = "default" },
                    Data = data,
                },
                Cancel
            );
        Run(Runtime);

        await StartAsync("pod", "containers: [{name: app, image: image, envFrom: [secretRef: {name: key}], env: [{name: B, value: $£}]}]");

        Assert.Equal(["A\uFFFD", "$£"], Running.Config.Envs.Select(variable => variable.Value));
    }

    [Fact]
    public async Task A_resize_waits_for_room_even_across_a_restart_of_the_kubelet()
    {
        Run(Runtime);
        await StartAsync("other", "containers: [{name: other, image: image, resources: {requests: {cpu: 40}}}]");
        await StartAsync("pod", "containers: [{name: app, image: image, resources: {requests: {cpu: 1}}}]");
        await ResizeAsync("cpu", "100");
        await UntilAsync(p => Pending(p) == "Infeasible");
        await StopAsync();
        await ResizeAsync("cpu", "30");
        Run(Runtime);
        await UntilAsync(p => Pending(p) == "Deferred");
        Assert.Equal(1024, Running.Config.Linux.Resources.CpuShares);

        await ResizeAsync("cpu", "2");
        var app = (await UntilAsync(p => Pending(p) is null)).Status.ContainerStatuses[0];
        Assert.Equal(
            (2048, 0, "2"),
            (Running.Config.Linux.Resources.CpuShares, app.RestartCount, app.Resources.Requests["cpu"].ToString())
        );

        static string? Pending(V1Pod pod) => pod.Status.Conditions.FirstOrDefault(c => c.Type == "PodResizePending")?.Reason;
    }

    [Fact]
    public async Task Each_condition_of_a_resize_names_the_generation_that_it_is_about()
    {
        Run(Runtime);
        await StartAsync("pod", "containers: [{name: app, image: image, resources: {requests: {cpu: 1}}}]");
        Fake.BeforeCall = method =>
        {
            if (method == "UpdateContainerResources")
                throw new RpcException(new(StatusCode.Unknown, "busy"));
        };
        var granted = await ResizeAsync("cpu", "2");
        await UntilAsync(p => Generation(p, "PodResizeInProgress") is not null);

        var refused = await ResizeAsync("cpu", "100");

        var pod = await UntilAsync(p => Generation(p, "PodResizePending") == refused.Generation());
        Assert.Equal(granted.Generation(), Generation(pod, "PodResizeInProgress"));

        static long? Generation(V1Pod pod, string type) => pod.Status.Conditions.FirstOrDefault(c => c.Type == type)?.ObservedGeneration;
    }

    [Fact]
    public async Task A_resize_restarts_a_container_that_asks_for_it()
    {
        Run(Runtime);
        await StartAsync(
            "pod",
            "containers: [{name: app, image: image, resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}]"
        );
        await ResizeAsync("cpu", "2");
        await UntilAsync(p => p.Status.ContainerStatuses is [{ RestartCount: 1, Ready: true }]);
        Assert.Equal(2048, Running.Config.Linux.Resources.CpuShares);
        await UntilEventAsync(
            "ResizeStarted",
            """Pod resize started: {"containers":[{"name":"app","resources":{"requests":{"cpu":"2"}}}],"""
        );
    }

    [Fact]
    public async Task An_init_container_is_resized_while_it_runs()
    {
        Run(Runtime);
        await CreateAsync("pod", "{initContainers: [{name: init, image: image}], containers: [{name: app, image: image}]}");
        var id = await RunningAsync("pod", "init");

        await PatchSpecAsync("""{"initContainers": [{"name": "init", "resources": {"requests": {"cpu": "2"}}}]}""");

        await UntilAsync(p => p.Status.InitContainerStatuses is [{ Resources.Requests.Count: 1, RestartCount: 0 }]);
        Assert.Equal(2048, Fake.Containers[id].Config.Linux.Resources.CpuShares);
        await UntilNodeAsync(node => node.DeclaredFeatures.Contains("InPlacePodVerticalScalingInitContainers"));
    }

    [Theory]
    [InlineData("NotRequired", 0)]
    [InlineData("RestartContainer", 1)]
    public async Task A_pods_own_limit_reaches_the_containers_without_one_even_across_a_restart_of_the_kubelet(string policy, int restarts)
    {
        Run(Runtime);
        await StartAsync(
            "pod",
            $$"""
            resources: {requests: {cpu: 1}, limits: {cpu: 1} }
            containers:
            - {name: app, image: image, resizePolicy: [{resourceName: cpu, restartPolicy: {{policy}} }]}
            - {name: own, image: image, resizePolicy: [{resourceName: cpu, restartPolicy: {{policy}} }], resources: {limits: {cpu: 1} } }
            """
        );
        await PatchSpecAsync("""{"resources": {"requests": {"cpu": "100"}, "limits": {"cpu": "100"}}}""");
        var waiting = await UntilAsync(p => p.Status.Conditions.Any(c => c.Type == "PodResizePending"));
        Assert.Equal("1 1", Reported(waiting));
        await StopAsync();

        await PatchSpecAsync("""{"resources": {"requests": {"cpu": "2"}, "limits": {"cpu": "3"}}}""");
        Run(Runtime);

        var resized = await UntilAsync(p => Reported(p) == "2 3" && IsReady(p) && p.Status.ContainerStatuses[0].RestartCount == restarts);
        Assert.Equal((300_000, 0), (Running.Config.Linux.Resources.CpuQuota, resized.Status.ContainerStatuses[1].RestartCount));

        static string Reported(V1Pod pod) => $"{pod.Status.AllocatedResources["cpu"]} {pod.Status.Resources.Limits["cpu"]}";
    }

    [Theory]
    [InlineData("null", "cpu=300m memory=1088Mi")]
    [InlineData("{requests: {cpu: 1}}", "cpu=1 memory=1088Mi")]
    public async Task A_pod_reports_all_that_is_allocated_to_it(string own, string expected)
    {
        Run(Runtime);

        var pod = await StartAsync(
            "pod",
            $$"""
            resources: {{own}}
            containers:
            - {name: app, image: image, resources: {requests: {cpu: 100m, memory: 1Gi} } }
            - {name: other, image: image, resources: {requests: {cpu: 200m, memory: 64Mi} } }
            """
        );

        var allocated = pod.Status.AllocatedResources;
        Assert.NotNull(allocated);
        Assert.Equal(expected, string.Join(' ', allocated.Select(a => $"{a.Key}={a.Value}").Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task A_pod_without_a_sandbox_says_so()
    {
        Run(Runtime);
        await CreateAsync(
            "pod",
            $$"""
            containers: [{name: app, image: image, volumeMounts: [{name: v, mountPath: /v}]}]
            volumes: [{name: v, hostPath: {path: {{Folder["missing"]}}, type: Directory} }]
            """
        );
        await UntilAsync(p => Sandbox(p) == "False PodSandboxNotReady no pod sandbox exists");

        Assert.Equal("True  ", Sandbox(await StartAsync("other", "containers: [{name: other, image: image}]")));

        static string? Sandbox(V1Pod pod) =>
            pod.Status.Conditions?.FirstOrDefault(c => c.Type == "PodReadyToStartContainers") is { } c
                ? $"{c.Status} {c.Reason} {c.Message}"
                : null;
    }

    [Fact]
    public async Task A_pod_stays_ready_when_its_kubelet_restarts()
    {
        Run(Runtime);
        await StartAsync("pod", "containers: [{name: app, image: image}]");
        await StopAsync();
        // A probe that will not have run by the time the next kubelet reports.
        await PatchAsync("""{"name": "app", "readinessProbe": {"initialDelaySeconds": 3600, "tcpSocket": {"port": 1}}}""");
        await ResizeAsync("cpu", "2");
        Run(Runtime);
        Assert.True(IsReady(await UntilAsync(p => p.Status.ContainerStatuses[0].AllocatedResources is not null)));
    }

    [Fact]
    public async Task Disk_pressure_evicts_all_but_critical_pods_and_keeps_new_ones_out()
    {
        Run(Runtime);
        await StartAsync("critical", "{priority: 2000000000, containers: [{name: critical, image: image}]}");
        await StartAsync("pod", "containers: [{name: app, image: image}]");
        await StopAsync();
        Run(Runtime, o => o with { Resources = new() { EvictionHard = [Threshold.Parse("nodefs.available<999Ti")] } });

        var evicted = (await UntilAsync(p => p.Status.Reason == "Evicted")).Status;
        Assert.StartsWith(
            "The node was low on resource: ephemeral-storage. Threshold quantity: 999Ti",
            evicted.Message,
            StringComparison.Ordinal
        );
        await Eventually.TrueAsync(() => Fake.Sandboxes.Count == 1, "its containers are removed", Timeout);
        await CreateAsync("late", "containers: [{name: app, image: image}]");
        var late = await UntilAsync(p => p.Status.Phase == "Failed", "late");
        Assert.Equal("Pod was rejected: The node had condition: [DiskPressure]. ", late.Status.Message);
        Assert.Equal("critical", Assert.Single(Fake.Sandboxes.Values).Metadata.Name);
    }

    /// <summary>The writer has more inodes. Where its priority is higher, it goes last.</summary>
    [Theory]
    [InlineData("nodefs.inodesFree", "inodes", "DiskPressure", "writer", "idle")]
    [InlineData("pid.available", "pids", "PIDPressure", "idle", "writer")]
    public async Task A_shortage_is_reported_and_evicts_in_order(string signal, string resource, string pressure, string first, string last)
    {
        Run(Runtime);
        await StartAsync("idle", "containers: [{name: app, image: image}]");
        await StartAsync(
            "writer",
            $$"""
            priority: {{(last == "writer" ? 1 : 0)}}
            containers: [{name: app, image: image, volumeMounts: [{name: scratch, mountPath: /scratch}]}]
            volumes: [{name: scratch, emptyDir: {} }]
            """
        );
        await StopAsync();
        Run(Runtime, o => o with { Resources = new() { EvictionHard = [Threshold.Parse($"{signal}<999Ti")] } });

        Assert.True(await EvictedAtAsync(first) < await EvictedAtAsync(last), $"{first} goes first");
        var node = await Client.Resources<V1Node>().FindAsync(null, "node-1", Cancel);
        Assert.Equal([pressure], node!.Status.Conditions.Where(c => c is { Status: "True", Type: not "Ready" }).Select(c => c.Type));

        async Task<DateTime?> EvictedAtAsync(string name)
        {
            var status = (await UntilAsync(p => p.Status.Reason == "Evicted", name)).Status;
            Assert.StartsWith($"The node was low on resource: {resource}.", status.Message, StringComparison.Ordinal);
            return status.Conditions.Single(c => c.Type == "DisruptionTarget").LastTransitionTime;
        }
    }

    [Fact]
    public async Task Unused_images_are_collected_oldest_first_down_to_the_low_threshold()
    {
        Run(Runtime);
        await StartAsync("pod", "containers: [{name: app, image: image}]");
        var time = new FakeTimeProvider();
        var collector = new ImageCollector(Runtime, new(), time, NullLogger.Instance);
        foreach (var name in new[] { "pinned", "old", "newer" })
        {
            Fake.Images[name] = new()
            {
                Id = name,
                Size = 100,
                Pinned = name == "pinned",
            };
            await collector.CollectAsync((Available: 160, Capacity: 1000), Cancel);
            time.Advance(TimeSpan.FromMinutes(5));
        }
        Fake.Images["fresh"] = new() { Id = "fresh", Size = 100 };

        await collector.CollectAsync((Available: 140, Capacity: 1000), Cancel);
        Assert.Equal(["fresh", "image", "newer", "pinned"], Fake.Images.Keys.Order(StringComparer.Ordinal));
        await collector.FreeAsync(long.MaxValue, Cancel);
        Assert.Equal(["fresh", "image", "pinned"], Fake.Images.Keys.Order(StringComparer.Ordinal));
    }

    private (string SandboxId, Wire.ContainerConfig Config, Wire.ContainerStatus Status) Running =>
        Fake.Containers.Values.Single(c => c.Status is { State: Wire.ContainerState.ContainerRunning, Metadata.Name: "app" });

    private Task<V1Pod> CreateAsync(string name, string spec) =>
        CreateAsync(p => (p.Metadata.Name, p.Spec) = (name, KubernetesYaml.Deserialize<V1PodSpec>(spec) with { NodeName = "node-1" }));

    private async Task<V1Pod> StartAsync(string name, string spec)
    {
        await CreateAsync(name, spec);
        return await UntilAsync(IsReady, name);
    }

    private Task<V1Pod> ResizeAsync(string resource, string amount) =>
        PatchAsync($$"""{"name": "app", "resources": {"requests": {"{{resource}}": "{{amount}}"} } }""");

    private Task<V1Pod> PatchAsync(string container) => PatchSpecAsync($$"""{"containers": [{{container}}]}""");

    private Task<V1Pod> PatchSpecAsync(string spec) => Pods.StrategicMergePatchAsync("default", "pod", $$"""{"spec": {{spec}} }""", Cancel);

    private async Task<V1Pod> UntilAsync(Func<V1Pod, bool> holds, string name = "pod") =>
        (await Until("default", name, p => p?.Status is not null && holds(p), name, Timeout))!;
}
