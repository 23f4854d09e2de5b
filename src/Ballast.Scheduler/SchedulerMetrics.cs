using Ballast.Scheduler.Queue;
using Prometheus;

namespace Ballast.Scheduler;

/// <summary>The scheduler's metrics under upstream's names.</summary>
internal static class SchedulerMetrics
{
    public const string Scheduled = "scheduled",
        Unschedulable = "unschedulable",
        Error = "error";

    private static readonly double[] Durations = Histogram.ExponentialBuckets(0.001, 2, 15);

    public static readonly Counter ScheduleAttempts = Metrics.CreateCounter(
        "scheduler_schedule_attempts_total",
        "Number of attempts to schedule pods, by the result. 'unschedulable' means a pod could not be scheduled, while 'error' means "
            + "an internal scheduler problem.",
        "profile",
        "result"
    );

    public static readonly Histogram AttemptDuration = Metrics.CreateHistogram(
        "scheduler_scheduling_attempt_duration_seconds",
        "Scheduling attempt latency in seconds (scheduling algorithm + binding)",
        ["profile", "result"],
        new HistogramConfiguration { Buckets = Durations }
    );

    public static readonly Histogram AlgorithmDuration = Metrics.CreateHistogram(
        "scheduler_scheduling_algorithm_duration_seconds",
        "Scheduling algorithm latency in seconds",
        new HistogramConfiguration { Buckets = Durations }
    );

    public static readonly Histogram PodSchedulingSli = Metrics.CreateHistogram(
        "scheduler_pod_scheduling_sli_duration_seconds",
        "E2e latency for a pod being scheduled, from the time the pod enters the scheduling queue and might involve multiple "
            + "scheduling attempts.",
        ["attempts"],
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.01, 2, 20) }
    );

    public static readonly Histogram PodSchedulingAttempts = Metrics.CreateHistogram(
        "scheduler_pod_scheduling_attempts",
        "Number of attempts to successfully schedule a pod.",
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(1, 2, 5) }
    );

    public static readonly Histogram ExtensionPointDuration = Metrics.CreateHistogram(
        "scheduler_framework_extension_point_duration_seconds",
        "Latency for running all plugins of a specific extension point.",
        ["extension_point", "status", "profile"],
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.0001, 2, 12) }
    );

    public static readonly Gauge PendingPods = Metrics.CreateGauge(
        "scheduler_pending_pods",
        "Number of pending pods, by the queue type. 'active' means number of pods in activeQ; 'backoff' means number of pods in "
            + "backoffQ; 'unschedulable' means number of pods in unschedulablePods that the scheduler attempted to schedule and "
            + "failed; 'gated' is the number of unschedulable pods that the scheduler never attempted to schedule because they are "
            + "gated.",
        "queue"
    );

    public static readonly Gauge CacheSize = Metrics.CreateGauge(
        "scheduler_cache_size",
        "Number of nodes, pods, and assumed (bound) pods in the scheduler cache.",
        "type"
    );

    public static readonly Counter PreemptionAttempts = Metrics.CreateCounter(
        "scheduler_preemption_attempts_total",
        "Total preemption attempts in the cluster till now"
    );

    public static readonly Histogram PreemptionVictims = Metrics.CreateHistogram(
        "scheduler_preemption_victims",
        "Number of selected preemption victims",
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(1, 2, 7) }
    );

    public static readonly Counter PreemptionExecutions = Metrics.CreateCounter(
        "scheduler_preemption_goroutines_execution_total",
        "Number of preemption goroutines executed.",
        "result"
    );

    public static readonly Histogram PreemptionDuration = Metrics.CreateHistogram(
        "scheduler_preemption_goroutines_duration_seconds",
        "Duration in seconds for running goroutines for the preemption.",
        ["result"],
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.01, 2, 20) }
    );

    public static readonly Gauge UnschedulablePods = Metrics.CreateGauge(
        "scheduler_unschedulable_pods",
        "The number of unschedulable pods broken down by plugin name. A pod will increment the gauge for all plugins that caused it to "
            + "not schedule and so this metric have meaning only when broken down by plugin.",
        "plugin",
        "profile"
    );

    public static readonly Counter ScheduledAfterFlush = Metrics.CreateCounter(
        "scheduler_pod_scheduled_after_flush_total",
        "Number of pods that were successfully scheduled after being flushed from unschedulablePods due to timeout. This metric helps "
            + "detect potential queueing hint misconfigurations or event handling issues."
    );

    private static readonly Counter IncomingPods = Metrics.CreateCounter(
        "scheduler_queue_incoming_pods_total",
        "Number of pods added to scheduling queues by event and queue type.",
        "queue",
        "event"
    );

    private static readonly Counter Evaluations = Metrics.CreateCounter(
        "scheduler_plugin_evaluation_total",
        "Number of attempts to schedule pods by each plugin and the extension point (available only in PreFilter, Filter, PreScore, and "
            + "Score).",
        "plugin",
        "extension_point",
        "profile"
    );

    public static void Incoming(string queue, string why) => IncomingPods.WithLabels(queue, why).Inc();

    public static void Evaluated(string plugin, string point, string profile, long times = 1) =>
        Evaluations.WithLabels(plugin, point, profile).Inc(times);

    /// <summary>The event as upstream's label names it.</summary>
    public static string LabelOf(ClusterEvents kinds) =>
        kinds switch
        {
            ClusterEvents.NodeAdded => "NodeAdd",
            ClusterEvents.NodeDeleted => "NodeDelete",
            ClusterEvents.NodeAllocatable => "NodeUpdateNodeAllocatable",
            ClusterEvents.NodeLabels => "NodeUpdateNodeLabel",
            ClusterEvents.NodeTaints => "NodeUpdateNodeTaint",
            ClusterEvents.NodeConditions => "NodeUpdateNodeCondition",
            ClusterEvents.AssignedPodAdded => "AssignedPodAdd",
            ClusterEvents.AssignedPodUpdated => "AssignedPodUpdate",
            ClusterEvents.AssignedPodDeleted => "AssignedPodDelete",
            ClusterEvents.PodUpdated => "UnscheduledPodUpdate",
            _ => (kinds & ClusterEvents.AnyNode) != 0 ? "NodeUpdate" : $"{kinds}",
        };
}
