using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Eviction;

namespace Ballast.Kubelet.Configuration;

/// <summary>Upstream's kubelet flags, and the fields of <c>--config</c>.</summary>
internal sealed class KubeletFlags(Settings settings)
{
    private const string Kind = "KubeletConfiguration";
    private const string Version = "kubelet.config.k8s.io/v1beta1";

    private readonly Flag<string> _config = settings.Flags.String("config", "", "A KubeletConfiguration file; flags override it.");
    private readonly Setting<string> _kubeconfig = settings.String(
        "kubeconfig",
        null,
        "",
        "How to reach the API server; without it the kubelet runs static pods only."
    );
    private readonly Setting<string> _bootstrapKubeconfig = settings.String(
        "bootstrap-kubeconfig",
        null,
        "",
        "Used to get a client certificate if --kubeconfig does not exist yet."
    );
    private readonly Setting<bool> _protectKernel = settings.Bool(
        "protect-kernel-defaults",
        "protectKernelDefaults",
        false,
        "Warn of kernel settings that differ from what the kubelet wants, instead of changing them."
    );
    private readonly Setting<bool> _guardsLocalnet = settings.Bool(
        "make-iptables-util-chains",
        "makeIPTablesUtilChains",
        true,
        "Keep an nftables rule that drops what pods and other hosts send to 127.0.0.0/8."
    );
    private readonly Setting<bool> _rotate = settings.Bool(
        "rotate-certificates",
        "rotateCertificates",
        false,
        "Request a new client certificate from the API server before the current one expires."
    );
    private readonly Setting<string> _hostname = settings.String("hostname-override", null, "", "The Node's name instead of the host's.");
    private readonly Setting<string> _nodeIP = settings.String(
        "node-ip",
        null,
        "",
        "The Node's address; for dual-stack, two with a comma between."
    );
    private readonly NodeFlags _node = new(settings);
    private readonly Setting<string> _root = settings.String(
        "root-dir",
        null,
        "/var/lib/kubelet",
        "Where the kubelet keeps its own files."
    );
    private readonly Setting<string> _hostRoot = settings.String(
        "host-root",
        null,
        "/",
        "For nodes that share a machine: volumes and CSI drivers that name /var/lib get var/lib in this folder."
    );
    private readonly Setting<string> _logs = settings.String(
        "log-dir",
        null,
        "/var/log",
        "Container logs are written to pods/ below this folder."
    );
    private readonly Setting<string> _podLogs = settings.String(null, "podLogsDir", "");
    private readonly Setting<bool> _systemLogs = settings.Bool(null, "enableSystemLogHandler", true);
    private readonly Setting<string> _manifests = settings.String(
        "pod-manifest-path",
        "staticPodPath",
        "",
        "The folder of static pods' manifests."
    );
    private readonly Setting<TimeSpan> _fileCheck = settings.Duration(
        "file-check-frequency",
        "fileCheckFrequency",
        TimeSpan.FromSeconds(20),
        "How often to reread the manifests if no change is detected."
    );
    private readonly Setting<bool> _defaultNetwork = settings.Bool(
        "default-pod-network",
        null,
        true,
        "Tell the runtime the node's pod range, from which it makes the default network. If false, the node waits for a CNI plugin."
    );
    private readonly Setting<string> _podCidr = settings.String(
        "pod-cidr",
        "podCIDR",
        "",
        "The range of this Node's pod addresses; two for dual-stack."
    );
    private readonly Setting<IReadOnlyList<string>> _clusterDns = settings.List(
        "cluster-dns",
        "clusterDNS",
        "The DNS servers of pods; without any, they use the machine's."
    );
    private readonly Setting<string> _clusterDomain = settings.String("cluster-domain", "clusterDomain", "", "The cluster's DNS domain.");
    private readonly Setting<string> _resolvers = settings.String(
        "resolv-conf",
        "resolvConf",
        "/etc/resolv.conf",
        "The file that pods' DNS settings start from; empty for none.",
        emptyIsUnset: false
    );
    private readonly Setting<string> _address = settings.String("address", "address", "0.0.0.0", "The address to listen on.");
    private readonly Setting<int> _port = settings.Int("port", "port", 10250, "The port of the kubelet's server.", zeroIsUnset: true);
    private readonly Setting<string> _certificate = settings.String(
        "tls-cert-file",
        "tlsCertFile",
        "",
        "The serving certificate; generated if none is given."
    );
    private readonly Setting<string> _key = settings.String(
        "tls-private-key-file",
        "tlsPrivateKeyFile",
        "",
        "The serving certificate's key."
    );
    private readonly Setting<string> _clientCA = settings.String(
        "client-ca-file",
        "authentication.x509.clientCAFile",
        "",
        "The CA to verify client certificates with."
    );
    private readonly ServerFlags _server = new(settings);
    private readonly Setting<string> _runtime = settings.String(
        "container-runtime-endpoint",
        "containerRuntimeEndpoint",
        "unix:///run/containerd/containerd.sock",
        "The pod runtime: a CRI socket, process:// or hollow://."
    );
    private readonly Setting<string> _staticRuntime = settings.String(
        "static-pod-runtime-endpoint",
        null,
        "",
        "The runtime for static pods, if different."
    );
    private readonly Setting<string> _imageService = settings.String(
        "image-service-endpoint",
        "imageServiceEndpoint",
        "",
        "Must be the pod runtime's socket."
    );
    private readonly Setting<string> _pullNetns = settings.String(
        "image-pull-netns",
        null,
        "",
        "The path of a network namespace to pull images in, for a containerd that has no route to registries."
    );
    private readonly Setting<string> _mounter = settings.String(
        "experimental-mounter-path",
        null,
        "",
        "A program that is given the mount command of an nfs volume to run, for a machine without mount.nfs."
    );
    private readonly Setting<string> _cgroupRoot = settings.String("cgroup-root", "cgroupRoot", "/", "The cgroup below which pods run.");
    private readonly Setting<string> _cgroupDriver = settings.String(
        "cgroup-driver",
        "cgroupDriver",
        "",
        "cgroupfs or systemd, for a runtime that does not say which it uses. The default is systemd where that runs."
    );
    private readonly Setting<int> _oomScore = settings.Int(
        "oom-score-adj",
        "oomScoreAdj",
        -999,
        "The kubelet's own oom_score_adj, from -1000 to 1000."
    );
    private readonly ResourceFlags _resources = new(settings);
    private readonly ContainerFlags _containers = new(settings);
    private readonly CpuFlags _cpus = new(settings);
    private readonly PullFlags _pulls = new(settings);

