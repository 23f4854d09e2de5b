using System.Globalization;
using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Client.Fencing;
using Ballast.ComponentBase;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Configuration;

/// <summary>Cluster-wide settings: kubeadm's ClusterConfiguration, as far as it is supported.</summary>
public sealed record ClusterConfiguration
{
    public const int DefaultPort = ApiServerPort.Default;

    /// <summary>The range of cluster IPs.</summary>
    public const string DefaultServiceSubnet = "10.96.0.0/12";

    /// <summary>The range of pod IPs.</summary>
    public const string DefaultPodSubnet = "10.244.0.0/16";

    public const string DefaultEtcdDataDir = "/var/lib/etcd";

    public const string WireGuardNeedsOwnNetwork =
        "wireguard needs Ballast's own pod network and kube-proxy: with another network plugin, use that plugin's encryption";

    private const string PortFlag = "secure-port";

    public string ClusterName { get; init; } = "kubernetes";

    /// <summary>Null if a user's file names none: a new cluster then gets the latest, and an upgrade keeps the cluster's.</summary>
    public KubernetesVersion? KubernetesVersion { get; init; }

    /// <summary>The version that manifests are written for.</summary>
    public KubernetesVersion ServedVersion => KubernetesVersion ?? KubernetesVersion.Unstated;

    /// <summary>The one stable name of the API: <c>HOST:PORT</c>. Empty means the first control plane's own address.</summary>
    public string ControlPlaneEndpoint { get; init; } = "";

    /// <summary>An address that one control plane at a time holds; null for none. kubeadm has no such field.</summary>
    public IPAddress? VirtualAddress { get; init; }

    /// <summary>Null if addresses are announced only on the hosts' links. kubeadm has no such field.</summary>
    public BgpSettings? Bgp { get; init; }

    /// <summary>Those that are served too while the endpoint changes: first the new one, then the old. No file can name them.</summary>
    public IReadOnlyList<ApiEndpoint> AdditionalEndpoints { get; init; } = [];

    /// <summary>The <see cref="ServiceAccountIssuers"/> that have signed before, and stay trusted. No file can name them.</summary>
    public IReadOnlyList<string> FormerIssuers { get; init; } = [];

    /// <summary>Null if not said: a new cluster then has them on, and one that exists stays as it is. kubeadm has no such field.</summary>
    public LoadBalancerServices? LoadBalancerServices { get; init; }

    /// <summary>Null if not said: it is then on in a new cluster, and one that exists stays as it is. kubeadm has no such field.</summary>
    public bool? EvictDeadNodes { get; init; }

    /// <summary>Null if not said: a cluster that exists then keeps its own. kubeadm has no such field.</summary>
    public TimeSpan? VirtualAddressGracePeriod { get; init; }

    /// <summary>Null if not said: it is then off in a new cluster, and one that exists stays as it is. kubeadm has no such field.</summary>
    public FencingSettings? Fencing { get; init; }

    /// <summary>Null if not said: etcd's members then repair and defragment themselves. kubeadm has no such field.</summary>
    public bool? EtcdSelfRepair { get; init; }

    /// <summary>Like the flags of components, it is what the last file said. kubeadm has no such field.</summary>
    public bool HasCisProfile { get; init; }

    /// <summary>Whether the API servers verify kubelets' serving certificates.</summary>
    public bool VerifiesKubelets => KubeletAuthorityOn(new("/")) is not null;

    public string DnsDomain { get; init; } = "cluster.local";

    /// <summary>One range or, for dual-stack, two with a comma between them. So is <see cref="PodSubnet"/>.</summary>
    public string ServiceSubnet { get; init; } = DefaultServiceSubnet;

    public string PodSubnet { get; init; } = DefaultPodSubnet;

    /// <summary>Nodes have no pod network, and are not Ready, until a CNI plugin is installed. kubeadm has no such field.</summary>
    public bool PodNetworkDisabled { get; init; }

    /// <summary>kube-proxy's <c>--forward-rules</c>; null if not said. kubeadm has no such field.</summary>
    public string? ForwardRules { get; init; }

