using Prometheus;
using static Prometheus.Metrics;

namespace Ballast.ComponentBase.Metrics;

/// <summary>The results of health checks, in a registry of their own that is cheap to scrape.</summary>
internal static class HealthMetrics
{
    public static readonly CollectorRegistry Registry = NewCustomRegistry();

    private static readonly Gauge Last = WithCustomRegistry(Registry)
        .CreateGauge("kubernetes_healthcheck", "1 if the check last passed.", "name", "type");
    private static readonly Counter All = WithCustomRegistry(Registry)
        .CreateCounter("kubernetes_healthchecks_total", "Results of health checks.", "name", "type", "status");

    /// <summary>The series of one check. They are looked up once, because after a failure a thousand nodes ask at the same time.</summary>
    public sealed class OfCheck(string check, string endpoint)
    {
        private Gauge.Child? _last;
        private Counter.Child? _successes;
        private Counter.Child? _errors;

        public void Record(bool passed)
        {
            _last ??= Last.WithLabels(check, endpoint);
            _last.Set(passed ? 1 : 0);
            if (passed)
                (_successes ??= All.WithLabels(check, endpoint, "success")).Inc();
            else
                (_errors ??= All.WithLabels(check, endpoint, "error")).Inc();
        }
    }
}