    public KubeletFlags(FlagSet flags)
        : this(new Settings(flags)) => UnusedSettings.Declare(Settings);

    private Settings Settings => settings;

    /// <exception cref="ComponentBase.Commands.UsageException">Names every setting that is invalid or unsupported.</exception>
    public KubeletOptions Read() => Read(_config.Value.Length > 0 ? ConfigurationFile.Read(_config.Value) : null);

    /// <inheritdoc cref="Read()"/>
    /// <param name="file">Null for none.</param>
    public KubeletOptions Read(ConfigurationFile? file)
    {
        var root = file?.Document(Kind, Version);
        file ??= ConfigurationFile.Parse("", "");
        file.AllowsRepeatedKeys = true;
        settings.Load(root ?? file.Absent());
        var options = Options();
        return options with { Warnings = settings.Check(file), InEffect = () => InEffect(options) };
    }

    /// <summary>Reports what is wrong with a document to its file.</summary>
    public void Check(ConfigurationField document)
    {
        settings.Load(document.OfKind(Kind, Version));
        _ = Options();
    }

    public static IPAddress Address(string text) =>
        IPAddress.TryParse(text, out var address) ? address : throw new FormatException($"\"{text}\" is not an IP address");

    /// <summary>Some settings are kept in the form of their flags, or depend on others.</summary>
    private JsonObject InEffect(KubeletOptions options)
    {
        var fields = settings.InEffect();
        (fields["kind"], fields["apiVersion"]) = (Kind, Version);
        fields["evictionHard"] = Thresholds(options.Resources.EvictionHard);
        fields["evictionSoft"] = Thresholds(options.Resources.EvictionSoft);
        fields["registerWithTaints"] = JsonCodec.Api.SerializeToNode(options.Node.Taints);
        fields["shutdownGracePeriodCriticalPods"] = GoDuration.Format(options.Resources.ShutdownGracePeriodCriticalPods);
        fields["shutdownGracePeriodByPodPriority"] = new JsonArray([
            .. options.Resources.ShutdownGracePeriodByPodPriority.Select(group => new JsonObject
            {
                ["priority"] = group.Priority,
                ["shutdownGracePeriodSeconds"] = (long)group.GracePeriod.TotalSeconds,
            }),
        ]);
        if (options.Resources.ShutdownGracePeriodByPodPriority is not [])
            (fields["shutdownGracePeriod"], fields["shutdownGracePeriodCriticalPods"]) = ("0s", "0s");
        fields["podLogsDir"] = options.PodLogsFolder;
        return fields;

        static JsonNode? Thresholds(IEnumerable<Threshold> all) =>
            JsonCodec.Default.SerializeToNode(all.DistinctBy(t => t.Signal).ToDictionary(t => t.Signal, t => t.Value));
    }

