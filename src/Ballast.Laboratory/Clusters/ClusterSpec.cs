using System.Net;
using System.Text.Json.Serialization;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Laboratory.Network;
using Ballast.Laboratory.Rehearsals;

namespace Ballast.Laboratory.Clusters;

/// <summary>Where the etcd members live.</summary>
public enum Topology
{
    /// <summary>On the control planes.</summary>
    Stacked,

    /// <summary>On hosts of their own.</summary>
    External,
}

public enum HostRole
{
    LoadBalancer,
    Etcd,
    ControlPlane,
    Witness,
    Worker,
}

/// <summary>One host of a cluster on this machine.</summary>
/// <param name="Name"><c>control-plane-1</c>.</param>
/// <param name="Role">What it runs.</param>
/// <param name="Address">Its address in the cluster's network, or a loopback address.</param>
/// <param name="Zone"><c>zone-1</c>.</param>
public sealed record ClusterHost(string Name, HostRole Role, string Address, string Zone)
{
    [JsonIgnore]
    public IPAddress IPAddress => IPAddress.Parse(Address);

    [JsonIgnore]
    public bool IsNode => Role is HostRole.ControlPlane or HostRole.Worker;

    /// <summary>A load balancer has none.</summary>
    internal ClusterFileRole FileRole => Enum.Parse<ClusterFileRole>($"{Role}");

    /// <summary>The last number of its address.</summary>
    internal byte Number => IPAddress.GetAddressBytes()[^1];
}

/// <summary>A cluster on this machine, as <c>up</c> was asked to make it; kept in <c>cluster.json</c>.</summary>
public sealed record ClusterSpec
{
    public required string Name { get; init; }

    public required int ControlPlanes { get; init; }

    public required int Workers { get; init; }

    public required Topology Topology { get; init; }

    public required int Zones { get; init; }

    public required KeyAlgorithm KeyAlgorithm { get; init; }

    /// <summary>Whether Secrets are encrypted in etcd.</summary>
    public bool EncryptSecrets { get; init; }

    /// <summary>The third octet of all addresses: <see cref="Network"/>.<see cref="Subnet"/>.N.</summary>
    public required int Subnet { get; init; }

    /// <summary>The first two octets of all addresses; those of loopback if the hosts have no network.</summary>
    public string Network { get; init; } = HostRange.Loopback;

    /// <summary>Where the hosts reach this machine.</summary>
    internal string MachineAddress => $"{Network}.{Subnet}.254";

    /// <summary>The OpenTelemetry collector, <c>HOST:PORT</c>; null without tracing.</summary>
    public string? TracingEndpoint { get; init; }

    /// <summary>Whether each host is a network namespace.</summary>
    [JsonIgnore]
    public bool HasNetwork => Network != HostRange.Loopback;

    /// <summary>How the hosts are networked.</summary>
    [JsonIgnore]
    public HostNetworkKind NetworkKind => HasNetwork ? HostNetworkKind.Namespaces : HostNetworkKind.Loopback;

    /// <summary>What runs the nodes' ordinary pods.</summary>
    public PodRuntime Runtime { get; init; }

    [JsonIgnore]
    public bool RunsContainers => Runtime == PodRuntime.Containerd;

    /// <summary>The IPv4 range of Services; null for the default.</summary>
    public string? ServiceSubnet { get; init; }

    /// <summary>Whether nodes, pods and Services have IPv6 addresses too.</summary>
    public bool DualStack { get; init; }

    /// <summary>Whether each zone is a subnet, with a router between them.</summary>
    public bool HasRoutedZones { get; init; }

    /// <summary>That of the hosts' IPv4 addresses.</summary>
    internal int PrefixLength => HasRoutedZones ? RoutedZones.PrefixLength : 24;

    /// <summary>The subnets of all hosts.</summary>
    internal string IPv6Hosts => $"{IPv6Prefix}::/60";

    private string IPv6Services => $"{IPv6Prefix}:96::/112";