    /// <summary>Null if not said: a cluster that exists then stays as it is. A file names only the first or the last stage.</summary>
    public WireGuardStage? WireGuard { get; init; }

    /// <summary>The same, in a file's words.</summary>
    internal string? PodEncryption =>
        WireGuard switch
        {
            null => null,
            WireGuardStage.Off => "none",
            _ => "wireguard",
        };

    /// <summary>No host gets a kube-proxy.</summary>
    public bool ProxyDisabled { get; init; }

    /// <summary>kube-proxy does not answer DNS queries.</summary>
    public bool DnsDisabled { get; init; }

    /// <summary>Like the flags of components, they are what the last file said. kubeadm has no such fields.</summary>
    public DnsSettings Dns { get; init; } = DnsSettings.None;

    public KeyAlgorithm KeyAlgorithm { get; init; }

    /// <summary>Extra names and addresses in the API servers' certificates.</summary>
    public IReadOnlyList<string> CertSans { get; init; } = [];

    /// <summary>Flags of kube-apiserver; each wins over the one of the same name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ApiServerArguments { get; init; } = [];

    public IReadOnlyList<KeyValuePair<string, string>> ControllerManagerArguments { get; init; } = [];

    public IReadOnlyList<KeyValuePair<string, string>> SchedulerArguments { get; init; } = [];

    public IReadOnlyList<KeyValuePair<string, string>> EtcdArguments { get; init; } = [];

    public IReadOnlyList<ExtraVolume> Volumes { get; init; } = [];

    public IReadOnlyList<ExtraVariable> Variables { get; init; } = [];

    /// <summary>A path under the host's root folder.</summary>
    public string EtcdDataDir { get; init; } = DefaultEtcdDataDir;

    /// <summary>Extra names and addresses in the serving certificates of etcd's members.</summary>
    public IReadOnlyList<string> EtcdServerSans { get; init; } = [];

    public IReadOnlyList<string> EtcdPeerSans { get; init; } = [];

    /// <summary>The document that <c>init</c> was given, or null. Later hosts find it in the ConfigMap <c>kubelet-config</c>.</summary>
    public string? KubeletConfiguration { get; init; }

    /// <summary>The KubeProxyConfiguration of every host; null for none.</summary>
    public string? ProxyConfiguration { get; init; }

    /// <summary>Where every API server of the cluster listens. It is kept as their flag, which hosts of all builds follow.</summary>
    public int ApiPort =>
        int.TryParse(ApiServerArguments.LastOrDefault(flag => flag.Key == PortFlag).Value, CultureInfo.InvariantCulture, out var port)
            ? port
            : DefaultPort;

    /// <summary>Null if etcd is on the control planes.</summary>
    public ExternalEtcd? ExternalEtcd { get; init; }

    /// <summary>The components that can be given flags.</summary>
    public static IReadOnlyList<string> Components { get; } = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"];

    /// <summary>A component's extra flags.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ArgumentsOf(string component) =>
        component switch
        {
            "kube-apiserver" => ApiServerArguments,
            "kube-controller-manager" => ControllerManagerArguments,
            "kube-scheduler" => SchedulerArguments,
            "etcd" => EtcdArguments,
            _ => throw new ArgumentOutOfRangeException(nameof(component), component, "no component"),
        };

    /// <summary>The file that a host's API server verifies kubelets with; null if it does not.</summary>
    public string? KubeletAuthorityOn(HostPaths paths) =>
        CisProfile
            .FlagsOf("kube-apiserver", this, paths)
            .Concat(ApiServerArguments)
            .LastOrDefault(flag => flag.Key == CisProfile.KubeletAuthorityFlag)
            .Value
            is { Length: > 0 } file
            ? ExtraVolume.OnHost(file, Volumes.Where(volume => volume.Component == "kube-apiserver"))
            : null;

    /// <summary>Returns a copy with one component's flags replaced.</summary>
    public ClusterConfiguration With(string component, IReadOnlyList<KeyValuePair<string, string>> arguments) =>
        component switch
        {
            "kube-apiserver" => this with { ApiServerArguments = arguments },
            "kube-controller-manager" => this with { ControllerManagerArguments = arguments },
            "kube-scheduler" => this with { SchedulerArguments = arguments },
            "etcd" => this with { EtcdArguments = arguments },
            _ => throw new ArgumentOutOfRangeException(nameof(component), component, "no component"),
        };

