using System.Net;
using System.Text.Json.Nodes;
using Ballast.Admin.Files;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Configuration;

/// <summary>Reads a <see cref="ClusterFile"/>, and joins its own keys with kubeadm's documents.</summary>
internal sealed class ClusterFileReader
{
    private readonly ConfigurationFile _file;
    private readonly string _folder;
    private readonly ClusterFileUse _use;
    private readonly ComponentDocuments _components;
    private readonly ConfigurationField _root;
    private readonly KubeadmFile _kubeadm;
    private readonly ConfigurationField _shared;
    private readonly List<BgpPassword> _bgpPasswords = [];

    public ClusterFileReader(ConfigurationFile file, string folder, ClusterFileUse use, ComponentDocuments components)
    {
        _file = file;
        _folder = folder;
        _use = use;
        _components = components;
        _root = file.Documents.FirstOrDefault(document => !IsKubeadms(document)) ?? file.Absent();
        _kubeadm = new(file, file.Documents.Where(document => document != _root));
        _shared = _kubeadm.Own(ClusterDocument.Kind);
    }

    public ClusterFile Read()
    {
        if (_file.Documents.Count == 0)
            _root.Mistyped("the file is empty: ballast config example prints one to start from");
        var init = _kubeadm.Own(nameof(InitConfiguration));
        var join = _kubeadm.Own(nameof(JoinConfiguration));
        var ofInit = HostDefaults.From(init, isInit: true, _folder);
        var ofJoin = HostDefaults.From(join, isInit: false, _folder);
        var read = new ClusterFile
        {
            Name = _root["name"].Parsed(ClusterName.Check),
            Ssh = SshSettings.From(_root["ssh"], new(""), _folder),
            ControlPlaneDefaults = init.IsSet ? ofInit : ofJoin,
            OtherDefaults = join.IsSet ? ofJoin : ofInit,
            VirtualAddress = _root["virtualAddress"].HostAddress(),
            LoadBalancerServices = new()
            {
                Enabled = _root["loadBalancerServices"]["enabled"].Flag() ?? true,
                Pool = _root["loadBalancerServices"]["pool"].Texts(),
            },
            Registries = [.. _root["registries"].Entries().Select(entry => RegistrySettings.From(entry.Key, entry.Value, _folder))],
            Backups = BackupPlan.From(_root["backups"], _folder),
            Manifests = Paths(_root["manifests"]),
            Charts = ChartSettings.From(_root["charts"], _folder),
            Images = Paths(_root["images"]),
            Packages = Packages(_root["packages"]),
            HealthChecks = [.. _root["healthChecks"].Items().Select(ObjectCheck.From)],
            Digest = FileChecks.HashOf(string.Join('\n', _file.Documents.Select(document => document.Value?.ToJsonString()))),
            Ingress = IngressSettings.From(_root["ingress"]),
            Mtu = _root["networks"]["mtu"].Between(NodeMtu.Least, NodeMtu.Most),
            EncryptSecrets = _root["encryptSecrets"].Flag() ?? false,
            AllowEvenEtcd = _root["allowEvenEtcd"].Flag() ?? false,
            Laboratory = Laboratory(),
            Monitoring = MonitoringSettings.From(_root["monitoring"], _folder, _use),
        };
        read = read with { Hosts = Hosts(read) };
        read = WithCluster(read, ofInit.Settings.BindPort ?? ofJoin.Settings.BindPort ?? ClusterConfiguration.DefaultPort);
        new ClusterFileChecks(_root, read, _use).Run();
        return read with { Given = Given(), Warnings = _kubeadm.Check(_use == ClusterFileUse.Machines ? "apply" : "up") };
    }

    private static bool IsKubeadms(ConfigurationField document) =>
        document.Value is JsonObject fields && (fields.ContainsKey("kind") || fields.ContainsKey("apiVersion"));

    /// <summary>Not by the fields' entries: that would make every key a known one.</summary>
    private HashSet<string> Given() =>
        [
            .. (_root.Value as JsonObject ?? []).Where(entry => entry.Value?.ToString() is { Length: > 0 }).Select(entry => entry.Key),
            .. _file.Documents.Where(IsKubeadms).Select(document => document["kind"].Text() ?? ""),
        ];

