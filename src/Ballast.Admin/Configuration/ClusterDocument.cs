using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Configuration;

/// <summary>A <see cref="ClusterConfiguration"/> in kubeadm's form: in a user's file, and in the ConfigMap <c>kubeadm-config</c>.</summary>
internal static partial class ClusterDocument
{
    public const string Kind = "ClusterConfiguration";

    private const string NoImages = "the control plane runs from this program and the machine's etcd, not from images";

    /// <summary>The components other than etcd, and their fields.</summary>
    public static IReadOnlyList<(string Component, string Field)> Sections { get; } =
    [("kube-apiserver", "apiServer"), ("kube-controller-manager", "controllerManager"), ("kube-scheduler", "scheduler")];

    /// <param name="document">What is wrong is reported to its file.</param>
    /// <param name="port">Of an endpoint that names none.</param>
    public static ClusterConfiguration Read(ConfigurationField document, int port = ClusterConfiguration.DefaultPort)
    {
        var networking = document["networking"];
        var local = document["etcd"]["local"];
        var defaults = new ClusterConfiguration();
        AcceptTheRest(document);
        return defaults.WithOwnSettings(document) with
        {
            ClusterName = document["clusterName"].Text() ?? defaults.ClusterName,
            KubernetesVersion = Version(document["kubernetesVersion"]),
            ControlPlaneEndpoint = document["controlPlaneEndpoint"].Parsed(text => ClusterConfiguration.WithPort(text, port)) ?? "",
            VirtualAddress = document["virtualAddress"].Parsed(text => ClusterConfiguration.ParseVirtualAddress(text)),
            Bgp = BgpSettings.Read(document[BgpSettings.Field]),
            LoadBalancerServices = LoadBalancerServices.Read(document[LoadBalancerServices.Field]),

            KeyAlgorithm = document["encryptionAlgorithm"].KeyAlgorithm() ?? defaults.KeyAlgorithm,
            DnsDomain = networking["dnsDomain"].Text() ?? defaults.DnsDomain,
            ServiceSubnet = networking["serviceSubnet"].Parsed(ClusterConfiguration.Ranges) ?? defaults.ServiceSubnet,
            PodSubnet = networking["podSubnet"].Parsed(ClusterConfiguration.Ranges) ?? defaults.PodSubnet,
            DnsDisabled = document["dns"]["disabled"].Flag() ?? false,
            Dns = DnsSettings.Read(document[DnsSettings.Field]),
            PodNetworkDisabled = document["podNetwork"]["disabled"].Flag() ?? false,
            ForwardRules = ForwardRules(document),
            WireGuard = Encryption(document["podNetwork"]["encryption"], document),
            ProxyDisabled = document["proxy"]["disabled"].Flag() ?? false,
            CertSans = document["apiServer"]["certSANs"].Texts(),
            ApiServerArguments = document["apiServer"]["extraArgs"].Arguments(),
            ControllerManagerArguments = document["controllerManager"]["extraArgs"].Arguments(),
            SchedulerArguments = document["scheduler"]["extraArgs"].Arguments(),
            EtcdArguments = local["extraArgs"].Arguments(),
            Volumes = [.. Sections.SelectMany(section => Volumes(section.Component, document[section.Field]["extraVolumes"]))],
            Variables =
            [
                .. Sections.SelectMany(section => Variables(section.Component, document[section.Field]["extraEnvs"])),
                .. Variables("etcd", local["extraEnvs"]),
            ],
            EtcdDataDir = DataDir(local["dataDir"]),
            EtcdServerSans = local["serverCertSANs"].Texts(),
            EtcdPeerSans = local["peerCertSANs"].Texts(),
            ExternalEtcd = ExternalEtcd.From(document["etcd"]),
        };
    }

