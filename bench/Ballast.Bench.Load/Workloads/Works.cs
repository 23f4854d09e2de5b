namespace Ballast.Bench.Load.Workloads;

/// <summary>Figures of one piece of work; what does not apply to it is null.</summary>
internal sealed record Figures
{
    /// <summary>Server CPU time per operation, in milliseconds.</summary>
    public double? CpuMilliseconds { get; init; }

    public double? PerSecond { get; init; }

    /// <summary>Median latency.</summary>
    public double? P50Milliseconds { get; init; }

    public double? P99Milliseconds { get; init; }

    public double? Seconds { get; init; }

    public double? MebiBytes { get; init; }

    /// <summary>What explains the figures. Each key ends with its unit.</summary>
    public Dictionary<string, double?> Details { get; init; } = [];

    /// <summary>The figure that the goal is about, by its unit: CPU time spent, memory held, or time taken.</summary>
    public double? In(string unit) =>
        unit switch
        {
            "ms" => CpuMilliseconds,
            "MiB" => MebiBytes,
            "s" => Seconds,
            _ => throw new ArgumentOutOfRangeException(nameof(unit), unit, "no figure has this unit"),
        };
}

/// <summary>A workload, the reference implementation's result, and our target.</summary>
/// <param name="Key">For <c>--only</c>.</param>
/// <param name="Title">For people.</param>
/// <param name="Unit">Of the main figure.</param>
/// <param name="Reference">kube-apiserver 1.36.2 with one etcd 3.5 on a 2-core machine.</param>
/// <param name="Goal">Upper bounds.</param>
internal sealed record Work(string Key, string Title, string Unit, Figures Reference, Figures Goal)
{
    /// <summary>The most that ours may be of upstream's, when both are measured in one run. It then replaces <see cref="Goal"/>.</summary>
    public double? GoalRatio { get; init; }
}

/// <summary>The design's performance table.</summary>
internal static class Works
{
    public static Work Start { get; } = new("start", "start to /readyz", "s", new() { Seconds = 2.0 }, new() { Seconds = 1.0 });

    public static Work Create { get; } =
        new("create", "create", "ms", new() { CpuMilliseconds = 0.65, PerSecond = 1580 }, new() { CpuMilliseconds = 0.30 })
        {
            GoalRatio = 0.12,
        };

    public static Work Get { get; } =
        new("get", "get, consistent", "ms", new() { CpuMilliseconds = 0.29, PerSecond = 3100 }, new() { CpuMilliseconds = 0.10 })
        {
            GoalRatio = 0.10,
        };

    public static Work List { get; } =
        new("list", "list of 3,000", "ms", new() { CpuMilliseconds = 36, PerSecond = 26 }, new() { CpuMilliseconds = 4 })
        {
            GoalRatio = 0.10,
        };

    public static Work Patch { get; } =
        new("patch", "merge patch", "ms", new() { CpuMilliseconds = 0.88, PerSecond = 1400 }, new() { CpuMilliseconds = 0.35 })
        {
            GoalRatio = 0.12,
        };

    public static Work Apply { get; } =
        new("apply", "server-side apply", "ms", new() { CpuMilliseconds = 1.07, PerSecond = 1180 }, new() { CpuMilliseconds = 0.45 })
        {
            GoalRatio = 0.12,
        };

    public static Work Delete { get; } = Beside("delete", "delete", "ms", 0.12);

    public static Work Watch { get; } =
        new(
            "watch",
            "one watch event to one of 200 watchers",
            "ms",
            new()
            {
                CpuMilliseconds = 0.0175,
                PerSecond = 47_000,
                P99Milliseconds = 181,
            },
            new() { CpuMilliseconds = 0.005, P99Milliseconds = 40 }
        )
        {
            GoalRatio = 0.15,
        };

    public static Work Memory { get; } =
        new("memory", "memory after that load", "MiB", new() { MebiBytes = 407 }, new() { MebiBytes = 150 }) { GoalRatio = 0.30 };

    public static Work PodStatus { get; } = Beside("pod-status", "pod of 8 KB, protobuf: update of its status", "ms", 0.2);

    public static Work PodPatch { get; } = Beside("pod-patch", "pod of 8 KB, protobuf: a kubelet's patch of its status", "ms", 0.2);

