using System.Net;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Configuration;

/// <summary>What a <see cref="ClusterFile"/> is read for. Each use is told of the settings that it cannot follow.</summary>
public enum ClusterFileUse
{
    /// <summary><c>apply</c>, and the commands that reach its hosts.</summary>
    Machines,

    /// <summary><c>up -f</c>.</summary>
    Laboratory,
}

/// <summary>
/// A whole cluster in one file: Ballast's own document, followed by kubeadm's for the rest. See docs/reference/cluster-file.md.
/// </summary>
public sealed record ClusterFile
{
    /// <summary>As the file gives it; null if it does not.</summary>
    public string? Name { get; init; }

    /// <summary>In the file's order. Empty only in a file for <c>up</c> that counts its hosts.</summary>
    public IReadOnlyList<ClusterFileHost> Hosts { get; init; } = [];

    /// <summary>What a host gets that has no settings of its own. It names no host.</summary>
    public SshSettings Ssh { get; init; } = new("");

    /// <summary>What all hosts share, from both kinds of document. With hosts of the role etcd, etcd is external.</summary>
    public ClusterConfiguration Cluster { get; init; } = new();

    /// <summary>Like <see cref="Cluster"/>, as hosts of the role etcd get it: with what the file says in <c>etcd.local</c>.</summary>
    public ClusterConfiguration ClusterOfEtcdHosts { get; init; } = new();

    /// <summary>The endpoint's address, if the control planes hold it themselves.</summary>
    public IPAddress? VirtualAddress { get; init; }

    public IReadOnlyList<BgpPassword> BgpPasswords { get; init; } = [];

    public LoadBalancerServiceSettings LoadBalancerServices { get; init; } = new();

    public IReadOnlyList<RegistrySettings> Registries { get; init; } = [];

    public BackupPlan Backups { get; init; } = new();

    /// <summary>Null unless the file names a receiver of alerts.</summary>
    public MonitoringSettings? Monitoring { get; init; }

    /// <summary>Files and folders, by their full paths.</summary>
    public IReadOnlyList<string> Manifests { get; init; } = [];

    /// <summary>In the order in which they are installed.</summary>
    public IReadOnlyList<ChartSettings> Charts { get; init; } = [];

    /// <summary>The archives that every node is to have, by their full paths.</summary>
    public IReadOnlyList<string> Images { get; init; } = [];

    /// <summary>What every node is to have of its distribution, beside what Ballast needs.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    public IReadOnlyList<ObjectCheck> HealthChecks { get; init; } = [];

    /// <summary>The SHA-256 of its documents, without comments and layout.</summary>
    public string Digest { get; init; } = "";

    /// <summary>Null unless it is enabled.</summary>
    public IngressSettings? Ingress { get; init; }

    /// <summary>Null if each node goes by its own interfaces.</summary>
    internal int? Mtu { get; init; }

    public bool EncryptSecrets { get; init; }

    public bool AllowEvenEtcd { get; init; }

    public LaboratorySettings Laboratory { get; init; } = new();

    /// <summary>The keys of Ballast's own document that have a value, and the kinds of the other documents.</summary>
    public IReadOnlySet<string> Given { get; init; } = new HashSet<string>();

    /// <summary>What has no effect in this use, or is likely a mistake. The caller shows them.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    internal HostDefaults ControlPlaneDefaults { get; init; } = new();

    internal HostDefaults OtherDefaults { get; init; } = new();

    /// <summary>Those of <c>init</c>.</summary>
    public IReadOnlyList<string> SkipPhases => ControlPlaneDefaults.SkipPhases;

    /// <summary>The <c>kubeletExtraArgs</c> of control planes, and those of other hosts.</summary>
    public IEnumerable<IReadOnlyList<KeyValuePair<string, string>>> KubeletArguments =>
        [ControlPlaneDefaults.Settings.KubeletArguments, OtherDefaults.Settings.KubeletArguments];

    public HostPatches? ControlPlanePatches => ControlPlaneDefaults.Settings.Patches;

    public IEnumerable<ClusterFileHost> ControlPlanes => Hosts.Where(host => host.Role == ClusterFileRole.ControlPlane);

    /// <summary>The hosts that have an etcd member.</summary>
    public IEnumerable<ClusterFileHost> EtcdMembers =>
        Hosts.Where(host =>
            host.Role is ClusterFileRole.Etcd or ClusterFileRole.Witness
            || (host.Role == ClusterFileRole.ControlPlane && Cluster.ExternalEtcd is null)
        );

    /// <param name="path">The file. Paths in it are relative to its folder.</param>
    /// <param name="use">What it is read for.</param>
    /// <param name="components">Checks the kubelet's and kube-proxy's documents; without it, that is left to the hosts.</param>
    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static ClusterFile Read(string path, ClusterFileUse use = ClusterFileUse.Machines, ComponentDocuments? components = null) =>
        Read(ConfigurationFile.Read(path), path.Length == 0 ? "/" : Path.GetDirectoryName(Path.GetFullPath(path)) ?? "/", use, components);

    /// <summary>What a file is written for: one without hosts can only be for <c>up</c>.</summary>
    public static ClusterFileUse UseOf(string path) =>
        ConfigurationFile.Read(path).Documents.Any(document => document["hosts"].IsSet)
            ? ClusterFileUse.Machines
            : ClusterFileUse.Laboratory;

    internal static ClusterFile Read(ConfigurationFile file, string folder, ClusterFileUse use, ComponentDocuments? components = null) =>
        new ClusterFileReader(file, folder, use, components ?? ComponentDocuments.Unchecked).Read();

    /// <summary>What kubeadm's documents and the host's own entry say of it, as <c>init</c> or <c>join</c> would read it.</summary>
    public HostConfiguration SettingsOf(ClusterFileHost host) => DefaultsOf(host).For(host);

    /// <summary>The host, with the taints of kubeadm's documents and the file's MTU if it has none of its own.</summary>
    public ClusterFileHost WithDefaults(ClusterFileHost host) =>
        host.IsNode ? host with { Taints = host.Taints ?? DefaultsOf(host).Taints, Labels = WithMtu(host.Labels) } : host;

    private IReadOnlyDictionary<string, string> WithMtu(IReadOnlyDictionary<string, string> labels) =>
        Mtu is null || labels.ContainsKey(NodeMtu.Label) ? labels : new Dictionary<string, string>(labels) { [NodeMtu.Label] = $"{Mtu}" };

    internal HostDefaults DefaultsOf(ClusterFileHost host) =>
        host.Role == ClusterFileRole.ControlPlane ? ControlPlaneDefaults : OtherDefaults;
}

/// <summary>Services of type LoadBalancer.</summary>
public sealed record LoadBalancerServiceSettings
{
    public bool Enabled { get; init; } = true;

    /// <summary>Addresses, ranges like <c>A-B</c> and CIDRs, as written; empty for the nodes' own addresses.</summary>
    public IReadOnlyList<string> Pool { get; init; } = [];
}

/// <summary>The keys that only <c>up</c> has, in its flags' words. Null where the file says nothing.</summary>
public sealed record LaboratorySettings
{
    public int? ControlPlanes { get; init; }

    public int? Workers { get; init; }

    public int? Zones { get; init; }

    public string? Topology { get; init; }

    public string? LoadBalancer { get; init; }

    public string? Network { get; init; }

    public string? Runtime { get; init; }

    public bool? RoutedZones { get; init; }

    public bool? DualStack { get; init; }

    public bool? Monitoring { get; init; }

    public bool? Tracing { get; init; }
}