    /// <summary>Leaves out what is not set, so that hosts of an older build can read a cluster that uses nothing new.</summary>
    public static string Write(ClusterConfiguration cluster)
    {
        var document = new JsonObject
        {
            ["apiVersion"] = KubeadmFile.Version,
            ["kind"] = Kind,
            ["certificatesDir"] = "/etc/kubernetes/pki",
            ["clusterName"] = cluster.ClusterName,
            ["controlPlaneEndpoint"] = cluster.ControlPlaneEndpoint,
            ["virtualAddress"] = cluster.VirtualAddress?.ToString(),
            [BgpSettings.Field] = cluster.Bgp?.ToJson(),
            [LoadBalancerServices.Field] = cluster.LoadBalancerServices?.ToJson(),

            ["encryptionAlgorithm"] = cluster.KeyAlgorithm.Name(),
            ["kubernetesVersion"] = cluster.KubernetesVersion?.GitVersion,
            ["networking"] = Map(
                ("dnsDomain", cluster.DnsDomain),
                ("podSubnet", cluster.PodSubnet),
                ("serviceSubnet", cluster.ServiceSubnet)
            ),
            [DnsSettings.Field] = Map([
                ("disabled", cluster.DnsDisabled ? true : null),
                .. cluster.Dns.ToJson().Select(field => (field.Key, field.Value?.DeepClone())),
            ]),
            ["podNetwork"] = Map(
                ("disabled", cluster.PodNetworkDisabled ? true : null),
                ("forwardRules", cluster.ForwardRules),
                ("encryption", cluster.PodEncryption)
            ),
            ["proxy"] = Disabled(cluster.ProxyDisabled),
            ["etcd"] = cluster.ExternalEtcd is { } etcd
                ? Map(
                    (
                        "external",
                        Map(
                            ("caFile", etcd.CaFile),
                            ("certFile", etcd.CertFile),
                            ("keyFile", etcd.KeyFile),
                            ("endpoints", List(etcd.Endpoints))
                        )
                    )
                )
                : Map(
                    (
                        "local",
                        Section(
                            cluster,
                            "etcd",
                            ("dataDir", cluster.EtcdDataDir),
                            ("serverCertSANs", List(cluster.EtcdServerSans)),
                            ("peerCertSANs", List(cluster.EtcdPeerSans))
                        )
                    )
                ),
        };
        foreach (var setting in KnownSettings.Own)
            document[setting.Name] = setting.ToJson(cluster);
        foreach (var (component, field) in Sections)
            document[field] = Section(cluster, component, ("certSANs", field == "apiServer" ? List(cluster.CertSans) : null));
        foreach (var unset in document.Where(field => field.Value is null).ToList())
            document.Remove(unset.Key);
        return YamlWriter.Write(document);
    }

    /// <summary>Reads a <c>kubernetesVersion</c>. Null if it names no minor version, or one that this build cannot be.</summary>
    public static KubernetesVersion? Version(ConfigurationField field)
    {
        if (field.Text() is not { } text)
            return null;
        var release = Release().Match(text);
        if (!release.Success)
            field.Refuse($"is \"{text}\", but should be a version like {KubernetesVersion.Latest.GitVersion}");
        if (release.Groups["minor"].Value is not { Length: > 0 } asked)
            return null;
        var version = KubernetesVersion.MinorOf(asked) is { } minor ? KubernetesVersion.Find(minor) : null;
        if (version is null)
            field.Warn($"has no effect: it is {text}, and this program is {KubernetesVersion.Choices}");
        return version;
    }

    /// <param name="document">The ClusterConfiguration, wherever the field is.</param>
    public static WireGuardStage? Encryption(ConfigurationField field, ConfigurationField document)
    {
        var choice = field.Choice("none", "wireguard");
        if (choice == "wireguard" && HasOtherNetwork(document))
            field.Refuse(ClusterConfiguration.WireGuardNeedsOwnNetwork);
        return choice switch
        {
            null => null,
            "none" => WireGuardStage.Off,
            _ => WireGuardStage.Require,
        };
    }

    private static bool HasOtherNetwork(ConfigurationField document) =>
        document["podNetwork"]["disabled"].Flag() == true || document["proxy"]["disabled"].Flag() == true;

    private static string? ForwardRules(ConfigurationField document)
    {
        var field = document["podNetwork"]["forwardRules"];
        var rules = field.OneOf("cluster", "all", "none");
        if (rules is not null && HasOtherNetwork(document))
            field.Warn("has no effect: only Ballast's own pod network adds rules to FORWARD");
        return rules;
    }

