using System.Text.Json.Serialization;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>Where the etcd members live.</summary>
public enum Topology
{
    /// <summary>On the control planes.</summary>
    Stacked,

    /// <summary>On hosts of their own.</summary>
    External,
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

    /// <summary>With containers, Services get a part of the default range, so that this machine can tell clusters apart.</summary>
    public ClusterSpec Running(PodRuntime runtime) =>
        this with
        {
            Runtime = runtime,
            ServiceSubnet = runtime == PodRuntime.Containerd ? $"10.{96 + (Subnet - SubnetClaims.First) % 16}.0.0/16" : null,
        };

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

    /// <summary>The endpoint, and then those that are served too.</summary>
    internal IReadOnlyList<ApiEndpoint> ServedEndpoints => Endpoints?.Served ?? [this.FirstEndpoint];

    /// <summary>The one stable name of the API, as kubeconfigs carry it.</summary>
    [JsonIgnore]
    public string Endpoint => $"https://{ServedEndpoints[0].HostPort}";

    /// <summary>HOST:PORT of each API server.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> ApiServers => [.. ControlPlaneHosts.Select(h => $"{h.Address}:{ClusterConfiguration.DefaultPort}")];

    [JsonIgnore]
    public IReadOnlyList<string> EtcdUrls => [.. EtcdHosts.Select(h => $"https://{h.Address}:2379")];
}
