using Ballast.Kubelet.Eviction;

namespace Ballast.Kubelet.Configuration;

/// <summary>How the node protects itself from its pods.</summary>
internal sealed record ResourceOptions
{
    /// <summary>The name under which process ids are <see cref="Reserved"/>.</summary>
    public const string Pids = "pid";

    /// <summary>Capacity withheld from pods, by resource: thousandths of a core, bytes, or process ids.</summary>
    public IReadOnlyDictionary<string, long> Reserved { get; init; } = new Dictionary<string, long>();

    public IReadOnlyList<Threshold> EvictionHard { get; init; } = Threshold.Defaults;

    /// <summary>Each has a <see cref="Threshold.GracePeriod"/>.</summary>
    public IReadOnlyList<Threshold> EvictionSoft { get; init; } = [];

    /// <summary>The most time that a pod gets to end in a soft eviction; negative for as much as it asks for.</summary>
    public TimeSpan EvictionMaxPodGracePeriod { get; init; }

    /// <summary>How many processes and threads each pod may have; null for any number.</summary>
    public int? PodPidsLimit { get; init; }

    /// <summary>How long a pressure condition outlasts the pressure.</summary>
    public TimeSpan PressureTransitionPeriod { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Images are collected when their disk is this full; 100 for never.</summary>
    public int ImageGCHighPercent { get; init; } = 85;

    /// <summary>How full it may be afterwards.</summary>
    public int ImageGCLowPercent { get; init; } = 80;

    /// <summary>An image that was just pulled is about to be used.</summary>
    public TimeSpan ImageMinimumAge { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>An image that is unused for this long is removed, however empty the disk is. Null for never.</summary>
    public TimeSpan? ImageMaximumAge { get; init; }

    /// <summary>Whether pods are evicted for exceeding their limits of ephemeral storage.</summary>
    public bool EnforcesStorageLimits { get; init; } = true;

    public IReadOnlyList<string> AllowedUnsafeSysctls { get; init; } = [];

    /// <summary>How long all pods together may take to end when the node shuts down; zero to leave them alone.</summary>
    public TimeSpan ShutdownGracePeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The last part of that, which is for critical pods.</summary>
    public TimeSpan ShutdownGracePeriodCriticalPods { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>In place of those two, from the lowest priority up.</summary>
    public IReadOnlyList<ShutdownGroup> ShutdownGracePeriodByPodPriority { get; init; } = [];
}

/// <summary>The pods from this priority up to that of the next group.</summary>
internal sealed record ShutdownGroup(int Priority, TimeSpan GracePeriod);
