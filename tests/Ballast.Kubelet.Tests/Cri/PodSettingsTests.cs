using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Eviction;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Tests.Cri;

/// <summary>A setting of a pod reaches the runtime, or the user is told.</summary>
public sealed class PodSettingsTests : KubeletOnFakeCri
{
    private const string Mounting = "containers: [{name: app, image: image, volumeMounts: [{name: v, mountPath: /v}]}]";
    private const string App = "containers: [{name: app, image: image}]";

    private Wire.ContainerConfig Container => Fake.Containers.Values.Single().Config;

    [Theory]
    [InlineData("SupplementalGroupsPolicyNotSupported", "securityContext: {supplementalGroupsPolicy: Strict}\n" + App)]
    [InlineData("OutOfhugepages-2Mi", "containers: [{name: app, image: image, resources: {limits: {hugepages-2Mi: 4Ti}}}]")]
    [InlineData("PodFeatureUnsupported", "containers: [{name: app, image: image, lifecycle: {stopSignal: SIGUSR1}}]")]
    [InlineData("PodFeatureUnsupported", "volumes: [{name: v, secret: {secretName: s, items: [{key: k, path: p, user: 7}]}}]\n" + App)]
    [InlineData("NodeAffinity", "nodeSelector: {topology.kubernetes.io/zone: zone-2}\n" + App)]
    [InlineData("FailedMount", "volumes: [{name: v, fc: {lun: 1}}]\n" + Mounting)]
    [InlineData("FailedMount", "volumes: [{name: v, emptyDir: {medium: HugePages}}]\n" + Mounting)]
    public async Task What_the_node_lacks_is_named_in_an_event(string reason, string spec)
    {
        Run(Runtime);
        await CreateWithAsync(spec);
        await UntilEventAsync(reason, "");
        if (reason != "FailedMount")
            await Until("default", "pod", pod => pod?.Status is { Phase: "Failed" } status && status.Reason == reason, "its rejection");
        Assert.Empty(Fake.Sandboxes);
    }

    [Fact]
    public async Task A_pod_that_comes_before_its_node_is_registered_is_checked_afterwards()
    {
        var registers = new TaskCompletionSource();
        Server.Intercept = async (request, cancel) =>
        {
            if (request.Method == HttpMethod.Post && request.RequestUri!.AbsolutePath == "/api/v1/nodes")
                await registers.Task.WaitAsync(cancel);
            return null;
        };
        Run(Runtime);
        await CreateWithAsync("nodeSelector: {color: blue}\n" + App);
        await Until("default", "pod", pod => pod?.Status?.StartTime is not null, "its first status");

        registers.SetResult();

        await UntilEventAsync("NodeAffinity", "");
        Assert.Empty(Fake.Sandboxes);
    }

    [Fact]
    public async Task A_mount_that_must_be_recursively_read_only_is_not_made_without()
    {
        Run(Runtime);
        await CreateWithAsync(WithMount("Enabled"));
        var pod = await UntilApp(app => app.State.Waiting?.Reason == "CreateContainerConfigError", "the refusal");
        Assert.Contains("not supported by the runtime", pod!.Status.ContainerStatuses[0].State.Waiting.Message, StringComparison.Ordinal);
        Assert.Empty(Fake.Containers);
    }

    [Theory]
    [InlineData("Enabled", true, "Enabled")]
    [InlineData("IfPossible", true, "Enabled")]
    [InlineData("IfPossible", false, "Disabled")]
    [InlineData("Disabled", true, "Disabled")]
    public async Task The_status_says_whether_a_mount_is_recursively_read_only(string mode, bool isPossible, string outcome)
    {
        Fake.Abilities = new()
        {
            RuntimeHandlers = { new Wire.RuntimeHandler { Features = new() { RecursiveReadOnlyMounts = isPossible } } },
        };
        var pod = await RunAsync(WithMount(mode));

        Assert.Equal(outcome == "Enabled", Container.Mounts.Single(m => m.ContainerPath == "/v").RecursiveReadOnly);
        Assert.Equal(outcome, pod.Status.ContainerStatuses[0].VolumeMounts.Single().RecursiveReadOnly);
        await UntilNodeAsync(status => status.RuntimeHandlers?.Single().Features.RecursiveReadOnlyMounts == isPossible);
    }

