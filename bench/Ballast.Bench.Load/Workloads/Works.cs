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

    public double? PercentOfCore { get; init; }

    /// <summary>Requests that failed.</summary>
    public double? Failed { get; init; }

    public double? LeadersLost { get; init; }

    /// <summary>What explains the figures. Each key ends with its unit.</summary>
    public Dictionary<string, double?> Details { get; init; } = [];

    /// <summary>The figure that the goal is about, by its unit: CPU time spent, memory held, time taken, or failures.</summary>
    public double? In(string unit) =>
        unit switch
        {
            "ms" => CpuMilliseconds,
            "MiB" => MebiBytes,
            "s" => Seconds,
            "%" => PercentOfCore,
            "a minute" => PerSecond * 60,
            "failed" => Failed,
            _ => throw new ArgumentOutOfRangeException(nameof(unit), unit, "no figure has this unit"),
        };
}

/// <summary>A workload, the reference implementation's result, and our target.</summary>
/// <param name="Key">For programs.</param>
/// <param name="Title">For people.</param>
/// <param name="Unit">Of the main figure.</param>
/// <param name="Reference">kube-apiserver 1.36.2 with one etcd 3.5 on a 2-core machine.</param>
/// <param name="Goal">Upper bounds.</param>
internal sealed record Work(string Key, string Title, string Unit, Figures Reference, Figures Goal)
{
    /// <summary>The most that ours may be of upstream's, when both are measured in one run. It then replaces <see cref="Goal"/>.</summary>
    public double? GoalRatio { get; init; }

    /// <summary>What selects it in <c>--only</c>. Works that are measured together share it.</summary>
    public string Case { get; init; } = Key;

    /// <summary>Its table on the page; null if it is in none.</summary>
    public string? Table { get; init; }

    /// <summary>At ten times the size, 10 if it is ten times the work, and 1 if it is the same. Null if it has no size.</summary>
    public int? GrowsBy { get; init; }
}

/// <summary>What is measured of something that is idle.</summary>
internal sealed record RestWorks(Work Cpu, Work Memory);

/// <summary>The design's performance table.</summary>
internal static class Works
{
    private const string ConfigMaps = "configmaps";
    private const string RealObjects = "objects";

    public static Work Start { get; } =
        new("start", "start to /readyz", "s", new() { Seconds = 2.0 }, new() { Seconds = 1.0 }) { Table = ConfigMaps };

    public static Work Create { get; } =
        new("create", "create", "ms", new() { CpuMilliseconds = 0.65, PerSecond = 1580 }, new() { CpuMilliseconds = 0.30 })
        {
            GoalRatio = 0.12,
            Table = ConfigMaps,
            GrowsBy = 1,
        };

    public static Work Get { get; } =
        new("get", "get, consistent", "ms", new() { CpuMilliseconds = 0.29, PerSecond = 3100 }, new() { CpuMilliseconds = 0.10 })
        {
            GoalRatio = 0.10,
            Table = ConfigMaps,
            GrowsBy = 1,
        };

    public static Work List { get; } =
        new("list", "list of 3,000", "ms", new() { CpuMilliseconds = 36, PerSecond = 26 }, new() { CpuMilliseconds = 4 })
        {
            GoalRatio = 0.10,
            Table = ConfigMaps,
            GrowsBy = 10,
        };

    public static Work Patch { get; } =
        new("patch", "merge patch", "ms", new() { CpuMilliseconds = 0.88, PerSecond = 1400 }, new() { CpuMilliseconds = 0.35 })
        {
            GoalRatio = 0.12,
            Table = ConfigMaps,
            GrowsBy = 1,
        };

    public static Work Apply { get; } =
        new("apply", "server-side apply", "ms", new() { CpuMilliseconds = 1.07, PerSecond = 1180 }, new() { CpuMilliseconds = 0.45 })
        {
            GoalRatio = 0.12,
            Table = ConfigMaps,
            GrowsBy = 1,
        };