    private string OwnPodSubnet => InEachFamily(ClusterConfiguration.DefaultPodSubnet, $"{IPv6Prefix}:100::/56");

    /// <summary>Unique local addresses (RFC 4193), which never leave the cluster's switch.</summary>
    private string IPv6Prefix => $"fd62:6c73:{Subnet}";

    /// <summary>Null without <see cref="DualStack"/>.</summary>
    internal string? IPv6AddressOf(ClusterHost host) =>
        !DualStack ? null
        : HasRoutedZones && RoutedZones.BlockOf(host) is > 0 and var zone ? $"{IPv6Prefix}:{zone}::{host.Number}"
        : $"{IPv6Prefix}::{host.Number}";

    /// <summary>With containers, Services get a part of the default range, so that this machine can tell clusters apart.</summary>
    public ClusterSpec Running(PodRuntime runtime) =>
        this with
        {
            Runtime = runtime,
            ServiceSubnet = runtime == PodRuntime.Containerd ? $"10.{96 + (Subnet - SubnetClaims.First) % 16}.0.0/16" : null,
        };

    private string InEachFamily(string ipv4, string? ipv6) =>
        DualStack && !ipv4.Contains(',', StringComparison.Ordinal) ? $"{ipv4},{ipv6}" : ipv4;

    /// <summary>In the order they are started.</summary>
    public required IReadOnlyList<ClusterHost> Hosts { get; init; }

    /// <summary>Like <c>1.37</c>, as <c>up</c> or the last <c>upgrade</c> left it. The builds that did not write it were 1.36.</summary>
    public string KubernetesVersion { get; init; } = ComponentBase.KubernetesVersion.Unstated.ToString();

    /// <summary>Extra flags by component, as the last <c>upgrade</c> left them; null if there was none.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<KeyValuePair<string, string>>>? ExtraArguments { get; init; }

    /// <summary>Hosts that are being added and are not complete yet, by name; null for none.</summary>
    public IReadOnlyList<string>? Joining { get; init; }

    /// <summary>Hosts that have left the file, by name. Null if no file names the hosts, and they are counted.</summary>
    public IReadOnlyList<string>? Leaving { get; init; }

    /// <summary>Null if it has only what flags can say.</summary>
    public FileSettings? FromFile { get; init; }

    /// <summary>Whether it was made with no load balancers in front, so that the control planes hold the endpoint's address.</summary>
    public bool ControlPlanesHoldAddress { get; init; }

    /// <summary>Null if it can have only the endpoint that it was made with.</summary>
    public LabEndpoints? Endpoints { get; init; }

    /// <summary>
    /// A host's own configuration. Its pods get their addresses from a part of <see cref="ClusterConfiguration.DefaultPodSubnet"/> that
    /// stays fixed as other hosts are added or removed. A file's own range is divided by the controller manager.
    /// </summary>
    public HostConfiguration SettingsOf(ClusterHost host)
    {
        var named = FromFile?.Kubelets.GetValueOrDefault(host.Name) ?? new([], HasOwnTaints: false);
        List<KeyValuePair<string, string>> own = [];
        if (Configuration.PodSubnet == OwnPodSubnet)
            own.Add(new("pod-cidr", InEachFamily($"10.244.{host.Number}.0/24", $"{IPv6Prefix}:1{host.Number:x2}::/64")));
        if (host.Zone.Length > 0)
            own.Add(new("node-labels", $"{ClusterFileHost.ZoneLabel}={host.Zone}"));
        own.AddRange(RunsContainers ? ContainerArguments(host) : []);
        own.RemoveAll(flag => flag.Key != "node-labels" && named.Arguments.Any(other => other.Key == flag.Key));
        return new()
        {
            Runtime = host.IsNode ? Runtime : PodRuntime.Hollow,
            KubeletArguments = [.. own, .. named.Arguments],
            HasOwnTaints = named.HasOwnTaints,
        };
    }