    /// <summary><c>https://HOST:PORT</c>, as kubeconfigs carry it.</summary>
    public string Server => $"https://{ControlPlaneEndpoint}";

    public ApiEndpoint Endpoint => new(ControlPlaneEndpoint, VirtualAddress?.ToString());

    /// <summary>The part of the endpoint before its port.</summary>
    public string EndpointHost => Endpoint.Host;

    internal IEnumerable<ApiEndpoint> ServedEndpoints => AdditionalEndpoints.Prepend(Endpoint);

    /// <summary>The address of the Service <c>kubernetes</c>: the first of the range.</summary>
    public IPAddress FirstServiceAddress => ServiceAddress(1);

    /// <summary>The cluster DNS address: the tenth address of the range, as with kubeadm.</summary>
    public IPAddress DnsAddress => ServiceAddress(10);

    /// <summary>The endpoints' names and the extra SANs.</summary>
    public IEnumerable<string> NamesInCertificates => ServedEndpoints.SelectMany(endpoint => endpoint.Names).Distinct().Concat(CertSans);

    /// <summary>The names that it adds to a certificate.</summary>
    public IReadOnlyList<string> SansOf(string certificate) =>
        certificate switch
        {
            "apiserver" => CertSans,
            "etcd-server" => EtcdServerSans,
            "etcd-peer" => EtcdPeerSans,
            _ => [],
        };

    public ClusterConfiguration WithEndpoint(ApiEndpoint endpoint) =>
        this with
        {
            ControlPlaneEndpoint = endpoint.HostPort,
            VirtualAddress = endpoint.VirtualAddress is { } address ? IPAddress.Parse(address) : null,
        };

    /// <summary>For a flag, which overrides the file.</summary>
    /// <exception cref="ClusterException">It is no address, or does not fit the other settings.</exception>
    public ClusterConfiguration WithVirtualAddress(string flag, string text)
    {
        var changed = this with { VirtualAddress = ParseVirtualAddress(text, $"{flag} ") };
        return AddressChecks.ProblemOfVirtualAddress(changed) is { } problem
            ? throw new ClusterException($"{flag}: {problem}", 2)
            : changed;
    }

    internal static IPAddress ParseVirtualAddress(string text, string subject = "") =>
        AddressRange.Unicast(text)
        ?? throw new ClusterException(
            $"{subject}is \"{text}\", but should be a free IP address of the control planes' subnet, like 192.0.2.10",
            2
        );

    /// <summary>Services of type LoadBalancer are on in a new cluster, unless it has no kube-proxy, or has a cloud's.</summary>
    internal ClusterConfiguration WithDefaultsOfNew(HostConfiguration host) =>
        LoadBalancerServices is not null
        || ProxyDisabled
        || host.KubeletArguments.Concat(ControllerManagerArguments).Any(flag => flag is { Key: "cloud-provider", Value: "external" })
            ? this
            : this with
            {
                LoadBalancerServices = new(Enabled: true, []),
            };

    internal ClusterConfiguration WithApiPort(int port) =>
        port == ApiPort
            ? this
            : this with
            {
                ApiServerArguments = [.. ApiServerArguments.Where(flag => flag.Key != PortFlag), new(PortFlag, $"{port}")],
            };

