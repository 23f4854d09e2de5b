namespace Ballast.Bench.Micro.Scheduling;

/// <summary>A cluster and the pods to be placed there, after upstream's <c>scheduler_perf</c>.</summary>
/// <param name="Key">For the command line.</param>
/// <param name="Title">For people.</param>
/// <param name="Threshold">Upstream's own threshold, in pods per second.</param>
/// <param name="Pods">How many are measured.</param>
/// <param name="Spec">What their spec has beside their container, as JSON fields.</param>
internal sealed record SchedulingCase(string Key, string Title, int Threshold, int Pods, string Spec = "")
{
    /// <summary>Pods that have a node already.</summary>
    public int Placed { get; init; } = 1000;

    /// <summary>What those have; null for the same.</summary>
    public string? PlacedSpec { get; init; }

    /// <summary>Of all pods, as a quantity.</summary>
    public string Cpu { get; init; } = "100m";

    public int Priority { get; init; }

    private const string Green = """{"matchLabels":{"color":"green"}}""";

    public static IReadOnlyList<SchedulingCase> All { get; } =
    [
        new("basic", "plain pods", 270, 10_000),
        new(
            "spread",
            "topology spread over zones",
            85,
            5000,
            """
            ,"topologySpreadConstraints":[{"maxSkew":5,"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"DoNotSchedule","labelSelector":
            """
                + Green
                + "}]"
        ),
        new("affinity", "affinity within a zone", 35, 5000, Affinity("podAffinity", "topology.kubernetes.io/zone")),
        new("anti-affinity", "anti-affinity between hosts", 60, 2000, Affinity("podAntiAffinity", "kubernetes.io/hostname")),
        new(
            "preferred-affinity",
            "preferred affinity between hosts",
            90,
            5000,
            """
            ,"affinity":{"podAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":1,"podAffinityTerm":{"topologyKey":"kubernetes.io/hostname","labelSelector":
            """
                + Green
                + "}}]}}"
        ),
        new("preemption", "each pod preempts another", 120, 1000)
        {
            Placed = 20_000,
            Cpu = "1",
            Priority = 10,
        },
    ];

    private static string Affinity(string kind, string topologyKey) =>
        $$"""
            ,"affinity":{"{{kind}}":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"{{topologyKey}}","labelSelector":
            """
        + Green
        + "}]}}";
}