    private KeyValuePair<string, string>[] ContainerArguments(ClusterHost host) =>
        [
            new("node-ip", InEachFamily(host.Address, IPv6AddressOf(host))),
            // A fork bomb would take down the machine, and all hosts with it.
            new("pod-max-pids", "4096"),
            new("image-pull-netns", new ClusterNetwork(this).MachineNamespace),
            // The disk is mostly full of other things, so the defaults' percentages would evict pods for nothing.
            new("eviction-hard", "memory.available<100Mi,nodefs.available<1Gi"),
        ];

    /// <summary>The hosts to remove: those that have left the file, or are numbered above the requested count.</summary>
    [JsonIgnore]
    public IEnumerable<ClusterHost> LeavingHosts =>
        Leaving is not null
            ? Hosts.Where(h => Leaving.Contains(h.Name)).Reverse()
            : ControlPlaneHosts.Skip(ControlPlanes).Concat(Hosts.Where(h => h.Role == HostRole.Worker).Skip(Workers)).Reverse();

    [JsonIgnore]
    public IEnumerable<ClusterHost> JoiningHosts => Hosts.Where(h => Joining?.Contains(h.Name) == true).Except(LeavingHosts);

    /// <summary>The spec without joining or leaving hosts.</summary>
    [JsonIgnore]
    public ClusterSpec Settled => this with { Hosts = [.. Hosts.Except(JoiningHosts).Except(LeavingHosts)] };

    [JsonIgnore]
    public IEnumerable<ClusterHost> ControlPlaneHosts => Hosts.Where(h => h.Role == HostRole.ControlPlane);

    /// <summary>The hosts with an etcd member.</summary>
    [JsonIgnore]
    public IEnumerable<ClusterHost> EtcdHosts =>
        Hosts.Where(h => h.Role is HostRole.Witness or HostRole.Etcd || (h.Role == HostRole.ControlPlane && Topology == Topology.Stacked));

    /// <summary>Where etcd is once the hosts have joined and left. <see cref="Topology"/> is where the API servers find it.</summary>
    internal Topology WantedTopology => Hosts.Except(LeavingHosts).Any(h => h.Role == HostRole.Etcd) ? Topology.External : Topology.Stacked;

    /// <summary>Whether hosts have yet to join or leave, or etcd to move.</summary>
    internal bool IsChanging => Settled.Hosts.Count != Hosts.Count || Topology != WantedTopology;

    /// <summary>The kind of load balancer in front of the API servers.</summary>
    public LoadBalancerKind LoadBalancer { get; init; }

    /// <summary>Where an external load balancer listens, <c>HOST:PORT</c>; null if it is one of the hosts.</summary>
    public string? ControlPlaneEndpoint { get; init; }

    /// <summary>The load balancers' hosts; none if it is external.</summary>
    [JsonIgnore]
    public IEnumerable<ClusterHost> Fronts => Hosts.Where(h => h.Role == HostRole.LoadBalancer);

    /// <summary>The first of them; null if it is external.</summary>
    [JsonIgnore]
    public ClusterHost? Front => Fronts.FirstOrDefault();

    /// <summary>The address that the load balancers share, with its prefix; null if there are fewer than two.</summary>
    [JsonIgnore]
    public string? VirtualAddress => HasNetwork && Front is not null ? $"{FrontAddress}/{PrefixLength}" : null;

    private string FrontAddress => $"{Network}.{Subnet}.1";

    /// <summary>Whether the hosts announce addresses to the router.</summary>
    internal bool HasBgp => HasRoutedZones && Described.Bgp is not null;

    /// <summary>For Services of type LoadBalancer. Routed zones share no link, so without BGP they get the nodes' addresses.</summary>
    private string[] Pool =>
        HasBgp ? PoolOf(8, 29)
        : HasNetwork && !HasRoutedZones ? PoolOf(210, 249)
        : [];

