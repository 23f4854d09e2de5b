using System.Net;
using Ballast.Client;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.LoadBalancers;

/// <summary>Without a pool, all Services share the nodes' own addresses, so each port can go to only one of them.</summary>
/// <param name="services">All.</param>
/// <param name="nodes">All.</param>
/// <param name="apiPorts">Those that the API servers listen on.</param>
/// <param name="nodesWithEndpoints">The nodes that have a ready endpoint of a Service.</param>
/// <param name="nodesWithHostPort">The nodes where a pod has a port, given as <see cref="PortName"/>.</param>
internal sealed class NodeSource(
    IReadOnlyList<V1Service> services,
    IReadOnlyList<V1Node> nodes,
    IEnumerable<int> apiPorts,
    Func<V1Service, IEnumerable<string>> nodesWithEndpoints,
    Func<string, IEnumerable<string>> nodesWithHostPort
) : IAddressSource
{
    /// <summary>Enough for any client, and it keeps the status small in a large cluster.</summary>
    private const int MostNodes = 32;

    private const string Advice = $"choose another port, or set {LoadBalancerServices.Field}.pool";

    /// <summary>Refused even where nothing listens now: a restart of sshd or of a component must not lose its port to a Service.</summary>
    private static readonly string[] NodesOwn =
    [
        .. new[] { 22, 2379, 2380, 2381, 6443, 6444, 8404, 10053, 10249, 10250, 10256, 10257, 10259, 10261 }.Select(p =>
            PortName(p, "TCP")
        ),
        .. new[] { 68, 546, 4789, 10053, WireGuardApi.Port }.Select(port => PortName(port, "UDP")),
    ];

    private readonly HashSet<string> _reserved = [.. NodesOwn, .. apiPorts.Select(port => PortName(port, "TCP"))];
    private readonly Dictionary<string, V1Service> _owners = NodePorts(services);

    public string Origin => AssignedAddresses.OfNodes;

    public static string PortName(int? port, string? protocol) => $"{port}/{protocol ?? "TCP"}";

    public Assignment Assign(V1Service service)
    {
        var ports = (service.Spec.Ports ?? []).Select(port => PortName(port.Port, port.Protocol)).ToList();
        var request = new AddressRequest(service);
        var requested = request.Addresses;
        if ((request.Fault ?? Conflict(service, ports)) is { } obstacle)
            return new([], obstacle);
        var offered = nodes.Where(node => requested.Count == 0 || Addresses.Of(node).Intersect(requested).Any()).ToList();
        if (offered.Count == 0 && requested.Count > 0)
            return new([], new("AddressUnavailable", $"{request.Source} {requested[0]} is no node's address, and there is no pool"));
        var busy = ports.SelectMany(nodesWithHostPort).ToHashSet();
        if (offered.RemoveAll(node => busy.Contains(node.Name())) > 0 && offered.Count == 0)
            return new([], new("PortInUse", $"On every node, a pod has one of its ports as a hostPort: {Advice}"));
        if (AddressesOf(service, Best(service, offered)) is not [_, ..] addresses)
            return new([], new("NoNodes", "No node has an address of the Service's ipFamilies"));
        ports.ForEach(port => _owners[port] = service);
        return new(addresses);
    }

    private Obstacle? Conflict(V1Service service, List<string> ports) =>
        ports.Find(_reserved.Contains) is { } own ? new("PortInUse", $"The nodes need port {own} for themselves: {Advice}")
        : ports.Find(port => !ReferenceEquals(_owners.GetValueOrDefault(port, service), service)) is { } taken
            ? new("PortInUse", $"Another Service has port {taken} on the nodes' addresses: {Advice}")
        : null;

    /// <summary>
    /// Each wish counts only if some node fulfils it, so a Service keeps an address while its pods start or nodes are away.
    /// </summary>
    private List<V1Node> Best(V1Service service, List<V1Node> offered)
    {
        var serving = service.Spec.ExternalTrafficPolicy == "Local" ? nodesWithEndpoints(service).ToHashSet() : [];
        Predicate<V1Node>[] wishes =
        [
            node => node.IsReady || node.IsUnheard,
            node => serving.Contains(node.Name()),
            node => node.GetLabel(AssignedAddresses.ExcludeLabel) is null,
        ];
        return wishes.Aggregate(offered, (left, wish) => left.Exists(wish) ? left.FindAll(wish) : left);
    }

    private static List<IPAddress> AddressesOf(V1Service service, List<V1Node> chosen) =>
        [
            .. Addresses
                .FamiliesOf(service)
                .SelectMany(family =>
                    chosen
                        .OrderBy(node => node.Name(), StringComparer.Ordinal)
                        .SelectMany(Addresses.Of)
                        .Where(address => address.AddressFamily == family)
                        .Distinct()
                        .Take(MostNodes)
                ),
        ];

    private static Dictionary<string, V1Service> NodePorts(IReadOnlyList<V1Service> services)
    {
        var owners = new Dictionary<string, V1Service>();
        foreach (var service in services)
        {
            foreach (var port in (service.Spec.Ports ?? []).Where(port => port.NodePort > 0))
                owners.TryAdd(PortName(port.NodePort, port.Protocol), service);
            if (service.Spec.HealthCheckNodePort > 0)
                owners.TryAdd(PortName(service.Spec.HealthCheckNodePort, "TCP"), service);
        }
        return owners;
    }
}
