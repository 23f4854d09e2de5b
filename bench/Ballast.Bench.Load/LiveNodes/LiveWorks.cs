using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>The rows of <c>--only live-nodes</c>. The goals for latency are upstream's SLOs.</summary>
internal static class LiveWorks
{
    private const string Case = "live-nodes";

    public static Work Join { get; } = Row("join", "all nodes have joined", "s");

    public static Work Heartbeat { get; } = Row("heartbeat", "a heartbeat, in all three API servers", "ms") with { GrowsBy = 1 };

    public static Work Cpu { get; } =
        Row("cpu", "API servers, controller managers and schedulers", "%") with
        {
            GoalRatio = 0.33,
            GrowsBy = 10,
        };

    public static Work Memory { get; } = Row("memory", "their resident sets", "MiB");

    public static Work LeaderMemory { get; } = Row("pss-leader", "their PSS on the host that leads", "MiB");

    public static Work StandbyMemory { get; } = Row("pss-standby", "their PSS on a host that stands by", "MiB");

    public static Slos<Work> Steady { get; } = Latencies("", "");

    public static Slos<Work> AfterDeath { get; } = Latencies("-death", ", after a control plane died");

    public static Work Back { get; } = Row("back", "all nodes are back after that death", "s");

    public static Work Balance { get; } = Row("balance", "connections are even after its return", "s", 300);

    public static Work Restart { get; } = Row("restart", "all nodes are back after all API servers were killed", "s", 30);

    public static Work Status { get; } = Row("status", "`ballast status`, while they come back", "s");

    public static IReadOnlyList<Work> All { get; } =
    [Join, Heartbeat, Cpu, Memory, LeaderMemory, StandbyMemory, .. Steady.All, .. AfterDeath.All, Back, Balance, Restart, Status];

    private static Slos<Work> Latencies(string key, string when) =>
        new(
            Row($"lease{key}", $"a Lease, p99{when}", "s", 1),
            Row($"create{key}", $"a pod's creation, p99{when}", "s", 1),
            Row($"start{key}", $"a pod's start, p99{when}", "s", 5)
        );

    private static Work Row(string key, string title, string unit, double? seconds = null) =>
        new($"{Case}-{key}", title, unit, new(), new() { Seconds = seconds }) { Case = Case };
}

/// <summary>One value for each of the three SLOs.</summary>
internal sealed record Slos<T>(T Lease, T PodCreation, T PodStart)
{
    public IReadOnlyList<T> All => [Lease, PodCreation, PodStart];
}
