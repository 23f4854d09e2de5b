using System.Diagnostics;
using Ballast.ComponentBase.Metrics;
using Prometheus;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>Counts and times the checks of one kind of policy, under upstream's names.</summary>
/// <param name="kind"><c>validating</c> or <c>mutating</c>.</param>
/// <param name="help">What counts as a check.</param>
/// <param name="outcomeLabels">The labels after those of the policy and the binding.</param>
internal sealed class PolicyMetrics(string kind, string help, params string[] outcomeLabels)
{
    public static readonly ObjectSeries Series = new();

    private readonly Counter _checks = Series.Of(
        Metrics.CreateCounter($"apiserver_{kind}_admission_policy_check_total", help, ["policy", "policy_binding", .. outcomeLabels]),
        "policy_binding"
    );
    private readonly Histogram _durations = Series.Of(
        Metrics.CreateHistogram(
            $"apiserver_{kind}_admission_policy_check_duration_seconds",
            $"{help} Their latency in seconds.",
            ["policy", "policy_binding", .. outcomeLabels],
            new() { Buckets = [0.0000005, 0.001, 0.01, 0.1, 1] }
        ),
        "policy_binding"
    );

    /// <summary>Records a check that began at a <see cref="Stopwatch"/> timestamp.</summary>
    public void Record(PolicyMatch match, long started, params string[] outcome)
    {
        string[] labels = [match.Policy.Name, match.Binding.Name, .. outcome];
        _checks.WithLabels(labels).Inc();
        _durations.WithLabels(labels).Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
    }
}
