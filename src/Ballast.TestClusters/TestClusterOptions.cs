namespace Ballast.TestClusters;

/// <summary>What a <see cref="TestCluster"/> runs, and what is installed in it. The default is every controller and one node.</summary>
public sealed record TestClusterOptions
{
    /// <summary>The API server alone, as Go's envtest has it.</summary>
    public static TestClusterOptions ApiServerOnly { get; } =
        new()
        {
            Controllers = [],
            Scheduler = false,
            Nodes = 0,
        };

    /// <summary>
    /// YAML or JSON files, or folders of them, whose CustomResourceDefinitions are installed. Other objects in them are left out, and so
    /// are subfolders. A relative path is looked for in the current folder, then in the test assembly's and in each above it.
    /// </summary>
    public IReadOnlyList<string> CrdPaths { get; init; } = [];

    /// <summary>Like <see cref="CrdPaths"/>, for objects of every kind. See <see cref="TestCluster.ApplyAsync"/>.</summary>
    public IReadOnlyList<string> ManifestPaths { get; init; } = [];

    /// <summary>
    /// The controllers, as kube-controller-manager's <c>--controllers</c> names them: <c>["*", "-deployment"]</c>, or
    /// <c>["garbagecollector", "namespace"]</c>. An admission plugin that depends on a controller is left out with it.
    /// </summary>
    public IReadOnlyList<string> Controllers { get; init; } = ["*"];

    /// <summary>Whether the scheduler runs.</summary>
    public bool Scheduler { get; init; } = true;

    /// <summary>How many hollow nodes there are, up to 250. Their pods become Ready, but nothing runs in them.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>The version of Kubernetes that all components are: <c>1.36</c>. Null for the latest that the package has.</summary>
    public string? KubernetesVersion { get; init; }

    /// <summary>As the components' <c>--feature-gates</c>: <c>["HPAScaleToZero=true"]</c>.</summary>
    public IReadOnlyList<string> FeatureGates { get; init; } = [];

    /// <summary>Alpha and beta APIs to serve, as kube-apiserver's <c>--runtime-config</c>: <c>["api/all=true"]</c>.</summary>
    public IReadOnlyList<string> RuntimeConfig { get; init; } = [];

    /// <summary>An etcd program to start for this cluster, by its path or its name. Null for the store in memory.</summary>
    public string? EtcdPath { get; init; }

    /// <summary>The port of <see cref="TestCluster.Webhooks"/>; 0 for a free one.</summary>
    public int WebhookPort { get; init; }

    /// <summary>Gets the components' log, entry by entry: <c>output.WriteLine</c>. It is not called after the cluster's disposal.</summary>
    public Action<string>? Log { get; init; }

    /// <summary>As the components' <c>--v</c>: from 4 on, <see cref="Log"/> gets debug messages too.</summary>
    public int Verbosity { get; init; } = 2;

    /// <summary>The longest wait for the start, a restart, a node or a CustomResourceDefinition.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    internal ComponentBase.KubernetesVersion Version =>
        KubernetesVersion is null
            ? ComponentBase.KubernetesVersion.Latest
            : ComponentBase.Flags.EmulatedVersionFlag.Parse(KubernetesVersion)
                ?? throw new TestClusterException(
                    $"KubernetesVersion is \"{KubernetesVersion}\", and must be {ComponentBase.KubernetesVersion.Choices}"
                );

    internal void Validate()
    {
        _ = Version;
        if (Nodes is < 0 or > Hosting.HollowNodes.Max)
            throw new TestClusterException($"Nodes is {Nodes}, and must be from 0 to {Hosting.HollowNodes.Max}");
        if (WebhookPort is < 0 or > ushort.MaxValue)
            throw new TestClusterException($"WebhookPort is {WebhookPort}, and must be from 0 to {ushort.MaxValue}");
        if (Timeout <= TimeSpan.Zero || Timeout > TimeSpan.FromDays(24)) // HttpClient takes no more
            throw new TestClusterException($"Timeout is {Timeout}, and must be greater than zero and at most 24 days");
        if (FeatureGates.FirstOrDefault(gate => !gate.Contains('=', StringComparison.Ordinal)) is { } bare)
            throw new TestClusterException($"FeatureGates has \"{bare}\", which is not like NAME=true or NAME=false");
        if (Controllers.Count > 0 && Controllers.All(name => name.StartsWith('-')))
            throw new TestClusterException("Controllers only leaves some out, so none would run: put \"*\" first");
        if (EtcdPath is "")
            throw new TestClusterException("EtcdPath is empty: name a program, or use null for the store in memory");
    }
}