    public static Work Delete { get; } = Beside(ConfigMaps, "delete", "delete", "ms", 0.12, growsBy: 1);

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
            Table = ConfigMaps,
            GrowsBy = 1,
        };

    public static Work Memory { get; } =
        new("memory", "memory after that load", "MiB", new() { MebiBytes = 407 }, new() { MebiBytes = 150 })
        {
            GoalRatio = 0.30,
            Table = ConfigMaps,
            GrowsBy = 10,
        };

    public static Work PodStatus { get; } =
        Beside(RealObjects, "pod-status", "pod of 8 KB, protobuf: update of its status", "ms", 0.2, growsBy: 1);

    public static Work PodPatch { get; } =
        Beside(RealObjects, "pod-patch", "pod of 8 KB, protobuf: a kubelet's patch of its status", "ms", 0.2, growsBy: 1);

    public static Work PodCreate { get; } = Beside(RealObjects, "pod-create", "pod, protobuf: create", "ms", 0.2, growsBy: 1);

    public static Work CustomUpdate { get; } =
        Beside(RealObjects, "custom-update", "custom resource with CEL rules: update", "ms", 0.2, growsBy: 1);

    public static Work CustomCreate { get; } =
        Beside(RealObjects, "custom-create", "custom resource with CEL rules: create", "ms", 0.2, growsBy: 1);

    public static Work Crds { get; } = OfCrds("crds", "500 large CRDs, until all are established", "s");

    public static Work CrdsOpenApi { get; } = OfCrds("crds-openapi", "their OpenAPI v3 and v2, for the first time", "ms");

    public static Work CrdsDiscovery { get; } = OfCrds("crds-discovery", "aggregated discovery with them", "ms");

    public static Work CrdsMemory { get; } = OfCrds("crds-memory", "memory with them, after that", "MiB");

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

    /// <summary>The parts of <see cref="ScheduleMemory"/>, by component.</summary>
    public static IReadOnlyDictionary<string, Work> LargeCluster { get; } =
        new Dictionary<string, Work>
        {
            ["kube-apiserver"] = Holding("kube-apiserver", null),
            ["kube-controller-manager"] = Holding("kube-controller-manager", 477),
            ["kube-scheduler"] = Holding("kube-scheduler", 402),
        };

    /// <summary>By component or kind of host.</summary>
    public static IReadOnlyDictionary<string, RestWorks> RestWhenNew { get; } =
        Resting("rest", "new", ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"]);

    public static IReadOnlyDictionary<string, RestWorks> RestAfterLoad { get; } =
        Resting("after", "after a load", ["kubelet", "kube-proxy"]);

    public static IReadOnlyList<Work> Rest { get; } =
    [.. RestWhenNew.Values.Concat(RestAfterLoad.Values).SelectMany(works => (Work[])[works.Cpu, works.Memory])];

    public static Work PodStart { get; } = Starting("pod-start", "one at a time");

    public static Work PodStart50 { get; } = Starting("pod-start-50", "50 at once");

    public static Work PodStart100 { get; } =
        Starting("pod-start-100", "100 at once") with
        {
            GoalRatio = 1,
            Table = "pod-start",
            GrowsBy = 10,
        };

    public static Work Up { get; } = new("up", "up of 3 control planes and 2 workers", "s", new(), new() { Seconds = 20 });

    public static Work ChangeLog { get; } = new("change-log", "a patch on 3 control planes, with the change log", "ms", new(), new());

    public static Work History { get; } = new("history", "one object's history in a million changes", "s", new(), new() { Seconds = 5 });

    /// <summary>Its reference and its goal come from the same run.</summary>
    public static Work TestCluster { get; } = new("test-cluster", "test cluster", "s", new(), new());

    /// <summary>No goal and no reference: to be seen, and compared with other days.</summary>
    public static Work MemoryOf(string component) => new($"memory-{component}", $"memory of {component}, each", "MiB", new(), new());

    /// <summary>In the order they are shown.</summary>
    public static IReadOnlyList<Work> All { get; } =
    [
        Up,
        ChangeLog,
        History,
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
        Crds,
        CrdsOpenApi,
        CrdsDiscovery,
        CrdsMemory,
        Deployment,
        Schedule,
        ScheduleSpread,
        ScheduleApart,
        ScheduleVolumes,
        SchedulePreemption,
        SchedulePreemptors,
        ScheduleOne,
        ScheduleMemory,
        .. LargeCluster.Values,
        Suites.NodeTrafficSuite.Requests,
        Suites.NodeTrafficSuite.Bytes,
        .. LiveNodes.LiveWorks.All,
        .. SlowEtcd.Slowness.Works,
        Failover,
        HostFailover,
        PodStart,
        PodStart50,
        PodStart100,
        .. Rest,
        TestCluster,
    ];

    /// <summary>What <c>--only</c> takes.</summary>
    public static IEnumerable<string> Cases => All.Select(w => w.Case).Distinct();

    public static string? CaseOf(string key) => All.FirstOrDefault(w => w.Key == key)?.Case;

    /// <summary>In <see cref="All"/>; after all of those if it is not among them.</summary>
    public static int PlaceOf(string key) => All.TakeWhile(w => w.Key != key).Count();

    /// <summary>Has a reference only when upstream is measured in the same run.</summary>
    private static Work Beside(string table, string key, string title, string unit, double? ratio, int? growsBy) =>
        new(key, title, unit, new(), new())
        {
            GoalRatio = ratio,
            Table = table,
            GrowsBy = growsBy,
        };

    private static Work OfCrds(string key, string title, string unit) =>
        Beside("crds", key, title, unit, 0.3, growsBy: 10) with
        {
            Case = "crds",
        };

    private static Work Holding(string component, double? most) =>
        Beside("large-cluster", $"schedule-memory-{component}", $"{component} with 150,000 pods", "MiB", null, growsBy: 10) with
        {
            Case = ScheduleMemory.Key,
            Goal = new() { MebiBytes = most },
        };

    /// <summary>Components should cost less than upstream's. Whole hosts have goals of their own.</summary>
    private static Dictionary<string, RestWorks> Resting(string key, string when, string[] components)
    {
        var works = components.ToDictionary(name => name, name => Of(name, name, 1, new()));
        works["control-plane"] = Of("control-plane", "a control plane of `up`", null, new() { PercentOfCore = 4.3, MebiBytes = 250 });
        works["worker"] = Of("worker", "a worker of `up`", null, new() { PercentOfCore = 1.2, MebiBytes = 100 });
        return works;

        RestWorks Of(string name, string title, double? ratio, Figures goal) =>
            new(
                Beside("rest-cpu", $"{key}-cpu-{name}", $"{title}, {when}", "%", ratio, null) with
                {
                    Case = "rest",
                    Goal = goal,
                },
                Beside("rest-memory", $"{key}-memory-{name}", $"{title}, {when}", "MiB", ratio, null) with
                {
                    Case = "rest",
                    Goal = goal,
                }
            );
    }

    /// <summary>The reference is upstream's SLO for the 99th percentile.</summary>
    private static Work Starting(string key, string how) =>
        new(key, $"pod created to Ready, p99, {how}", "s", new() { Seconds = 5 }, new());

    /// <summary>With 5,000 nodes. The reference is what upstream's scheduler_perf must reach.</summary>
    private static Work Scheduling(string key, string title, int pods, double threshold, double goal) =>
        new(key, title, "s", new() { Seconds = pods / threshold, PerSecond = threshold }, new() { Seconds = pods / goal });
}
