using Prometheus;
using static Prometheus.Metrics;

namespace Ballast.ComponentBase.Metrics;

/// <summary>The <c>workqueue_*</c> metrics of one queue.</summary>
public sealed class QueueMetrics : IDisposable
{
    private static readonly double[] Buckets = Histogram.ExponentialBuckets(10e-9, 10, 12);

    private static readonly Gauge DepthGauge = CreateGauge("workqueue_depth", "Current depth of workqueue", "name");
    private static readonly Counter Adds = CreateCounter("workqueue_adds_total", "Total number of adds handled by workqueue", "name");
    private static readonly Histogram QueueDuration = CreateHistogram(
        "workqueue_queue_duration_seconds",
        "How long in seconds an item stays in workqueue before being requested.",
        ["name"],
        new HistogramConfiguration { Buckets = Buckets }
    );
    private static readonly Histogram WorkDuration = CreateHistogram(
        "workqueue_work_duration_seconds",
        "How long in seconds processing an item from workqueue takes.",
        ["name"],
        new HistogramConfiguration { Buckets = Buckets }
    );
    private static readonly Gauge Unfinished = CreateGauge(
        "workqueue_unfinished_work_seconds",
        "How many seconds of work has done that is in progress and hasn't been observed by work_duration. Large values indicate stuck "
            + "threads.",
        "name"
    );
    private static readonly Gauge Longest = CreateGauge(
        "workqueue_longest_running_processor_seconds",
        "How many seconds has the longest running processor for workqueue been running.",
        "name"
    );
    private static readonly Counter Retries = CreateCounter(
        "workqueue_retries_total",
        "Total number of retries handled by workqueue",
        "name"
    );

    private static readonly Lock Running = new(); // guards RunningNow

    /// <summary>Weak, because a queue holds its whole component, which may end before the process does.</summary>
    private static readonly Dictionary<string, WeakReference<QueueMetrics>> RunningNow = [];

    private readonly Func<(int Depth, TimeSpan Sum, TimeSpan Longest)> _measure;
    private readonly string _name;
    private readonly Counter.Child _adds;
    private readonly Counter.Child _retries;
    private readonly Histogram.Child _queued;
    private readonly Histogram.Child _worked;

    static QueueMetrics() =>
        DefaultRegistry.AddBeforeCollectCallback(() =>
        {
            lock (Running)
            {
                foreach (var (name, queue) in RunningNow)
                {
                    var (depth, sum, longest) = queue.TryGetTarget(out var metrics) ? metrics._measure() : default;
                    DepthGauge.WithLabels(name).Set(depth);
                    Unfinished.WithLabels(name).Set(sum.TotalSeconds);
                    Longest.WithLabels(name).Set(longest.TotalSeconds);
                }
            }
        });

    /// <param name="name">The queue's name.</param>
    /// <param name="running">The items that wait and the work in progress, sampled when metrics are scraped.</param>
    public QueueMetrics(string name, Func<(int Depth, TimeSpan Sum, TimeSpan Longest)> running)
    {
        _name = name;
        _measure = running;
        _adds = Adds.WithLabels(name);
        _retries = Retries.WithLabels(name);
        _queued = QueueDuration.WithLabels(name);
        _worked = WorkDuration.WithLabels(name);
        lock (Running)
            RunningNow[name] = new(this);
    }

    public void Added() => _adds.Inc();

    public void Retried() => _retries.Inc();

    public void Started(TimeSpan queued) => _queued.Observe(queued.TotalSeconds);

    public void Finished(TimeSpan worked) => _worked.Observe(worked.TotalSeconds);

    public void Dispose()
    {
        lock (Running)
            RunningNow.Remove(_name);
        DepthGauge.WithLabels(_name).Set(0);
    }
}
