using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Stats;

/// <summary>Reads the use of swap from the kernel, because not every runtime reports it.</summary>
internal static class SwapUsage
{
    public static Summary AddTo(Summary summary)
    {
        var free = MachineMemory.Read("SwapFree");
        return new(
            summary.Node with
            {
                Swap = new(summary.Node.Memory.Time, MachineMemory.Read("SwapTotal") - free, free),
            },
            [.. summary.Pods.Select(pod => pod with { Containers = [.. pod.Containers.Select(c => c with { Swap = Of(c) })] })]
        );
    }

    private static SwapStats? Of(ContainerStats container) =>
        container.Cgroup is { } group && new CgroupCounters(group) is { SwapBytes: { } used } counters
            ? new(container.Memory.Time, used, counters.SwapLimit is { } limit ? Math.Max(0, limit - used) : null)
            : null;
}
