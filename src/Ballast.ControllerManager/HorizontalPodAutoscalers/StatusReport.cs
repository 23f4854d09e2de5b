using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>Accumulates an autoscaler's next status during a sync.</summary>
internal sealed class StatusReport(V2HorizontalPodAutoscaler scaler, DateTime now, bool hasGenerations)
{
    private readonly List<V2HorizontalPodAutoscalerCondition> _conditions = [.. scaler.Status?.Conditions ?? []];

    public void Set(string type, bool holds, string reason, string message)
    {
        var status = holds ? "True" : "False";
        var at = _conditions.FindIndex(c => c.Type == type);
        var next = new V2HorizontalPodAutoscalerCondition
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            ObservedGeneration = hasGenerations ? scaler.Metadata.Generation : null,
            LastTransitionTime = at >= 0 && _conditions[at].Status == status ? _conditions[at].LastTransitionTime : now,
        };
        if (at >= 0)
            _conditions[at] = next;
        else
            _conditions.Add(next);
    }

    /// <summary>The status when only the conditions could be determined.</summary>
    public V2HorizontalPodAutoscalerStatus Status() => (scaler.Status ?? new()) with { Conditions = _conditions };

    /// <param name="current">The replicas that the target asks for.</param>
    /// <param name="desired">The desired replicas; null if they could not be determined.</param>
    /// <param name="metrics">The observed metric values.</param>
    public V2HorizontalPodAutoscalerStatus Status(int current, int? desired, IList<V2MetricStatus>? metrics) =>
        Status() with
        {
            ObservedGeneration = scaler.Metadata.Generation,
            CurrentReplicas = current,
            DesiredReplicas = desired ?? scaler.Status?.DesiredReplicas ?? 0,
            CurrentMetrics = metrics,
            LastScaleTime = desired is null || desired == current ? scaler.Status?.LastScaleTime : now,
        };
}
