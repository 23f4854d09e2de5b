using Ballast.ApiMachinery.Selectors;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>A pod's claims to devices.</summary>
/// <param name="Ready">The allocated claims.</param>
/// <param name="Open">The claims to allocate when a node is chosen.</param>
/// <param name="Pools">Where devices come from.</param>
/// <param name="Use">Current device usage.</param>
internal sealed record PodDevices(IReadOnlyList<Resourcev1ResourceClaim> Ready, IReadOnlyList<OpenClaim> Open, Pools Pools, DeviceUse Use)
    : ICycleData
{
    /// <summary>What the open claims get on the node that the pod was given; empty before.</summary>
    public IReadOnlyList<Resourcev1ResourceClaim> Held { get; set; } = [];

    /// <summary>Names the claim among them that is for the pod's extended resources. It depends on the node.</summary>
    public V1PodExtendedResourceClaimStatus? Extended { get; init; }

    /// <summary>When <c>filterTimeout</c> began. All nodes share it, because every other pod waits meanwhile.</summary>
    public required long SearchStarted { get; init; }

    public ICycleData Copy() => this;

    /// <summary>Whether the devices of a claim can be used on the node.</summary>
    public static bool IsReachable(Resourcev1ResourceClaim claim, string node, IDictionary<string, string> labels) =>
        claim.Status.Allocation.NodeSelector is not { } selector
        || (selector.NodeSelectorTerms ?? []).Any(t => NodeSelector.Matches(t, node, labels));
}
