using Ballast.ComponentBase.Metrics;
using Prometheus;

namespace Ballast.ApiServer.FlowControl;

/// <summary>The metrics of one flow schema, under upstream's names.</summary>
internal sealed class FlowMetrics(string level, string schema)
{
    public static readonly ObjectSeries Series = new();

    private const string Prefix = "apiserver_flowcontrol_";
    private static readonly string[] Labels = ["priority_level", "flow_schema"];
    private static readonly HistogramConfiguration Seconds = new() { Buckets = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30] };
    private static readonly Counter Dispatches = Series.Of(
        Metrics.CreateCounter(Prefix + "dispatched_requests_total", "Requests executed.", Labels),
        "flow_schema"
    );
    private static readonly Counter Rejections = Series.Of(
        Metrics.CreateCounter(Prefix + "rejected_requests_total", "Requests rejected.", [.. Labels, "reason"]),
        "flow_schema"
    );
    private static readonly Histogram Waits = Series.Of(
        Metrics.CreateHistogram(Prefix + "request_wait_duration_seconds", "Time spent in a queue.", [.. Labels, "execute"], Seconds),
        "flow_schema"
    );
    private static readonly Histogram Executions = Series.Of(
        Metrics.CreateHistogram(Prefix + "request_execution_seconds", "Time for which seats were held.", [.. Labels, "type"], Seconds),
        "flow_schema"
    );
    private static readonly Histogram Widths = Series.Of(
        Metrics.CreateHistogram(
            Prefix + "work_estimated_seats",
            "Seats per request.",
            Labels,
            new() { Buckets = [1, 2, 4, 8, 16, 32, 64, 100] }
        ),
        "flow_schema"
    );
    private static readonly Histogram QueueLengths = Series.Of(
        Metrics.CreateHistogram(
            Prefix + "request_queue_length_after_enqueue",
            "Length of the queue that a request joined.",
            Labels,
            new() { Buckets = [0, 10, 25, 50, 100, 250, 500, 1000] }
        ),
        "flow_schema"
    );
    private static readonly Histogram WatchSamples = Series.Of(
        Metrics.CreateHistogram(
            Prefix + "watch_count_samples",
            "Watches that a write may wake.",
            Labels,
            new() { Buckets = [0, 1, 10, 100, 1000, 10000] }
        ),
        "flow_schema"
    );
    private static readonly Counter Delays = Series.Of(
        Metrics.CreateCounter(Prefix + "request_dispatch_no_accommodation_total", "Requests that found too few free seats.", Labels),
        "flow_schema"
    );

    private readonly Counter.Child _dispatched = Dispatches.WithLabels(level, schema);
    private readonly Histogram.Child _wait = Waits.WithLabels(level, schema, "true");
    private readonly Histogram.Child _execution = Executions.WithLabels(level, schema, "regular");
    private readonly Histogram.Child _width = Widths.WithLabels(level, schema);
    private readonly Gauge.Child _executing = Current("executing_requests", "Requests that hold seats.").WithLabels(level, schema);
    private readonly Gauge.Child _executingSeats = Current("executing_seats", "Seats that are held.").WithLabels(level, schema);
    private readonly Gauge.Child _waiting = Current("inqueue_requests", "Requests that wait for seats.").WithLabels(level, schema);
    private readonly Gauge.Child _waitingSeats = Current("inqueue_seats", "Seats that are waited for.").WithLabels(level, schema);

    public Histogram.Child Watchers => field ??= WatchSamples.WithLabels(level, schema);

    public Gauge.Child ListMemory { get; } = Current("list_memory_bytes", "Memory reserved for large lists.").WithLabels(level, schema);

    public Gauge.Child WaitingLists { get; } = Current("inqueue_lists", "Large lists that wait for memory.").WithLabels(level, schema);

    public static double DispatchedBy(string level) => Sum(Dispatches, labels => labels[0] == level);

    /// <summary>For every reason if <paramref name="reason"/> is null.</summary>
    public static double RejectedBy(string level, string? reason) =>
        Sum(Rejections, labels => labels[0] == level && labels[2] == (reason ?? labels[2]));

    public void FoundNoSeat(int queueLength)
    {
        Delays.WithLabels(level, schema).Inc();
        if (queueLength > 0)
            QueueLengths.WithLabels(level, schema).Observe(queueLength);
    }

    /// <param name="seats">Negative when the request leaves the queue.</param>
    public void Waiting(int seats)
    {
        _waiting.Inc(Math.Sign(seats));
        _waitingSeats.Inc(seats);
    }

    public void Started(int seats, TimeSpan waited)
    {
        _dispatched.Inc();
        _wait.Observe(waited.TotalSeconds);
        _width.Observe(seats);
        _executing.Inc();
        _executingSeats.Inc(seats);
    }

    public void Finished(int seats, TimeSpan took, bool isWatch)
    {
        _executing.Dec();
        _executingSeats.Dec(seats);
        (isWatch ? Executions.WithLabels(level, schema, "watch") : _execution).Observe(took.TotalSeconds);
    }

    public void Rejected(string reason, TimeSpan waited)
    {
        Rejections.WithLabels(level, schema, reason).Inc();
        Waits.WithLabels(level, schema, "false").Observe(waited.TotalSeconds);
    }

    private static Gauge Current(string name, string help) =>
        Series.Of(Metrics.CreateGauge($"{Prefix}current_{name}", help, Labels), "flow_schema");

    private static double Sum(Counter counter, Func<string[], bool> which) =>
        counter.GetAllLabelValues().Where(which).Sum(labels => counter.WithLabels(labels).Value);
}
