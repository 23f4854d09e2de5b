using System.Collections.Concurrent;
using Prometheus;

namespace Ballast.ControllerManager;

/// <summary>Where controllers declare their metrics, under upstream's names and with its labels and buckets.</summary>
/// <param name="registry">Null if nobody scrapes them.</param>
internal sealed class ControllerMetrics(CollectorRegistry? registry)
{
    private readonly MetricFactory _factory = Metrics.WithCustomRegistry(registry ?? Metrics.NewCustomRegistry());
    private readonly ConcurrentDictionary<string, Action> _readers = new();

    public Counter Counter(string name, string help, params string[] labels) => _factory.CreateCounter(name, help, labels);

    public Histogram Histogram(string name, string help, double[] buckets, params string[] labels) =>
        _factory.CreateHistogram(name, help, labels, new() { Buckets = buckets });

    /// <summary>Each bucket is twice as large as the one before.</summary>
    public Histogram Histogram(string name, string help, (double First, int Count) buckets, params string[] labels) =>
        Histogram(name, help, Prometheus.Histogram.ExponentialBuckets(buckets.First, 2, buckets.Count), labels);

    /// <summary>A counter that is kept elsewhere, and read at each scrape.</summary>
    public void Total(string name, string help, string label, Func<IEnumerable<Sample>> read)
    {
        var counter = Counter(name, help, label);
        BeforeCollect(name, () =>
        {
            foreach (var sample in read())
                counter.WithLabels(sample.Labels).IncTo(sample.Value);
        });
    }

    /// <summary>
    /// A gauge that is read at each scrape, on the scraper's thread. It costs nothing in between, and a series ends with its object.
    /// Samples with the same labels add up.
    /// </summary>
    public void Gauge(string name, string help, string[] labels, Func<IEnumerable<Sample>> read)
    {
        var gauge = _factory.CreateGauge(name, help, labels);
        var turn = new Lock();
        BeforeCollect(name, () =>
        {
            lock (turn)
            {
                var series = read().ToLookup(sample => string.Join('\n', sample.Labels));
                foreach (var gone in gauge.GetAllLabelValues().Where(values => !series.Contains(string.Join('\n', values))).ToList())
                    gauge.RemoveLabelled(gone);
                foreach (var samples in series)
                    gauge.WithLabels(samples.First().Labels).Set(samples.Sum(s => s.Value));
            }
        });
    }

    /// <summary>A registry never lets go of a callback, so a later term's controller replaces the earlier one here.</summary>
    private void BeforeCollect(string name, Action read)
    {
        if (_readers.TryAdd(name, read))
            registry?.AddBeforeCollectCallback(() => _readers[name]());
        else
            _readers[name] = read;
    }
}

/// <summary>A value of a gauge, and the values of its labels.</summary>
internal readonly record struct Sample(double Value, params string[] Labels);
