using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DynamicResources;

namespace Ballast.Scheduler.Plugins.NodeResources;

/// <summary>How much of a resource would be used with the pod, and how much there is; both zero if it does not count.</summary>
internal readonly record struct ResourceUse(long Requested, long Capacity, long Before)
{
    /// <param name="resource">Its name.</param>
    /// <param name="pod">What the pod adds.</param>
    /// <param name="used">The CPU and memory in use.</param>
    /// <param name="state">Knows the devices.</param>
    public static ResourceUse Of(string resource, Resources pod, Resources used, NodeInfo node, CycleState state)
    {
        switch (resource)
        {
            case Resources.Cpu:
                return new(used.MilliCpu + pod.MilliCpu, node.Allocatable.MilliCpu, used.MilliCpu);
            case Resources.MemoryName:
                return new(used.Memory + pod.Memory, node.Allocatable.Memory, used.Memory);
            default:
                var wanted = pod[resource];
                // A pod that does not ask for it can go anywhere.
                if (wanted == 0 && resource != Resources.EphemeralStorageName)
                    return default;
                if (state.Find<DeviceSupply>()?.Count(resource, node) is { } devices)
                    return new(devices.Used + wanted, devices.All, devices.Used);
                var before = node.Requested[resource];
                return new(before + wanted, node.Allocatable[resource], before);
        }
    }
}
