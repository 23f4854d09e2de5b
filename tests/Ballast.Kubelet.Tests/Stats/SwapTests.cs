using System.Text.Json.Nodes;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;

namespace Ballast.Kubelet.Tests.Stats;

public sealed class SwapTests : KubeletOnFakeCri
{
    private const string Spec = "containers: [{name: app, image: image, resources: {requests: {memory: 250}}}]";

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Write(Folder["cgroup"], "cgroup.controllers", "");
        Write(Folder["cgroup/kubepods"], "memory.swap.max", "");
        await ReconnectAsync(s =>
            s with
            {
                Cgroups = new(new("/", Folder["cgroup"])),
                Containers = new() { LimitedSwap = true },
                Memory = 1000,
                Swap = 400,
            }
        );
    }

    [Fact]
    public async Task Its_usage_is_in_the_resource_metrics_and_the_summary()
    {
        var port = TestPort.Reserve();
        using var client = new KubeletClient(Folder["ca.crt"]);
        Fake.LayerBytes = _ => 0;
        Run(Runtime, o => o with { Port = port, ClientCAFile = Folder["ca.crt"] });
        var cgroup = Runtime.Cgroups.Of(await RunPodAsync("pod", Spec), await RunningAsync("pod")).FolderOf("memory");
        Write(cgroup, "memory.swap.current", "30");
        Write(cgroup, "memory.swap.max", "100");

        var metrics = await client.GetAsync(port, "/metrics/resource");
        var summary = JsonNode.Parse(await client.GetAsync(port, "/stats/summary?only_cpu_and_memory=true"))!;

        Assert.Matches("\ncontainer_swap_usage_bytes{.*} 30 ", metrics);
        Assert.Matches("\ncontainer_swap_limit_bytes{.*} 100 ", metrics);
        Assert.Matches("\npod_swap_usage_bytes{.*} 30 ", metrics);
        Assert.Matches("\nnode_swap_usage_bytes [0-9]", metrics);
        Assert.Equal(70, (int)summary["pods"]![0]!["containers"]![0]!["swap"]!["swapAvailableBytes"]!);
    }

    [Fact]
    public async Task Nothing_is_served_that_is_not_measured_or_not_in_effect()
    {
        var port = TestPort.Reserve();
        using var client = new KubeletClient(Folder["ca.crt"]);
        Fake.LayerBytes = _ => 0;
        Run(Runtime, o => o with { Port = port, ClientCAFile = Folder["ca.crt"], InEffect = () => new() { ["cgroupDriver"] = "systemd" } });
        await RunPodAsync("pod", Spec);

        Assert.DoesNotMatch("container_pressure|cpu_load|tasks_state", await client.GetAsync(port, "/metrics/cadvisor"));
        Assert.DoesNotMatch("\"psi\"", await client.GetAsync(port, "/stats/summary"));
        Assert.Matches("\"cgroupDriver\":\"cgroupfs\"", await client.GetAsync(port, "/configz"));
    }

    [Fact]
    public async Task Its_limit_follows_a_resize()
    {
        const string Larger = """{"spec": {"containers": [{"name": "app", "resources": {"requests": {"memory": "500"}}}]}}""";
        Run(Runtime);
        await RunPodAsync("pod", Spec);
        var linux = (await ConfigAsync("pod")).Linux;

        await Pods.StrategicMergePatchAsync("default", "pod", Larger, Cancel);

        await Eventually.TrueAsync(() => linux.Resources.Unified["memory.swap.max"] == "200", "the new limit");
    }

    private static void Write(string folder, string name, string text) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(folder).FullName, name), text);
}