    private KubeletOptions Options()
    {
        var given = _nodeIP.Parse(NodeIPs) ?? [];
        var nodeIP =
            given.FirstOrDefault() is { } first && !IsUnspecified(first) ? first : OwnAddress(given.FirstOrDefault()?.AddressFamily);
        var podCidrs = _podCidr.Parse(text => text.Split(',', 2).Select(Network).ToList()) ?? [];
        _imageService.Demand(
            endpoint => endpoint == "" || endpoint == _runtime.Value,
            "is not supported: images come from the pod runtime"
        );
        var resources = _resources.Read();
        var logs = Folder(_logs);
        return new KubeletOptions(
            NodeName: (_hostname.Value.Length > 0 ? _hostname.Value : Dns.GetHostName()).Trim().ToLowerInvariant(),
            nodeIP,
            Kubeconfig(),
            Folder(_root),
            Path.GetFullPath(!_logs.IsSet && _podLogs.IsSet ? _podLogs.Value : Path.Combine(logs, "pods")),
            NullIfEmpty(_manifests.Value) is { } manifests ? Path.GetFullPath(manifests) : null,
            _fileCheck.OrDefault(period => period > TimeSpan.Zero, "is not positive"),
            _node.Read() with
            {
                IsIPGiven = given.Contains(nodeIP),
            },
            _address.Parse(Address)!,
            _port.Demand(port => port is >= 0 and <= ushort.MaxValue, "must be a port, up to 65535"),
            _certificate.Value,
            _key.Value,
            NullIfEmpty(_clientCA.Value),
            _runtime.Value,
            NullIfEmpty(_staticRuntime.Value) ?? _runtime.Value,
            podCidrs.FirstOrDefault()
        )
        {
            Resources = resources,
            Containers = _containers.Read() with
            {
                StaticCpus = _cpus.Read(_resources.ReservedCpus, resources.Reserved.GetValueOrDefault("cpu")),
            },
            Server = _server.Read(nodeIP),
            OomScoreAdj = _oomScore.Demand(score => score is >= -1000 and <= 1000, "must be from -1000 to 1000"),
            SecondaryPodCidr = podCidrs.ElementAtOrDefault(1),
            ResolverFile = _resolvers.Value,
            LogLinksFolder = Path.Combine(logs, "containers"),
            SystemLogsFolder = _systemLogs.Value ? logs : null,
            SystemdCgroups = _cgroupDriver.Parse(IsSystemd),
            CgroupRoot = Path.GetFullPath(_cgroupRoot.Value, "/"),
            HostRoot = Folder(_hostRoot),
            Pulls = _pulls.Read(),
            ImagePullNetns = NullIfEmpty(_pullNetns.Value),
            MounterPath = NullIfEmpty(_mounter.Value),
            DefaultPodNetwork = _defaultNetwork.Value,
            BootstrapKubeconfigPath = NullIfEmpty(_bootstrapKubeconfig.Value),
            ProtectKernelDefaults = _protectKernel.Value,
            GuardsLocalnet = _guardsLocalnet.Value,
            RotateCertificates = _rotate.Value,
            SecondaryNodeIP = given.ElementAtOrDefault(1),
            ClusterDns = _clusterDns.Value,
            ClusterDomain = _clusterDomain.Value,
        };
    }

    private string? Kubeconfig()
    {
        var needed = _bootstrapKubeconfig.Value.Length > 0 && !File.Exists(_kubeconfig.Value) ? _bootstrapKubeconfig : _kubeconfig;
        if (_kubeconfig.Value.Length > 0)
            needed.Demand(
                File.Exists,
                $"{needed.Value} does not exist" + (needed == _kubeconfig ? "" : $", nor does --kubeconfig={_kubeconfig.Value}")
            );
        return NullIfEmpty(_kubeconfig.Value);
    }

    private static string Folder(Setting<string> setting) =>
        Path.GetFullPath(setting.Demand(path => path.Length > 0, "must name a folder"), Environment.CurrentDirectory);

    private static bool? IsSystemd(string driver) =>
        driver switch
        {
            "" => null,
            "cgroupfs" => false,
            "systemd" => true,
            _ => throw new FormatException($"\"{driver}\" is neither cgroupfs nor systemd"),
        };

    private static List<IPAddress> NodeIPs(string text)
    {
        var given = text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Address).ToList();
        return given.DistinctBy(ip => ip.AddressFamily).Count() < given.Count || (given.Count > 1 && given.Exists(IsUnspecified))
            ? throw new FormatException($"{text} may have only one IPv4 and one IPv6 address")
            : given;
    }

    /// <summary>As <c>--node-ip</c>, it chooses only the family.</summary>
    private static bool IsUnspecified(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IPNetwork? Network(string text) =>
        text.Length == 0 ? null
        : IPNetwork.TryParse(text, out var network) ? network
        : throw new FormatException($"\"{text}\" is not a range like 10.244.1.0/24");

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    private static IPAddress OwnAddress(AddressFamily? family) =>
        (family is null ? DefaultAddress.Find() : DefaultAddress.Find(family)) ?? IPAddress.Loopback;
}