    public static Work PodCreate { get; } = Beside("pod-create", "pod, protobuf: create", "ms", 0.2);

    public static Work CustomUpdate { get; } = Beside("custom-update", "custom resource with CEL rules: update", "ms", 0.2);

    public static Work CustomCreate { get; } = Beside("custom-create", "custom resource with CEL rules: create", "ms", 0.2);

    public static Work Deployment { get; } =
        new("deployment", "500 replicas on 100 nodes, all bound", "s", new() { Seconds = 24 }, new() { Seconds = 3 });

    public static Work Failover { get; } =
        new("failover", "scheduler killed until the next pod is bound", "s", new() { Seconds = 15.4 }, new() { Seconds = 3 });

    public static Work HostFailover { get; } =
        new("host-failover", "its host killed until the next pod is bound", "s", new() { Seconds = 15.4 }, new() { Seconds = 5 });

    public static Work Schedule { get; } = Scheduling("schedule", "10,000 pods on 5,000 nodes, all bound", 10_000, 270, 1000);

    public static Work ScheduleSpread { get; } = Scheduling("schedule-spread", "5,000 pods, spread over zones", 5000, 85, 170);

    public static Work ScheduleApart { get; } = Scheduling("schedule-apart", "2,000 pods, each on a host of its own", 2000, 60, 120);

    public static Work ScheduleVolumes { get; } = Scheduling("schedule-volumes", "5,000 pods, each with a volume", 5000, 48, 96);

    public static Work SchedulePreemption { get; } =
        Scheduling("schedule-preemption", "5,000 pods, beside five preemptions a second", 5000, 160, 320);

    public static Work SchedulePreemptors { get; } = new("schedule-preemptors", "1,000 pods that each preempt three", "s", new(), new());

    public static Work ScheduleOne { get; } = new("schedule-one", "one pod on 15,000 nodes", "s", new(), new() { Seconds = 0.005 });

    public static Work ScheduleMemory { get; } = new("schedule-memory", "a control plane with 150,000 pods", "MiB", new(), new());

    public static Work PodStart { get; } = Starting("pod-start", "one at a time");

    public static Work PodStart50 { get; } = Starting("pod-start-50", "50 at once");

    public static Work PodStart100 { get; } = Starting("pod-start-100", "100 at once");

    public static Work Up { get; } = new("up", "up of 3 control planes and 2 workers", "s", new(), new() { Seconds = 20 });

    /// <summary>Its reference and its goal come from the same run.</summary>
    public static Work TestCluster { get; } = new("test-cluster", "test cluster", "s", new(), new());

    /// <summary>No goal and no reference: to be seen, and compared with other days.</summary>
    public static Work MemoryOf(string component) => new($"memory-{component}", $"memory of {component}, each", "MiB", new(), new());

    /// <summary>In the order they are done.</summary>
    public static IReadOnlyList<Work> All { get; } =
    [
        Up,
        Start,
        Create,
        Get,
        List,
        Patch,
        Apply,
        Delete,
        Watch,
        Memory,
        PodStatus,
        PodPatch,
        CustomUpdate,
        PodCreate,
        CustomCreate,
        Deployment,
        Schedule,
        ScheduleSpread,
        ScheduleApart,
        ScheduleVolumes,
        SchedulePreemption,
        SchedulePreemptors,
        ScheduleOne,
        ScheduleMemory,
        Failover,
        HostFailover,
        PodStart,
        PodStart50,
        PodStart100,
        TestCluster,
    ];

    /// <summary>Has a reference only when upstream is measured in the same run.</summary>
    private static Work Beside(string key, string title, string unit, double? ratio) =>
        new(key, title, unit, new(), new()) { GoalRatio = ratio };

    /// <summary>The reference is upstream's SLO for the 99th percentile.</summary>
    private static Work Starting(string key, string how) =>
        new(key, $"pod created to Ready, p99, {how}", "s", new() { Seconds = 5 }, new());

    /// <summary>With 5,000 nodes. The reference is what upstream's scheduler_perf must reach.</summary>
    private static Work Scheduling(string key, string title, int pods, double threshold, double goal) =>
        new(key, title, "s", new() { Seconds = pods / threshold, PerSecond = threshold }, new() { Seconds = pods / goal });
}
