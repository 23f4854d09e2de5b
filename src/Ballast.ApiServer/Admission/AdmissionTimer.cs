using System.Collections.Concurrent;
using System.Diagnostics;
using Ballast.ApiServer.Registry;
using Prometheus;

namespace Ballast.ApiServer.Admission;

/// <summary>
/// The duration histogram of one admission plugin, or of a whole step. A write passes some thirty plugins, and nearly all calls fall into
/// the first bucket. Those are only added up here, and reach the metrics library when it is scraped.
/// </summary>
internal sealed class AdmissionTimer
{
    private const double FirstBucket = 0.005;

    private static readonly AdmissionOperation[] Operations = Enum.GetValues<AdmissionOperation>();
    private static readonly Histogram Steps = Create("step", ["type"]);
    private static readonly Histogram Plugins = Create("controller", ["name", "type"]);
    private static readonly ConcurrentDictionary<string, AdmissionTimer> All = new();

    private readonly Histogram _histogram;
    private readonly string[] _labels;
    private readonly long[] _fastCalls = new long[Operations.Length];
    private readonly long[] _fastTicks = new long[Operations.Length];

    static AdmissionTimer() =>
        Metrics.DefaultRegistry.AddBeforeCollectCallback(() =>
        {
            // A scrape must not overtake one that has taken the sums but not published them yet.
            lock (All)
                foreach (var timer in All.Values)
                    timer.Publish();
        });

    private AdmissionTimer(Histogram histogram, string[] labels) => (_histogram, _labels) = (histogram, labels);

    /// <param name="type"><c>admit</c> or <c>validate</c>.</param>
    public static AdmissionTimer OfStep(string type) => All.GetOrAdd(type, new AdmissionTimer(Steps, [type]));

    public static AdmissionTimer OfPlugin(string name, string type) =>
        All.GetOrAdd($"{type}/{name}", new AdmissionTimer(Plugins, [name, type]));

    /// <summary>Records a call that began at a <see cref="Stopwatch"/> timestamp. Returns its end, where the next one begins.</summary>
    public long Record(AdmissionOperation operation, long started, bool isRejected)
    {
        var now = Stopwatch.GetTimestamp();
        if (isRejected || now - started > FirstBucket * Stopwatch.Frequency)
            Series(operation, isRejected).Observe(Seconds(now - started));
        else
        {
            Interlocked.Add(ref _fastTicks[(int)operation], now - started);
            Interlocked.Increment(ref _fastCalls[(int)operation]);
        }
        return now;
    }

    private void Publish()
    {
        foreach (var operation in Operations)
        {
            if (Interlocked.Exchange(ref _fastCalls[(int)operation], 0) is not (> 0 and var calls))
                continue;
            var mean = Seconds(Interlocked.Exchange(ref _fastTicks[(int)operation], 0)) / calls;
            Series(operation, isRejected: false).Observe(Math.Min(mean, FirstBucket), calls);
        }
    }

    private Histogram.Child Series(AdmissionOperation operation, bool isRejected) =>
        _histogram.WithLabels((string[])[.. _labels, operation.ToString().ToUpperInvariant(), isRejected ? "true" : "false"]);

    private static double Seconds(long ticks) => (double)ticks / Stopwatch.Frequency;

    private static Histogram Create(string part, string[] labels) =>
        Metrics.CreateHistogram(
            $"apiserver_admission_{part}_admission_duration_seconds",
            $"Latency of each admission {part} in seconds.",
            [.. labels, "operation", "rejected"],
            new() { Buckets = [FirstBucket, 0.025, 0.1, 0.5, 1, 2.5] }
        );
}
