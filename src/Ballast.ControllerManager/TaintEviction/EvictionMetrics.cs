using Prometheus;

namespace Ballast.ControllerManager.TaintEviction;

/// <summary>Counts the pods that are deleted for a taint, of a node or of a device.</summary>
internal sealed class EvictionMetrics(ControllerMetrics metrics, string controller)
{
    private readonly Counter _deletions = metrics.Counter($"{controller}_pod_deletions_total", "Number of pods deleted for a taint.");
    private readonly Histogram _delays = metrics.Histogram(
        $"{controller}_pod_deletion_duration_seconds",
        "Time from when a taint took effect on a pod to its deletion.",
        [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 30, 60, 120, 180, 240]
    );

    public void Deleted(TimeSpan delay)
    {
        _deletions.Inc();
        _delays.Observe(delay.TotalSeconds);
    }
}