    private string[] PoolOf(int first, int last) =>
        InEachFamily($"{Network}.{Subnet}.{first}-{Network}.{Subnet}.{last}", $"{IPv6Prefix}::210-{IPv6Prefix}::237").Split(',');

    /// <summary>The endpoint that it was made with, unless that was announced by BGP.</summary>
    internal ApiEndpoint FirstEndpoint =>
        new(ControlPlaneEndpoint ?? $"{FrontAddress}:{ClusterConfiguration.DefaultPort}", ControlPlanesHoldAddress ? FrontAddress : null);

    /// <summary>The endpoint, and then those that are served too.</summary>
    internal IReadOnlyList<ApiEndpoint> ServedEndpoints => Endpoints?.Served ?? [FirstEndpoint];

    /// <summary>The one stable name of the API, as kubeconfigs carry it.</summary>
    [JsonIgnore]
    public string Endpoint => $"https://{ServedEndpoints[0].HostPort}";

    /// <summary>HOST:PORT of each API server.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> ApiServers => [.. ControlPlaneHosts.Select(h => $"{h.Address}:{ClusterConfiguration.DefaultPort}")];

    private ClusterConfiguration Described => FromFile?.Configuration ?? new();

    /// <summary>The configuration that individually joining hosts would get.</summary>
    [JsonIgnore]
    public ClusterConfiguration Configuration =>
        (ExtraArguments ?? new Dictionary<string, IReadOnlyList<KeyValuePair<string, string>>>()).Aggregate(
            Described.WithEndpoint(ServedEndpoints[0]) with
            {
                ClusterName = Name,
                KubernetesVersion = ClusterConfiguration.ParseVersion(KubernetesVersion),
                ServiceSubnet = InEachFamily(
                    Described.ServiceSubnet == ClusterConfiguration.DefaultServiceSubnet
                        ? ServiceSubnet ?? Described.ServiceSubnet
                        : Described.ServiceSubnet,
                    IPv6Services
                ),
                PodSubnet = InEachFamily(Described.PodSubnet, $"{IPv6Prefix}:100::/56"),
                AdditionalEndpoints = [.. ServedEndpoints.Skip(1)],
                Bgp = HasBgp ? LabRouter.StandingIn(Described.Bgp!, this) : null,
                LoadBalancerServices = Described.LoadBalancerServices is { Enabled: false }
                    ? new(Enabled: false, [])
                    : new(Enabled: true, [.. Pool.Select(range => AddressRange.Parse(range)!)]),
                CertSans = [.. Fronts.Select(f => f.Name).Union(Endpoints?.FormerFronts ?? []).Union(Described.CertSans)],
                KeyAlgorithm = KeyAlgorithm,
            },
            (configuration, further) => configuration.With(further.Key, further.Value)
        );

    [JsonIgnore]
    public IReadOnlyList<string> EtcdUrls => [.. EtcdHosts.Select(h => $"https://{h.Address}:2379")];

    /// <summary>Lays out the hosts: names, addresses and zones.</summary>
    /// <param name="options">The requested options.</param>
    /// <param name="subnet">The third octet of all addresses.</param>
    /// <param name="network">The first two octets.</param>
    public static ClusterSpec Create(ClusterOptions options, int subnet, string network = HostRange.Loopback)
    {
        var net = $"{network}.{subnet}";
        var etcd = options.Topology == Topology.External ? options.EtcdMembers : 0;
        return new()
        {
            Name = options.Name,
            KubernetesVersion = options.KubernetesVersion.ToString(),
            ControlPlanes = options.ControlPlanes,
            Workers = options.Workers,
            Topology = options.Topology,
            Zones = options.Zones,
            DualStack = options.DualStack,
            HasRoutedZones = options.RoutedZones,
            EncryptSecrets = options.EncryptSecrets,
            KeyAlgorithm = options.KeyAlgorithm,
            Subnet = subnet,
            Network = network,
            LoadBalancer = options.LoadBalancer,
            ControlPlaneEndpoint = options.ControlPlaneEndpoint,
            Hosts =
            [
                .. options.LoadBalancer == LoadBalancerKind.External ? Enumerable.Empty<ClusterHost>()
                : network == HostRange.Loopback ? [new("load-balancer", HostRole.LoadBalancer, $"{net}.1", "")]
                : Enumerable.Range(1, 2).Select(i => new ClusterHost($"load-balancer-{i}", HostRole.LoadBalancer, $"{net}.{1 + i}", "")),
                .. Enumerable.Range(0, etcd).Select(i => Host(HostRole.Etcd, i, net, options.Zones, options.RoutedZones)),
                .. Enumerable
                    .Range(0, options.ControlPlanes)
                    .Select(i => Host(HostRole.ControlPlane, i, net, options.Zones, options.RoutedZones)),
                .. Enumerable.Range(0, options.Workers).Select(i => Host(HostRole.Worker, i, net, options.Zones, options.RoutedZones)),
            ],
        };
    }

