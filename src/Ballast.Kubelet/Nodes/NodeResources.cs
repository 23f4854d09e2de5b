using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Eviction;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>What the node has now, and how much of it is for pods.</summary>
internal sealed class NodeResources(KubeletOptions options)
{
    public Dictionary<string, ResourceQuantity> Capacity { get; } =
        options.Node.ClaimedInfo is null
            ? Machine.Capacity(options.RootFolder, options.Node.MaxPods, options.Node.Capacity)
            : options.Node.Capacity.ToDictionary(claim => claim.Key, claim => new ResourceQuantity(claim.Value));

    /// <summary>The capacity without what is reserved, and without what eviction keeps free.</summary>
    public Dictionary<string, ResourceQuantity> Allocatable =>
        new(Capacity)
        {
            [PodResources.Cpu] = new($"{Unreserved(PodResources.Cpu)}m"),
            [PodResources.Memory] = new($"{Math.Max(0, Usable(PodResources.Memory, Threshold.Memory) - InHugePages) / 1024}Ki"),
            [PodResources.Storage] = new($"{Usable(PodResources.Storage, Threshold.NodeFs)}"),
        };

    /// <summary>The limits of all pods together. They are above the allocatable, so that eviction comes before the OOM killer.</summary>
    public CgroupLimits AllPods =>
        new(Unreserved(PodResources.Cpu), Memory: Unreserved(PodResources.Memory))
        {
            Pids = options.Resources.Reserved.GetValueOrDefault(ResourceOptions.Pids) is > 0 and var pids
                ? (int)Math.Max(0, Machine.Pids.Capacity - pids)
                : null,
        };

    private long InHugePages => Capacity.Keys.Where(HugePages.IsResource).Sum(Total);

    private long Total(string resource) => PodResources.Amount(Capacity, resource) ?? 0;

    private long Unreserved(string resource) => Math.Max(0, Total(resource) - options.Resources.Reserved.GetValueOrDefault(resource));

    private long Usable(string resource, string signal) =>
        Math.Max(
            0,
            Unreserved(resource) - (options.Resources.EvictionHard.FirstOrDefault(t => t.Signal == signal)?.Of(Total(resource)) ?? 0)
        );
}
