using Ballast.Client;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>What one pod measured.</summary>
/// <param name="Value">In thousandths.</param>
/// <param name="At">When.</param>
/// <param name="Window">The measurement window.</param>
internal sealed record PodMetric(long Value, DateTime At, TimeSpan Window);

/// <summary>How many replicas a metric asks for, and what it showed.</summary>
internal readonly record struct Proposal(int Replicas, long Value, int? Utilization = null);

/// <summary>From metrics to numbers of replicas. No I/O.</summary>
internal sealed class ReplicaCalculator(AutoscalingOptions options, DateTime now, int current, Tolerance tolerance)
{
    /// <summary>For metrics of the pods themselves.</summary>
    /// <param name="metrics">By the pod's name.</param>
    /// <param name="pods">The pods that the workload selects.</param>
    /// <param name="target">The target value.</param>
    /// <param name="isCpu">A starting pod's use of the CPU says nothing about its load.</param>
    public Proposal ForPods(IReadOnlyDictionary<string, PodMetric> metrics, IReadOnlyList<V1Pod> pods, PodTarget target, bool isCpu)
    {
        if (pods.Count == 0)
            throw new MetricException("no pods returned by selector while calculating replica count");
        var states = pods.ToLookup(p => StateOf(p, metrics.GetValueOrDefault(p.Metadata.Name), isCpu), p => p.Metadata.Name);
        var left = states[PodState.Ignored].Concat(states[PodState.Unready]).ToHashSet();
        var values = metrics.Where(m => !left.Contains(m.Key)).ToDictionary(m => m.Key, m => m.Value.Value);
        if (values.Count == 0)
            throw new MetricException("did not receive metrics for targeted pods (pods might be unready)");
        var measured = target.Compare(values);
        var idle = measured.Ratio > 1 ? states[PodState.Unready] : [];
        var replicas =
            states.Contains(PodState.Missing) || idle.Any() ? Cautiously(measured.Ratio, values, states[PodState.Missing], idle, target)
            : tolerance.Allows(measured.Ratio) ? current
            : RoundUp(measured.Ratio * states[PodState.Ready].Count());
        return new(replicas, measured.Average, measured.Utilization);
    }

    /// <summary>For an object or external metric with the target value <paramref name="target"/>.</summary>
    public Proposal ForValue(long value, long target, IReadOnlyList<V1Pod> pods)
    {
        var ratio = (double)value / target;
        if (current == 0)
            return new(RoundUp(ratio), value);
        if (tolerance.Allows(ratio))
            return new(current, value);
        return pods.Count == 0
            ? throw new MetricException("unable to calculate ready pods: no pods returned by selector while calculating replica count")
            : new(RoundUp(ratio * pods.Count(p => p.Status?.Phase == "Running" && p.IsReady)), value);
    }

    /// <summary>For an object or external metric with a per-replica <paramref name="target"/>.</summary>
    /// <param name="value">The total value.</param>
    /// <param name="target">A replica's share.</param>
    /// <param name="running">The actual replica count, regardless of the desired one.</param>
    public Proposal ForShare(long value, long target, int running)
    {
        if (running == 0)
            return new(RoundUp((double)value / target), value);
        var replicas = tolerance.Allows(value / ((double)target * running)) ? running : RoundUp((double)value / target);
        return new(replicas, (long)Math.Ceiling((double)value / running));
    }

    /// <summary>Pods without metrics are assumed to argue against the change. If that reverses its direction, nothing changes.</summary>
    private int Cautiously(
        double ratio,
        Dictionary<string, long> values,
        IEnumerable<string> missing,
        IEnumerable<string> idle,
        PodTarget target
    )
    {
        if (ratio != 1)
        {
            foreach (var pod in missing)
                values[pod] = ratio < 1 ? target.Assumed(pod) : 0;
        }
        foreach (var pod in idle)
            values[pod] = 0;
        var cautious = target.Compare(values).Ratio;
        if (tolerance.Allows(cautious) || (ratio < 1 && cautious > 1) || (ratio > 1 && cautious < 1))
            return current;
        var replicas = RoundUp(cautious * values.Count);
        return (cautious < 1 && replicas > current) || (cautious > 1 && replicas < current) ? current : replicas;
    }

    private PodState StateOf(V1Pod pod, PodMetric? metric, bool isCpu) =>
        pod.IsTerminating || pod.Status?.Phase == "Failed" ? PodState.Ignored
        : pod.Status?.Phase == "Pending" ? PodState.Unready
        : metric is null ? PodState.Missing
        : isCpu && IsStarting(pod, metric) ? PodState.Unready
        : PodState.Ready;

    private bool IsStarting(V1Pod pod, PodMetric metric)
    {
        if (pod.Condition("Ready") is not { LastTransitionTime: { } changed } ready || pod.Status.StartTime is not { } started)
            return true;
        return started.Plus(options.CpuInitializationPeriod) > now
            ? ready.Status == "False" || metric.At < changed.Plus(metric.Window)
            : ready.Status == "False" && started.Plus(options.InitialReadinessDelay) > changed; // it never was ready
    }

    private static int RoundUp(double replicas) => (int)Math.Clamp(Math.Ceiling(replicas), 0, int.MaxValue);

    private enum PodState
    {
        Ready,

        /// <summary>It takes no load yet.</summary>
        Unready,

        /// <summary>It serves load, but has no metrics.</summary>
        Missing,

        Ignored,
    }
}
