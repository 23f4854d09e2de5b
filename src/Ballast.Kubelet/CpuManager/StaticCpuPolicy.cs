using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.CpuManager;

/// <summary><c>cpuManagerPolicy: static</c>, with its options.</summary>
/// <param name="Reserved">The CPUs that no container gets for itself.</param>
internal sealed record StaticCpuPolicy(CpuTopology Topology, IReadOnlyList<int> Reserved)
{
    /// <summary><c>full-pcpus-only</c>: no container shares a core's threads with another.</summary>
    public bool WholeCoresOnly { get; init; }

    /// <summary><c>strict-cpu-reservation</c>: no container at all runs on the reserved CPUs.</summary>
    public bool IsReservationStrict { get; init; }

    public TimeSpan ReconcilePeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many CPUs a container gets for itself; 0 if it runs on the shared ones.</summary>
    public static int CountFor(V1Pod pod, V1Container container) =>
        pod.Spec.Resources is not ({ Requests.Count: > 0 } or { Limits.Count: > 0 })
        && PodResources.Request(container.Resources, PodResources.Cpu) is { } request
        && request % 1000 == 0
        && QualityOfService.ClassOf(pod) == "Guaranteed"
            ? int.CreateSaturating(request / 1000)
            : 0;
}