    /// <summary>The spec for new host counts: missing hosts are joining, surplus hosts are leaving.</summary>
    /// <exception cref="ClusterException">The zones' subnets have no room for them.</exception>
    public ClusterSpec Scaled(int controlPlanes, int workers)
    {
        if (Leaving is not null)
            return (controlPlanes, workers) == (ControlPlanes, Workers)
                ? this
                : throw new ClusterException($"the hosts of \"{Name}\" are named in a file: add or remove them there, and run up -f", 2);
        if (HasRoutedZones)
            RoutedZones.RequireRoom(Zones, workers);
        var missing = Missing(HostRole.ControlPlane, controlPlanes).Concat(Missing(HostRole.Worker, workers)).ToList();
        var joining = (Joining ?? []).Concat(missing.Select(h => h.Name)).ToList();
        return this with
        {
            ControlPlanes = controlPlanes,
            Workers = workers,
            Hosts = [.. Hosts, .. missing],
            Joining = joining.Count == 0 ? null : joining,
        };

        IEnumerable<ClusterHost> Missing(HostRole role, int wanted) =>
            Hosts.Count(h => h.Role == role) is var there && wanted > there
                ? Enumerable.Range(there, wanted - there).Select(i => Host(role, i, $"{Network}.{Subnet}", Zones, HasRoutedZones))
                : [];
    }

    /// <summary>The last numbers of the addresses that hosts of a role can have, on one subnet.</summary>
    internal static IEnumerable<int> NumbersOf(HostRole role) =>
        role switch
        {
            HostRole.ControlPlane => Enumerable.Range(11, 40),
            HostRole.Worker => Enumerable.Range(101, 100),
            _ => Enumerable.Range(51, 50),
        };

    /// <summary>The spec after the host has joined.</summary>
    public ClusterSpec Joined(ClusterHost host) =>
        this with
        {
            Joining = Joining?.Where(n => n != host.Name).ToList() is { Count: > 0 } left ? left : null,
        };

    /// <summary>The spec after the host has been removed.</summary>
    public ClusterSpec Without(ClusterHost host) => Joined(host) with { Hosts = [.. Hosts.Where(h => h.Name != host.Name)] };

    /// <param name="role">What it runs.</param>
    /// <param name="index">Counted from 0 among those of its role.</param>
    /// <param name="net">The first three octets of its address.</param>
    /// <param name="zones">The number of zones.</param>
    /// <param name="isRouted">Whether they are subnets.</param>
    private static ClusterHost Host(HostRole role, int index, string net, int zones, bool isRouted)
    {
        var name = role switch
        {
            HostRole.Etcd => "etcd",
            HostRole.ControlPlane => "control-plane",
            _ => "worker",
        };
        var number = isRouted ? RoutedZones.NumberOf(role, index, zones) : NumbersOf(role).First() + index;
        return new($"{name}-{index + 1}", role, $"{net}.{number}", $"zone-{index % zones + 1}");
    }
}
