using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;

namespace Ballast.Kubelet.Configuration;

/// <summary>The kubelet's settings. Flags override the configuration file, which overrides upstream's defaults.</summary>
/// <param name="KubeconfigPath">Null if it runs without an API server.</param>
/// <param name="ManifestPath">The static pods' folder; null for none.</param>
/// <param name="ClientCAFile">Null if no client certificate is accepted.</param>
internal sealed record KubeletOptions(
    string NodeName,
    IPAddress NodeIP,
    string? KubeconfigPath,
    string RootFolder,
    string PodLogsFolder,
    string? ManifestPath,
    TimeSpan FileCheckFrequency,
    NodeOptions Node,
    IPAddress Address,
    int Port,
    string CertificateFile,
    string KeyFile,
    string? ClientCAFile,
    string RuntimeEndpoint,
    string StaticRuntimeEndpoint,
    IPNetwork? PodCidr
)
{
    public ResourceOptions Resources { get; init; } = new();

    public ContainerOptions Containers { get; init; } = new();

    public ServerOptions Server { get; init; } = new();

    /// <summary>The kubelet's own.</summary>
    public int OomScoreAdj { get; init; }

    /// <summary>The settings that were accepted, but have no effect: one sentence each, for the log.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The KubeletConfiguration that these options amount to.</summary>
    public Func<JsonObject> InEffect { get; init; } = () => [];

    /// <summary>Checks the pods of manifests.</summary>
    public StaticPods.PodValidator ValidatePod { get; init; } = _ => [];

    public Runtimes.ComponentKeeper? Keeper { get; init; }

    /// <summary>The cgroup that <c>kubepods</c> is made in.</summary>
    public string CgroupRoot { get; init; } = "/";

    /// <summary>The folder that has this node's <c>var/lib</c>.</summary>
    public string HostRoot { get; init; } = "/";

    /// <summary>The path of the network namespace in which images are pulled; null for the runtime's own.</summary>
    public string? ImagePullNetns { get; init; }

    /// <summary>A program that runs <c>mount</c> for <c>nfs</c> volumes; null to run that directly.</summary>
    public string? MounterPath { get; init; }

    public Pulls.PullOptions Pulls { get; init; } = new();

    /// <summary>False if pods must wait for a network plugin that somebody installs.</summary>
    public bool DefaultPodNetwork { get; init; } = true;

    /// <summary>What to get a client certificate with while there is no kubeconfig; null for nothing.</summary>
    public string? BootstrapKubeconfigPath { get; init; }

    public static TimeSpan DefaultSyncPatience => TimeSpan.FromSeconds(30);

    /// <summary>How long a pod's sync may fail before the Node says so.</summary>
    public TimeSpan SyncPatience { get; init; } = DefaultSyncPatience;

    /// <summary>Kernel settings that differ from upstream's are reported, and not changed.</summary>
    public bool ProtectKernelDefaults { get; init; }

    public bool GuardsLocalnet { get; init; } = true;

    /// <summary>Request a new client certificate before the current one expires.</summary>
    public bool RotateCertificates { get; init; }

    /// <summary>The DNS servers for pods. If empty, pods use the machine's.</summary>
    public IReadOnlyList<string> ClusterDns { get; init; } = [];

    /// <summary>The cluster's DNS domain.</summary>
    public string ClusterDomain { get; init; } = "";

    /// <summary>The address of the other IP family, on a dual-stack node.</summary>
    public IPAddress? SecondaryNodeIP { get; init; }

    /// <summary>The pod range of the other IP family, on a dual-stack node.</summary>
    public IPNetwork? SecondaryPodCidr { get; init; }

    /// <summary>The file that pods' DNS settings start from.</summary>
    public string ResolverFile { get; init; } = "/etc/resolv.conf";

    /// <summary>What <c>/logs</c> serves; null for nothing.</summary>
    public string? SystemLogsFolder { get; init; }

    /// <summary>Where each container has a link to its log; null for nowhere.</summary>
    public string? LogLinksFolder { get; init; }

    /// <summary>Whether cgroups are slices of systemd, if the runtime does not say. Null if it is not set.</summary>
    public bool? SystemdCgroups { get; init; }

    public IReadOnlyList<IPAddress> NodeIPs => SecondaryNodeIP is null ? [NodeIP] : [NodeIP, SecondaryNodeIP];
}

/// <summary>What the Node object is made with.</summary>
internal sealed record NodeOptions(
    bool Register,
    IReadOnlyList<V1Taint> Taints,
    IReadOnlyDictionary<string, string> Labels,
    IReadOnlyDictionary<string, string> Capacity,
    int MaxPods,
    TimeSpan StatusUpdateFrequency,
    TimeSpan StatusReportFrequency,
    TimeSpan LeaseDuration
)
{
    /// <summary>How many images its status lists; negative for all.</summary>
    public int MaxImages { get; init; } = 50;

    /// <summary>What the cloud calls this machine; null for nothing.</summary>
    public string? ProviderID { get; init; }

    /// <summary>A cloud controller manager initializes the Node, and owns its addresses.</summary>
    public bool HasExternalCloud { get; init; }

    /// <summary>The addresses are those of <c>--node-ip</c>, not detected ones.</summary>
    public bool IsIPGiven { get; init; }

    /// <summary>Set for a node without a machine, which has only the <see cref="Capacity"/> that it claims.</summary>
    public V1NodeSystemInfo? ClaimedInfo { get; init; }
}
