using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

/// <summary>Upstream's own plugins, built from its source without cgo, as pods. Environment variables have their paths.</summary>
[Trait("Category", "Long")]
public sealed class DeviceTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-1";

    [Fact]
    public async Task Upstreams_sample_device_plugin_serves_pods()
    {
        const string Count = @"{.status.allocatable.example\.com/resource}";
        var program = ProgramOf("SAMPLE_DEVICE_PLUGIN", "test/images/sample-device-plugin");
        await RunPluginAsync(program, "", "/var/lib/kubelet/device-plugins", "/tmp");
        await SeenAsync($"node/{Worker}", Count, "2");

        await RunAsync("first", "resources: {limits: {example.com/resource: 1}}");
        Assert.Equal("/tmp/Dev-1", await KubectlAsync("exec", "first", "--", "sh", "-c", "echo -n /tmp/Dev-*"));
        await SeenAsync("pod/first", "{.status.containerStatuses[0].allocatedResourcesStatus[0].resources[0].health}", "Healthy");

        // The plugin registers with the next kubelet, which knows what is taken.
        var socket = new FileInfo(Path.Combine(Cluster.HostFolder(Worker), "var/lib/kubelet/device-plugins/kubelet.sock"));
        var created = socket.LastWriteTimeUtc;
        (await Cluster.BallastAsync("component", "kill", $"kubelet@{Worker}")).MustSucceed();
        await TestCluster.EventuallyAsync(
            () => Task.FromResult(File.GetLastWriteTimeUtc(socket.FullName) > created),
            Timeout,
            "the kubelet is back"
        );
        await RunAsync("second", "resources: {limits: {example.com/resource: 1}}");
        Assert.Equal("/tmp/Dev-2", await KubectlAsync("exec", "second", "--", "sh", "-c", "echo -n /tmp/Dev-*"));
        Assert.Equal("0", await FieldAsync("pod/first", "{.status.containerStatuses[0].restartCount}"));

        await KubectlAsync("delete", "pod", "plugin");
        await SeenAsync($"node/{Worker}", Count, "0");
    }

    [Fact]
    public async Task Upstreams_DRA_test_driver_prepares_a_claim()
    {
        var program = ProgramOf("DRA_TEST_DRIVER", "test/e2e/dra/test-driver");
        var runtime = await FieldAsync($"node/{Worker}", "{.status.nodeInfo.containerRuntimeVersion}");
        Assert.SkipWhen(runtime.StartsWith("containerd://1.6", StringComparison.Ordinal), "CDI needs containerd 1.7: set CONTAINERD");
        await KubectlAsync(
            "create",
            "clusterrolebinding",
            Namespace,
            "--clusterrole=cluster-admin",
            $"--serviceaccount={Namespace}:default"
        );
        await RunPluginAsync(
            program,
            $"kubelet-plugin --node-name {Worker}",
            "/var/lib/kubelet/plugins_registry",
            "/var/lib/kubelet/plugins/test-driver.cdi.k8s.io",
            "/var/run/cdi"
        );
        await ApplyAsync(
            $$"""
            ---
            apiVersion: resource.k8s.io/v1
            kind: DeviceClass
            metadata: {name: {{Namespace}} }
            spec: {selectors: [{cel: {expression: 'device.driver == "test-driver.cdi.k8s.io"'} }]}
            ---
            apiVersion: resource.k8s.io/v1
            kind: ResourceClaimTemplate
            metadata: {name: device}
            spec:
              spec:
                devices:
                  requests: [{name: one, exactly: {deviceClassName: {{Namespace}} } }]
                  config: [{opaque: {driver: test-driver.cdi.k8s.io, parameters: {color: blue} } }]
            """
        );

        await RunAsync("app", "resources: {claims: [{name: own}]}", "resourceClaims: [{name: own, resourceClaimTemplateName: device}]");

        Assert.Equal("blue", await KubectlAsync("exec", "app", "--", "sh", "-c", "echo -n $user_color"));
        var file = $"/var/run/cdi/*{await FieldAsync("resourceclaims", "{.items[0].metadata.uid}")}*";
        Assert.Single(Directory.GetFiles("/var/run/cdi", Path.GetFileName(file)));
        await KubectlAsync("delete", "pod", "app");
        Assert.Empty(Directory.GetFiles("/var/run/cdi", Path.GetFileName(file)));

        await KubectlAsync("delete", "pod", "plugin");
        await SeenAsync("resourceslices", "{.items[*].spec.driver}", "");
    }

    private static string ProgramOf(string variable, string source)
    {
        var path = Environment.GetEnvironmentVariable(variable);
        Assert.SkipWhen(string.IsNullOrEmpty(path), $"{variable} must name the program that is built from {source} of Kubernetes");
        return path;
    }

    /// <param name="program">Its path on this machine.</param>
    /// <param name="arguments">Separated by spaces.</param>
    /// <param name="folders">The node's, which it sees under the same names.</param>
    private async Task RunPluginAsync(string program, string arguments, params string[] folders)
    {
        await AllowPrivilegedAsync();
        var mounts = folders.Select((path, i) => $"{{name: v{i}, mountPath: {path}}}");
        var volumes = folders.Select((path, i) => $"{{name: v{i}, hostPath: {{path: {path}, type: DirectoryOrCreate}}}}");
        await CreatePodAsync(
            "plugin",
            Worker,
            $"exec /plugin {arguments}",
            $"volumeMounts: [{{name: program, mountPath: /plugin}}, {string.Join(", ", mounts)}]",
            $"volumes: [{{name: program, hostPath: {{path: {program}}}}}, {string.Join(", ", volumes)}]"
        );
    }

    /// <summary>The scheduler places it.</summary>
    private async Task RunAsync(string name, string container, string spec = "")
    {
        await CreatePodAsync(name, "''", "sleep 1000", container, spec);
        await ReadyAsync(name);
    }
}
