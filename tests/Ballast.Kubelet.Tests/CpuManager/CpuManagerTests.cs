using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.CpuManager;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;

namespace Ballast.Kubelet.Tests.CpuManager;

/// <summary>The machine has two sockets with two cores each. As on most, the threads of a core are n and n + 4.</summary>
public sealed class CpuManagerTests : KubeletOnFakeCri
{
    private static readonly CpuTopology Topology = new([.. Enumerable.Range(0, 8).Select(id => new Cpu(id, id % 4, $"{id % 4 / 2}"))]);

    [Theory]
    [InlineData("0-7", 1, "0")]
    [InlineData("0-7", 2, "0,4")]
    [InlineData("1-7", 1, "4")]
    [InlineData("1-7", 2, "1,5")]
    [InlineData("1-7", 3, "1,4-5")]
    [InlineData("1-7", 4, "2-3,6-7")]
    [InlineData("1-7", 7, "1-7")]
    [InlineData("0-3", 3, "0-2")]
    public void CPUs_are_taken_close_together(string free, int count, string taken) =>
        Assert.Equal(taken, CpuSet.Format(Topology.Take(CpuSet.Parse(free), count)));

    [Fact]
    public void The_topology_of_this_machine_can_be_read() =>
        Assert.InRange(CpuTopology.Read().Ids.Count(), Environment.ProcessorCount, 65_536);

    [Fact]
    public async Task A_Guaranteed_container_has_its_CPUs_to_itself_until_it_is_gone()
    {
        var policy = new StaticCpuPolicy(Topology, [0]);
        await StartAsync(policy);
        await RunPodAsync("shared", $"containers: [{App("1500m")}]");
        Assert.Equal(("0-7", 150_000), await ResourcesAsync("shared"));

        await RunPodAsync("first", $"containers: [{App("2")}]");
        Assert.Equal(("1,5", 0), await ResourcesAsync("first"));
        Assert.Equal(("0,2-4,6-7", 150_000), await ResourcesAsync("shared"));

        await StopAsync();
        await StartAsync(policy);
        await CreatePodAsync("second", $"initContainers: [{App("4", "init")}]\ncontainers: [{App("2")}]");
        Assert.Equal("2-3,6-7", (await ConfigAsync("second", "init")).Linux.Resources.CpusetCpus);
        Fake.End(await RunningAsync("second", "init"), 0, "Completed");
        Assert.Equal(("2,6", 0), await ResourcesAsync("second"));
        await CreatePodAsync("third", $"containers: [{App("2")}]");
        await UntilEventAsync("UnexpectedAdmissionError", "requested=2, available=1");

        await Pods.DeleteAsync("default", "first", new() { GracePeriodSeconds = 0 }, Cancel);
        await Eventually.TrueAsync(async () => (await ResourcesAsync("shared")).Cpus == "0-1,4-5", "the CPUs are shared again");
    }

    [Fact]
    public async Task The_options_keep_cores_whole_and_the_reserved_CPUs_empty()
    {
        await StartAsync(new(Topology, [0]) { WholeCoresOnly = true, IsReservationStrict = true });

        await CreatePodAsync("odd", $"containers: [{App("3")}]");
        await RunPodAsync("even", $"containers: [{App("6")}]");
        await RunPodAsync("shared", "containers: [{name: app, image: image}]");

        await UntilEventAsync("SMTAlignmentError", "requested 3 cpus");
        Assert.Equal(("1-3,5-7", "4"), ((await ResourcesAsync("even")).Cpus, (await ResourcesAsync("shared")).Cpus));
    }

    [Fact]
    public async Task Exclusive_CPUs_cannot_be_resized()
    {
        await StartAsync(new(Topology, [0]));
        await RunPodAsync("pod", $"containers: [{App("2")}]");

        const string Patch = """[{"op": "replace", "path": "/spec/containers/0/resources/limits/cpu", "value": "4"}]""";
        await Pods.JsonPatchAsync("default", "pod", Patch, Cancel);

        await UntilEventAsync("ResizeInfeasible", "CPU Manager policy");
        Assert.Equal(("1,5", 0), await ResourcesAsync("pod"));
    }

    private static string App(string cpu, string name = "app") =>
        $$"""{name: {{name}}, image: image, resources: {limits: {cpu: {{cpu}}, memory: 10Mi} } }""";

    private async Task<(string Cpus, long Quota)> ResourcesAsync(string pod)
    {
        var resources = (await ConfigAsync(pod)).Linux.Resources;
        return (resources.CpusetCpus, resources.CpuQuota);
    }

    private async Task StartAsync(StaticCpuPolicy policy)
    {
        var containers = new ContainerOptions { StaticCpus = policy };
        await ReconnectAsync(settings => settings with { Containers = containers });
        Run(Runtime, o => o with { Containers = containers });
    }
}
