using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>A replica count, with the reason for any limit applied.</summary>
internal readonly record struct Limited(int Replicas, string Reason, string Message);

/// <summary>
/// One workload's recent recommendations and scaling events, used to damp flapping. Times are monotonic. Used by one sync at a time.
/// </summary>
internal sealed class ScalingHistory(TimeProvider time, int current)
{
    /// <summary>Without rules of its own a workload at most doubles at once, or gets as many as this.</summary>
    private const int LeastStep = 4;

    private readonly List<(int Replicas, long At)> _recommended = [(current, time.GetTimestamp())];
    private readonly List<(int Change, long At)> _changes = [];

    /// <summary>Records a recommendation and returns the stabilized value.</summary>
    /// <param name="current">What the workload asks for now.</param>
    /// <param name="wanted">The recommendation.</param>
    /// <param name="behavior">The autoscaler's own rules, if any.</param>
    /// <param name="common">How long the highest recommendation counts if it has none.</param>
    public Limited Stabilize(int current, int wanted, V2HorizontalPodAutoscalerBehavior? behavior, TimeSpan common)
    {
        var up = TimeSpan.FromSeconds(behavior?.ScaleUp?.StabilizationWindowSeconds ?? 0);
        var down = behavior?.ScaleDown?.StabilizationWindowSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : common;
        var highest = Since(down).Append(wanted).Max();
        var stable = behavior is null ? highest : Math.Min(Math.Max(current, Since(up).Append(wanted).Min()), highest);
        _recommended.RemoveAll(r => time.GetElapsedTime(r.At) > (up > down ? up : down));
        _recommended.Add((wanted, time.GetTimestamp()));
        return stable == wanted ? new(stable, "ReadyForNewScale", "recommended size matches current size")
            : behavior is not null && wanted >= current
                ? new(
                    stable,
                    "ScaleUpStabilized",
                    "recent recommendations were lower than current one, applying the lowest recent recommendation"
                )
            : new(
                stable,
                "ScaleDownStabilized",
                "recent recommendations were higher than current one, applying the highest recent recommendation"
            );
    }

    /// <summary>Keeps a change within the autoscaler's bounds, and its rate limits.</summary>
    public Limited Limit(int current, int wanted, int min, int max, V2HorizontalPodAutoscalerBehavior? behavior)
    {
        var fastest = behavior is null
            ? (int)Math.Min(Math.Max(2L * current, LeastStep), int.MaxValue)
            : Highest(current, behavior.ScaleUp);
        var slowest = behavior is null ? 0 : Lowest(current, behavior.ScaleDown);
        var mayGrow = behavior is null || wanted > current;
        var mayShrink = behavior is null || wanted < current;
        if (mayGrow && wanted > Math.Min(max, fastest))
            return max > fastest
                ? new(fastest, "ScaleUpLimit", "the desired replica count is increasing faster than the maximum scale rate")
                : new(max, "TooManyReplicas", "the desired replica count is more than the maximum replica count");
        if (mayShrink && wanted < Math.Max(min, slowest))
            return min < slowest
                ? new(slowest, "ScaleDownLimit", "the desired replica count is decreasing faster than the maximum scale rate")
                : new(min, "TooFewReplicas", "the desired replica count is less than the minimum replica count");
        return new(wanted, "DesiredWithinRange", "the desired count is within the acceptable range");
    }

    /// <summary>Records a scaling event.</summary>
    public void Scaled(int from, int to, V2HorizontalPodAutoscalerBehavior? behavior)
    {
        var periods = (behavior?.ScaleUp?.Policies ?? []).Concat(behavior?.ScaleDown?.Policies ?? []).Select(p => p.PeriodSeconds);
        var longest = TimeSpan.FromSeconds(periods.DefaultIfEmpty().Max());
        _changes.RemoveAll(c => time.GetElapsedTime(c.At) > longest);
        _changes.Add((to - from, time.GetTimestamp()));
    }

    private int Highest(int current, V2HPAScalingRules? rules)
    {
        if (rules?.SelectPolicy == "Disabled")
            return current;
        var limits = (rules?.Policies ?? []).Select(p =>
        {
            var before = AtStartOf(p, current);
            return p.Type == "Pods" ? (double)before + p.Value : Math.Ceiling(before * (1 + p.Value / 100.0));
        });
        return Math.Max(
            current,
            Choose(limits.DefaultIfEmpty(int.MaxValue), rules?.SelectPolicy == "Min" ? Enumerable.Min : Enumerable.Max)
        );
    }

    private int Lowest(int current, V2HPAScalingRules? rules)
    {
        if (rules?.SelectPolicy == "Disabled")
            return current;
        var limits = (rules?.Policies ?? []).Select(p =>
        {
            var before = AtStartOf(p, current);
            return p.Type == "Pods" ? (double)before - p.Value : Math.Truncate(before * (1 - p.Value / 100.0));
        });
        return Math.Min(current, Choose(limits.DefaultIfEmpty(0), rules?.SelectPolicy == "Min" ? Enumerable.Max : Enumerable.Min));
    }

    /// <summary>How many replicas there were when the policy's present period began.</summary>
    private int AtStartOf(V2HPAScalingPolicy policy, int current) =>
        current - _changes.Where(c => time.GetElapsedTime(c.At) < TimeSpan.FromSeconds(policy.PeriodSeconds)).Total(c => c.Change);

    private IEnumerable<int> Since(TimeSpan window) => _recommended.Where(r => time.GetElapsedTime(r.At) < window).Select(r => r.Replicas);

    private static int Choose(IEnumerable<double> limits, Func<IEnumerable<double>, double> choice) =>
        (int)Math.Clamp(choice(limits), int.MinValue, int.MaxValue);
}