    /// <summary>To apt, a dash in front makes an option, and one at the end a removal.</summary>
    private static List<string> Packages(ConfigurationField list)
    {
        foreach (var item in list.Items())
            item.Check(name =>
                char.IsAsciiLetterOrDigit(name[0])
                && name[^1] != '-'
                && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '+' or '-')
                    ? []
                    : ["should be the name of one package, like open-iscsi"]
            );
        return [.. list.Texts().Distinct()];
    }

    private List<string> Paths(ConfigurationField list) =>
        [.. list.Items().Select(item => item.LocalPath(_folder)).OfType<string>().Distinct()];

    private List<ClusterFileHost> Hosts(ClusterFile read)
    {
        return [.. _root["hosts"].Items().Select(entry => ClusterFileHost.From(entry, read.Ssh, _folder)).Select(read.WithDefaults)];
    }

    private LaboratorySettings Laboratory() =>
        new()
        {
            ControlPlanes = _root["controlPlanes"].Between(1, 9),
            Workers = _root["workers"].Between(0, 100),
            Zones = _root["zones"].Between(1, 100),
            Topology = _root["topology"].Choice("stacked", "external"),
            LoadBalancer = _root["loadBalancer"].Choice("builtin", "haproxy", "external"),
            Network = _root["network"].Choice("namespaces", "loopback"),
            Runtime = _root["runtime"].Choice("hollow", "containerd"),
            RoutedZones = _root["routedZones"].Flag(),
            DualStack = _root["dualStack"].Flag(),
            Monitoring = _root["monitoring"].Value is JsonObject ? true : _root["monitoring"].Flag(),
            Tracing = _root["tracing"].Flag(),
        };

    private ClusterFile WithCluster(ClusterFile read, int port)
    {
        var cluster = ClusterDocument.Read(_shared, port);
        if (port != ClusterConfiguration.DefaultPort && cluster.ApiPort != ClusterConfiguration.DefaultPort && cluster.ApiPort != port)
            _shared["apiServer"]["extraArgs"].Refuse($"secure-port differs from localAPIEndpoint.bindPort, {port}: set only one");
        else if (port != ClusterConfiguration.DefaultPort)
            cluster = cluster.WithApiPort(port);
        var networks = _root["networks"];
        var networking = _shared["networking"];
        var places = new ClusterPlaces(
            Either(_root["controlPlaneEndpoint"], _shared["controlPlaneEndpoint"]),
            Either(networks["pods"], networking["podSubnet"]),
            Either(networks["services"], networking["serviceSubnet"]),
            Either(networks["dnsDomain"], networking["dnsDomain"]),
            _root[DnsSettings.Field]
        );
        if (cluster.Dns != DnsSettings.None)
            _shared[DnsSettings.Field].Refuse("all but disabled belongs in the first document of this file, beside hosts");
        _ = Either(networks["encryption"], _shared["podNetwork"]["encryption"]);
        var encryption = ClusterDocument.Encryption(networks["encryption"], _shared);
        var version = Either(_root["kubernetesVersion"], _shared["kubernetesVersion"]);
        cluster = cluster.WithOwnSettings(_root) with
        {
            KubernetesVersion = _shared["kubernetesVersion"].Text() is null ? ClusterDocument.Version(version) : cluster.KubernetesVersion,
            ClusterName = Either(_root["name"], _shared["clusterName"]).Text() ?? cluster.ClusterName,
            KeyAlgorithm = Either(_root["keyAlgorithm"], _shared["encryptionAlgorithm"]).KeyAlgorithm() ?? cluster.KeyAlgorithm,

            ControlPlaneEndpoint = Endpoint(read, places.Endpoint, cluster.ApiPort),
            PodSubnet = places.Pods.Parsed(ClusterConfiguration.Ranges) ?? cluster.PodSubnet,
            ServiceSubnet = places.Services.Parsed(ClusterConfiguration.Ranges) ?? cluster.ServiceSubnet,
            DnsDomain = places.DnsDomain.Text() ?? cluster.DnsDomain,
            Dns = DnsSettings.Read(places.Dns),
            WireGuard = cluster.WireGuard ?? encryption,
        };
        new ClusterChecks(_shared, cluster) { Places = places, RefusesOverlap = true }.Run();
        cluster = WithOwnKeys(cluster, read);
        return read with
        {
            ClusterOfEtcdHosts = cluster with
            {
                Dns = DnsSettings.None,
                ForwardRules = null,
                WireGuard = null,
                VirtualAddressGracePeriod = null,
                Bgp = null,
            },
            BgpPasswords = _bgpPasswords,
            Cluster = _components.AddTo(WithEtcdHosts(cluster, read.Hosts), _kubeadm),
        };
    }

    /// <summary>The place of a setting that both kinds of document have.</summary>
    private static ConfigurationField Either(ConfigurationField own, ConfigurationField kubeadms)
    {
        if (own.Text() is not null && kubeadms.Text() is not null)
            kubeadms.Refuse($"is also set as {own.Path}: remove one of the two");
        return own.Text() is null && kubeadms.IsSet ? kubeadms : own;
    }

    /// <summary>The settings that kubeadm lacks. Where the file says nothing, a cluster that exists keeps its own.</summary>
    private ClusterConfiguration WithOwnKeys(ClusterConfiguration cluster, ClusterFile read)
    {
        string[] own =
        [
            "virtualAddress",
            BgpSettings.Field,
            LoadBalancerServices.Field,
            .. KnownSettings.Own.Select(setting => setting.Name),
        ];
        foreach (var key in own.Where(key => _shared[key].IsSet))
            _shared[key].Refuse("belongs in the first document of this file, beside hosts");
        var services = read.LoadBalancerServices;
        return cluster with
        {
            VirtualAddress = read.VirtualAddress,
            Bgp = BgpSettings.Read(_root[BgpSettings.Field], BgpPasswordOnHosts),

            LoadBalancerServices = _root[LoadBalancerServices.Field].IsSet
                ? new(services.Enabled, [.. services.Pool.Select(AddressRange.Parse).OfType<AddressRange>()])
                : null,
        };
    }

    private string? BgpPasswordOnHosts(IPAddress peer, ConfigurationField field)
    {
        if (field.LocalPath(_folder) is not { } source)
            return null;
        var password = new BgpPassword(peer, source);
        if (_bgpPasswords.Find(other => other.Path == password.Path) is not { } earlier)
            _bgpPasswords.Add(password);
        else if (earlier != password)
            field.Refuse($"differs from that of {peer} in another zone: a router has one password here");
        return password.Path;
    }

    private string Endpoint(ClusterFile read, ConfigurationField named, int port)
    {
        if (named.Parsed(text => ClusterConfiguration.WithPort(text, port)) is { } endpoint)
        {
            if (
                read.VirtualAddress is not null
                && IPEndPoint.TryParse(endpoint, out var other)
                && !other.Address.Equals(read.VirtualAddress)
            )
                named.Refuse("cannot be combined with virtualAddress, unless it is a name for that address");
            return endpoint;
        }
        if ((read.VirtualAddress ?? (read.ControlPlanes.ToList() is [var only] ? only.Address : null)) is { } address)
            return new IPEndPoint(address, port).ToString();
        if (_use == ClusterFileUse.Machines && read.ControlPlanes.Any() && !named.IsSet && !_root["virtualAddress"].IsSet)
            _root["hosts"]
                .Refuse(
                    "several control planes need one endpoint: add virtualAddress, a free address in their subnet, "
                        + "or controlPlaneEndpoint, a name for all of them or your load balancer"
                );
        return "";
    }

    private ClusterConfiguration WithEtcdHosts(ClusterConfiguration cluster, IReadOnlyList<ClusterFileHost> hosts)
    {
        if (cluster.ExternalEtcd is not null && hosts.FirstOrDefault(host => !host.IsNode) is { } member)
            _shared["etcd"]["external"].Refuse($"cannot be combined with hosts of the role {member.RoleName}: remove one of the two");
        string[] urls =
        [
            .. hosts.Where(host => host.Role == ClusterFileRole.Etcd).Select(host => $"https://{host.Address.WithPort(2379)}"),
        ];
        return urls.Length == 0 ? cluster : cluster with { ExternalEtcd = ExternalEtcd.OfEtcdHosts(urls) };
    }
}