    [Fact]
    public async Task Strict_groups_reach_a_runtime_that_has_them()
    {
        Fake.Abilities = new() { Features = new() { SupplementalGroupsPolicy = true } };
        await RunAsync("securityContext: {supplementalGroupsPolicy: Strict}\nnodeSelector: {topology.kubernetes.io/zone: zone-1}\n" + App);

        Assert.Equal(Wire.SupplementalGroupsPolicy.Strict, Container.Linux.SecurityContext.SupplementalGroupsPolicy);
        Assert.Equal(Wire.SupplementalGroupsPolicy.Strict, Fake.LastSandbox!.Config.Linux.SecurityContext.SupplementalGroupsPolicy);
        await UntilNodeAsync(status => status.Features?.SupplementalGroupsPolicy == true);
    }

    [Fact]
    public async Task SELinux_gets_the_labels_and_may_relabel_all_but_the_hosts_paths()
    {
        await RunAsync(
            """
            securityContext: {seLinuxOptions: {level: "s0:c1,c2"}}
            volumes: [{name: own, emptyDir: {}}, {name: host, hostPath: {path: /usr}}]
            containers:
            - name: app
              image: image
              securityContext: {seLinuxOptions: {type: spc_t}}
              volumeMounts: [{name: own, mountPath: /own}, {name: host, mountPath: /host}]
            """
        );

        Assert.Equal(new() { Level = "s0:c1,c2" }, Fake.LastSandbox!.Config.Linux.SecurityContext.SelinuxOptions);
        Assert.Equal(new() { Type = "spc_t" }, Container.Linux.SecurityContext.SelinuxOptions);
        Assert.Equal(
            ["/own", "/etc/hosts", "/dev/termination-log"],
            Container.Mounts.Where(m => m.SelinuxRelabel).Select(m => m.ContainerPath)
        );
    }

    [Fact]
    public async Task A_pod_is_told_that_its_SELinux_options_have_no_effect()
    {
        await ReconnectAsync(settings => settings with { HasSELinux = false });
        Run(Runtime);
        await CreateWithAsync("containers: [{name: app, image: image, securityContext: {seLinuxOptions: {type: spc_t}}}]");
        await Events.SingleAsync("Warning SELinuxOptionsIgnored *");
    }

    [Fact]
    public async Task The_runtime_learns_the_size_of_the_pod_and_the_name_of_the_image()
    {
        await RunAsync(
            """
            overhead: {cpu: 250m, memory: 5M}
            resources: {limits: {memory: 50M}}
            securityContext: {sysctls: [{name: net/ipv4/tcp_syncookies, value: "1"}]}
            containers: [{name: app, image: image, resources: {limits: {cpu: 1}}}]
            """
        );

        var sandbox = Fake.LastSandbox!.Config.Linux;
        Assert.Equal((25_000, 5_000_000), (sandbox.Overhead.CpuQuota, sandbox.Overhead.MemoryLimitInBytes));
        Assert.Equal((100_000, 50_000_000), (sandbox.Resources.CpuQuota, sandbox.Resources.MemoryLimitInBytes));
        Assert.Equal(["net.ipv4.tcp_syncookies"], sandbox.Sysctls.Keys);
        Assert.Equal(50_000_000, Container.Linux.Resources.MemoryLimitInBytes);
        Assert.Equal(("sha256:image", "image"), (Container.Image.Image, Container.Image.UserSpecifiedImage));
    }

    [Fact]
    public async Task The_node_can_default_to_seccomp_and_leave_CPU_limits_unenforced()
    {
        await RunAsync(
            "containers: [{name: app, image: image, resources: {limits: {cpu: 1}}}]",
            new() { SeccompDefault = true, CpuQuota = false }
        );

        Assert.Equal(Wire.SecurityProfile.Types.ProfileType.RuntimeDefault, Container.Linux.SecurityContext.Seccomp.ProfileType);
        Assert.Equal((0, 1024), (Container.Linux.Resources.CpuQuota, Container.Linux.Resources.CpuShares));
    }

