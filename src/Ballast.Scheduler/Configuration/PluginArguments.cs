using k8s.Models;

namespace Ballast.Scheduler.Configuration;

/// <summary>The arguments of the plugins that take any; the defaults are upstream's.</summary>
internal sealed record PluginArguments
{
    public DefaultPreemptionArgs DefaultPreemption { get; init; } = new();

    public InterPodAffinityArgs InterPodAffinity { get; init; } = new();

    public NodeAffinityArgs NodeAffinity { get; init; } = new();

    public NodeResourcesFitArgs NodeResourcesFit { get; init; } = new();

    public NodeResourcesBalancedAllocationArgs NodeResourcesBalancedAllocation { get; init; } = new();

    public PodTopologySpreadArgs PodTopologySpread { get; init; } = new();

    public VolumeBindingArgs VolumeBinding { get; init; } = new();

    public DynamicResourcesArgs DynamicResources { get; init; } = new();
}

/// <summary>Arguments may carry an apiVersion and kind, like any object of a configuration API.</summary>
internal abstract record PluginArgs
{
    public string ApiVersion { get; init; } = "";

    public string Kind { get; init; } = "";
}

/// <summary>How many nodes preemption looks at: the larger of the two, but never more than there are.</summary>
internal sealed record DefaultPreemptionArgs : PluginArgs
{
    public int MinCandidateNodesPercentage { get; init; } = 10;

    public int MinCandidateNodesAbsolute { get; init; } = 100;
}

internal sealed record InterPodAffinityArgs : PluginArgs
{
    /// <summary>How much a placed pod's required affinity to the new one counts when nodes are compared.</summary>
    public int HardPodAffinityWeight { get; init; } = 1;

    /// <summary>What placed pods prefer counts only for pods that prefer something themselves.</summary>
    public bool IgnorePreferredTermsOfExistingPods { get; init; }
}

internal sealed record NodeAffinityArgs : PluginArgs
{
    /// <summary>Added to the affinity of every pod in the profile.</summary>
    public V1NodeAffinity? AddedAffinity { get; init; }
}

internal sealed record NodeResourcesFitArgs : PluginArgs
{
    /// <summary>Extended resources that are not looked at when nodes are filtered.</summary>
    public IReadOnlyList<string> IgnoredResources { get; init; } = [];

    /// <summary>Like <see cref="IgnoredResources"/>, by the prefix before the slash.</summary>
    public IReadOnlyList<string> IgnoredResourceGroups { get; init; } = [];

    public ScoringStrategy ScoringStrategy { get; init; } = new();
}

internal sealed record ScoringStrategy
{
    public const string LeastAllocated = "LeastAllocated",
        MostAllocated = "MostAllocated",
        ToCapacityRatio = "RequestedToCapacityRatio";

    public string Type { get; init; } = LeastAllocated;

    public IReadOnlyList<ResourceSpec> Resources { get; init; } = ResourceSpec.Default;

    public RequestedToCapacityRatioParam? RequestedToCapacityRatio { get; init; }
}

internal sealed record RequestedToCapacityRatioParam
{
    public IReadOnlyList<UtilizationShapePoint> Shape { get; init; } = [];
}

/// <param name="Utilization">0 to 100.</param>
/// <param name="Score">0 to 10.</param>
internal sealed record UtilizationShapePoint(int Utilization, int Score);

internal sealed record ResourceSpec(string Name, long Weight = 1)
{
    public static IReadOnlyList<ResourceSpec> Default { get; } = [new("cpu"), new("memory")];
}

internal sealed record NodeResourcesBalancedAllocationArgs : PluginArgs
{
    public IReadOnlyList<ResourceSpec> Resources { get; init; } = ResourceSpec.Default;
}

internal sealed record PodTopologySpreadArgs : PluginArgs
{
    public const string System = "System",
        List = "List";

    /// <summary>For pods that name no constraint themselves. The selector comes from the pod's Services and its controller.</summary>
    public IReadOnlyList<V1TopologySpreadConstraint> DefaultConstraints { get; init; } = [];

    /// <summary>Whether <see cref="DefaultConstraints"/> count, or the built-in ones.</summary>
    public string DefaultingType { get; init; } = System;
}

internal sealed record VolumeBindingArgs : PluginArgs
{
    /// <summary>How long a pod's volumes may take; 0 for no waiting at all.</summary>
    public long BindTimeoutSeconds { get; init; } = 600;

    /// <summary>How the use of storage is scored, with the gate <c>StorageCapacityScoring</c>.</summary>
    public IReadOnlyList<UtilizationShapePoint>? Shape { get; init; }
}

internal sealed record DynamicResourcesArgs : PluginArgs
{
    /// <summary>How long the search for devices may take for one pod, on all nodes together; 0 for no limit.</summary>
    public TimeSpan FilterTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long devices may take to become ready for a pod.</summary>
    public TimeSpan BindingTimeout { get; init; } = TimeSpan.FromMinutes(10);
}