    /// <summary>The fields that allow no choice here.</summary>
    private static void AcceptTheRest(ConfigurationField document)
    {
        document["certificatesDir"]
            .Unsupported("certificates are kept in /etc/kubernetes/pki", "/etc/kubernetes/pki", "/etc/kubernetes/pki/");
        document["caCertificateValidityPeriod"].Unsupported("a CA is valid for 87600h", "87600h");
        document["certificateValidityPeriod"].Unsupported("a certificate is valid for 8760h", "8760h");
        document["featureGates"].Ignore("they switch parts of kubeadm; a component's gates go in its extraArgs");
        document["apiServer"]["timeoutForControlPlane"].IgnoreTimeout("4m");
        document["imageRepository"].Ignore(NoImages, "registry.k8s.io");
        foreach (var name in new[] { "imageRepository", "imageTag" })
        {
            document["dns"][name].Ignore("the nodes answer DNS queries, unless dns.coreDNS names a whole image");
            document["etcd"]["local"][name].Ignore(NoImages);
        }
    }

    private static IEnumerable<ExtraVolume> Volumes(string component, ConfigurationField list) =>
        list.Items()
            .Select(item => new ExtraVolume(
                component,
                item["name"].Required("audit"),
                item["hostPath"].AbsolutePath("/var/log/kubernetes"),
                item["mountPath"].AbsolutePath("/var/log/kubernetes"),
                item["readOnly"].Flag() ?? false,
                item["pathType"].OneOf("DirectoryOrCreate", "Directory", "FileOrCreate", "File", "Socket", "CharDevice", "BlockDevice")
            ));

    private static IEnumerable<ExtraVariable> Variables(string component, ConfigurationField list)
    {
        foreach (var item in list.Items())
        {
            item["valueFrom"].Unsupported("give a value");
            yield return new(component, item["name"].Required("HTTPS_PROXY"), item["value"].Text() ?? "");
        }
    }

    private static string DataDir(ConfigurationField field)
    {
        if (field.Text() is null || field.AbsolutePath("/data/etcd") is not ['/', ..] path || path.Any(char.IsControl))
            return ClusterConfiguration.DefaultEtcdDataDir;
        var folder = Path.GetFullPath(path).TrimEnd('/');
        if (folder.Length == 0)
            field.Refuse("must be a folder of etcd's own, like /data/etcd: reset empties it");
        return folder;
    }

    private static JsonObject? Section(ClusterConfiguration cluster, string component, params (string, JsonNode?)[] more)
    {
        var volumes = cluster
            .Volumes.Where(volume => volume.Component == component)
            .Select(v =>
                Map(
                    ("name", v.Name),
                    ("hostPath", v.HostPath),
                    ("mountPath", v.MountPath),
                    ("readOnly", v.ReadOnly),
                    ("pathType", v.PathType)
                )
            );
        return Map([
            ("extraArgs", List(cluster.ArgumentsOf(component).Select(flag => Map(("name", flag.Key), ("value", flag.Value))))),
            (
                "extraEnvs",
                List(cluster.Variables.Where(v => v.Component == component).Select(v => Map(("name", v.Name), ("value", v.Value))))
            ),
            ("extraVolumes", List(volumes)),
            .. more,
        ]);
    }

    private static JsonObject? Disabled(bool isDisabled) => isDisabled ? Map(("disabled", true)) : null;

    private static JsonObject? Map(params (string Name, JsonNode? Value)[] fields) =>
        new JsonObject(fields.Where(f => f.Value is not null).Select(f => KeyValuePair.Create(f.Name, f.Value))) is { Count: > 0 } map
            ? map
            : null;

    private static JsonArray? List(IEnumerable<string> items) => List(items.Select(item => (JsonNode?)item));

    private static JsonArray? List(IEnumerable<JsonNode?> items) => new JsonArray([.. items]) is { Count: > 0 } list ? list : null;

    [GeneratedRegex(@"^(?:(?:stable|latest)(?:-1|-(?<minor>1\.\d+))?|v?(?<minor>1\.\d+)(?:\..*)?)$")]
    private static partial Regex Release();
}