    [Fact]
    public async Task An_unused_image_is_removed_at_its_maximum_age()
    {
        var time = new FakeTimeProvider();
        var collector = new ImageCollector(Runtime, new() { ImageMaximumAge = TimeSpan.FromHours(1) }, time, NullLogger.Instance);
        foreach (var left in new[] { 1, 1, 0 })
        {
            await collector.CollectAsync((Available: 1000, Capacity: 1000), Cancel);
            Assert.Equal(left, Fake.Images.Count);
            time.Advance(TimeSpan.FromMinutes(30));
        }
    }

    [Fact]
    public async Task Init_containers_wait_as_PodInitializing_and_can_leave_variables_in_a_file()
    {
        using var gate = new ManualResetEventSlim();
        Fake.BeforeCall = method => _ = method == "RunPodSandbox" && gate.Wait(Patience.Seconds(60), CancellationToken.None);
        Run(Runtime);
        var created = await CreateWithAsync(
            """
            volumes: [{name: v, emptyDir: {}}]
            initContainers: [{name: init, image: image, volumeMounts: [{name: v, mountPath: /v}]}]
            containers: [{name: app, image: image, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: env, key: B}}}]}]
            """
        );
        var waiting = await Until("default", "pod", pod => pod?.Status?.InitContainerStatuses is not null, "its first status");
        gate.Set();
        Assert.Equal("PodInitializing", waiting!.Status.InitContainerStatuses[0].State.Waiting.Reason);

        await Until("default", "pod", pod => pod!.Status.InitContainerStatuses[0].State.Running is not null, "the init container");
        await File.WriteAllTextAsync(Folder[$"pods/{created.Uid()}/volumes/kubernetes.io~empty-dir/v/env"], "B='c d'\n", Cancel);
        Fake.End(Fake.Containers.Keys.Single(), 0, "Completed");

        await UntilApp(app => app.Ready, "the application");
        Assert.Contains(
            new() { Key = "A", Value = "c d" },
            Fake.Containers.Values.Single(c => c.Config.Metadata.Name == "app").Config.Envs
        );
    }

    [Fact]
    public async Task A_container_runs_as_the_user_of_its_image_at_every_start()
    {
        Fake.Images["image"].Uid = new() { Value = 1234 };
        await RunAsync("containers: [{name: app, image: image, imagePullPolicy: Never}]");

        Fake.End(Fake.Containers.Keys.Single(), 1, "Error");
        await Until("default", "pod", pod => pod!.Status.ContainerStatuses[0].RestartCount == 1, "its restart");

        Assert.Equal([1234, 1234], Fake.Containers.Values.Select(run => run.Config.Linux.SecurityContext.RunAsUser.Value));
    }

    [Fact]
    public async Task A_pod_that_fails_in_an_init_container_names_it()
    {
        Run(Runtime);
        await CreateWithAsync(
            """
            restartPolicy: Never
            initContainers: [{name: init, image: image}]
            containers: [{name: app, image: image}]
            """
        );
        await Until("default", "pod", pod => pod?.Status?.InitContainerStatuses?[0].State.Running is not null, "the init container");
        Fake.End(Fake.Containers.Keys.Single(), 1, "Error");

        var failed = await Until("default", "pod", pod => pod!.Status.Phase == "Failed", "the failure");
        var initialized = failed!.Status.Conditions.Single(c => c.Type == "Initialized");
        Assert.Equal(("ContainersNotInitialized", "containers with incomplete status: [init]"), (initialized.Reason, initialized.Message));
    }

    private static string WithMount(string mode) =>
        $$"""
            volumes: [{name: v, hostPath: {path: /usr} }]
            containers: [{name: app, image: image, volumeMounts: [{name: v, mountPath: /v, readOnly: true, recursiveReadOnly: {{mode}} }]}]
            """;

    private async Task<V1Pod> RunAsync(string spec, ContainerOptions? containers = null)
    {
        await ReconnectAsync(settings => settings with { HasSELinux = true, Containers = containers ?? new() });
        Run(Runtime);
        await CreateWithAsync(spec);
        return (await Until("default", "pod", IsReady, "the pod"))!;
    }
}