    /// <summary>Checks <see cref="ServiceSubnet"/> or <see cref="PodSubnet"/>, and removes its spaces.</summary>
    /// <exception cref="ClusterException">It is not one range, or one of each family.</exception>
    internal static string Ranges(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries);
        if (!parts.All(part => IPNetwork.TryParse(part, out _) && ClusterChecks.Address(part.Split('/')[0]) is not null))
            throw new ClusterException($"is \"{text}\", but should be a range like 10.96.0.0/12", 2);
        if (parts.CountBy(part => IPNetwork.Parse(part).BaseAddress.AddressFamily).Any(family => family.Value > 1))
            throw new ClusterException($"is \"{text}\", but may have only one IPv4 and one IPv6 range", 2);
        return string.Join(',', parts);
    }

    /// <summary>The value of <c>--kubernetes-version</c>.</summary>
    /// <exception cref="ClusterException">This build cannot be that version.</exception>
    public static KubernetesVersion ParseVersion(string text) =>
        KubernetesVersion.MinorOf(text) is { } minor && KubernetesVersion.Find(minor) is { } version
            ? version
            : throw new ClusterException($"this program cannot be Kubernetes \"{text}\": choose {KubernetesVersion.Choices}", 2);

    /// <summary>Adds the default port if none was given.</summary>
    /// <exception cref="ClusterException">The port is invalid.</exception>
    public static string WithPort(string endpoint, int port = DefaultPort)
    {
        // .NET reads [fd00::1]:443 as an address, and drops the port.
        if (!endpoint.Contains("]:", StringComparison.Ordinal) && IPAddress.TryParse(endpoint, out var address))
            return new IPEndPoint(address, port).ToString();
        var colon = endpoint.LastIndexOf(':');
        if (colon < 0)
            return $"{endpoint}:{port}";
        return ushort.TryParse(endpoint[(colon + 1)..], out var given) && given > 0 && colon > 0
            ? endpoint
            : throw new ClusterException($"\"{endpoint}\" is not an endpoint: write NAME:6443 or ADDRESS:6443", 2);
    }

    /// <summary>Without the settings that are stored beside kubeadm's document.</summary>
    public ClusterConfiguration WithoutSeparateSettings() =>
        KnownSettings.Own.Aggregate(this, (cluster, setting) => setting.Take(cluster, new())) with
        {
            Bgp = null,
            LoadBalancerServices = null,
            ForwardRules = null,
            WireGuard = null,
            Dns = DnsSettings.None,
        };

    /// <summary>In kubeadm's form, for the ConfigMap <c>kubeadm-config</c>.</summary>
    public string Render() => ClusterDocument.Write(this);

    /// <summary>With the section <c>etcd</c> of another.</summary>
    public ClusterConfiguration WithEtcdOf(ClusterConfiguration other) =>
        this with
        {
            ExternalEtcd = other.ExternalEtcd,
            EtcdDataDir = other.EtcdDataDir,
            EtcdServerSans = other.EtcdServerSans,
            EtcdPeerSans = other.EtcdPeerSans,
            EtcdArguments = other.EtcdArguments,
            Variables = [.. Variables.Where(v => v.Component != "etcd"), .. other.Variables.Where(v => v.Component == "etcd")],
        };

    /// <summary>Parses the output of <see cref="Render"/>.</summary>
    /// <param name="text">The document.</param>
    /// <param name="source">Where it is from, for messages.</param>
    public static ClusterConfiguration Parse(string text, string source)
    {
        var file = new KubeadmFile(ConfigurationFile.Parse(text, source));
        var document = file.Own(ClusterDocument.Kind);
        var read = ClusterDocument.Read(document);
        _ = file.Check("a host");
        // kubeadm or a later build may have written a version that this one cannot be.
        return KubernetesVersion.MinorOf(document["kubernetesVersion"].Text()) is { } minor
            ? read with
            {
                KubernetesVersion = KubernetesVersion.Nearest(minor),
            }
            : read;
    }

    /// <summary>The ClusterConfiguration of a user's file, for an upgrade.</summary>
    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static (ClusterConfiguration Cluster, IReadOnlyList<string> Warnings) Read(string path)
    {
        var file = new KubeadmFile(ConfigurationFile.Read(path));
        var document = file.Own(ClusterDocument.Kind);
        var read = ClusterDocument.Read(document);
        new ClusterChecks(document, read).Run();
        AddressChecks.Run(document, read);
        return (read, file.Check("an upgrade"));
    }

    private IPAddress ServiceAddress(byte number)
    {
        var bytes = IPNetwork.Parse(ServiceSubnet.Split(',')[0]).BaseAddress.GetAddressBytes();
        bytes[^1] += number;
        return new IPAddress(bytes);
    }
}
