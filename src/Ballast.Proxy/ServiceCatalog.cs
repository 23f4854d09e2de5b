using System.Net;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Proxy.Kernel;
using k8s.Models;

namespace Ballast.Proxy;

/// <summary>The cluster's Services and their endpoints as last seen, for both the rules and DNS.</summary>
internal sealed class ServiceCatalog
{
    private readonly IIndex<V1EndpointSlice> _byService;
    private readonly IIndex<V1EndpointSlice> _byNode;
    private readonly IIndex<V1Service> _byOrigin;

    public ServiceCatalog(SharedInformerFactory informers)
    {
        Services = informers.For<V1Service>();
        Slices = informers.For<V1EndpointSlice>();
        Ranges = informers.For<V1ServiceCIDR>();
        _byService = Slices.Store.AddIndex("service", slice => [ServiceOf(slice).ToString()]);
        _byNode = Slices.Store.AddIndex("node", slice => (slice.Endpoints ?? []).Select(e => e.NodeName).OfType<string>().Distinct());
        _byOrigin = Services.Store.AddIndex("origin", service => AssignedAddresses.OriginOf(service) is { } origin ? [origin] : []);
    }

    public Informer<V1Service> Services { get; }

    public Informer<V1EndpointSlice> Slices { get; }

    public Informer<V1ServiceCIDR> Ranges { get; }

    /// <summary>Where the API servers listen.</summary>
    public IEnumerable<int> ApiPorts =>
        _byService["default/kubernetes"].SelectMany(slice => slice.Ports ?? []).Select(port => Parsed.Port(port.Port)).OfType<int>();

    /// <summary>Where pods reach the API.</summary>
    public IPAddress? ApiAddress => Parsed.Address(Services.Store.Get("default", "kubernetes")?.Spec?.ClusterIP);

    public Task WaitForSyncAsync(CancellationToken cancel) =>
        Task.WhenAll(Services.WaitForSyncAsync(cancel), Slices.WaitForSyncAsync(cancel));

    /// <summary>Its slices of IP addresses, in a stable order.</summary>
    public IEnumerable<V1EndpointSlice> SlicesOf(V1Service service) =>
        _byService[ObjectKey.Of(service).ToString()].Where(s => s.AddressType != "FQDN").OrderBy(s => s.Name(), StringComparer.Ordinal);

    /// <summary>The Services whose load-balancer addresses are of this origin: see <see cref="AssignedAddresses.OriginOf"/>.</summary>
    public IReadOnlyList<V1Service> WithAddresses(string origin) => _byOrigin[origin];

    public static bool HasOtherProxy(V1Service service) => service.GetLabel("service.kubernetes.io/service-proxy-name") is not null;

    public bool HasEndpointsOn(string node) => _byNode.Count(node) > 0;

    public IEnumerable<IPAddress> ReadyAddressesOn(string node) =>
        _byNode[node]
            .SelectMany(slice => slice.Endpoints)
            .Where(endpoint => endpoint.NodeName == node && endpoint.Conditions?.Ready != false)
            .Select(AddressOf)
            .OfType<IPAddress>();

    public static ObjectKey ServiceOf(V1EndpointSlice slice) => new(slice.Namespace(), slice.GetLabel("kubernetes.io/service-name") ?? "");

    public static bool IsHeadless(V1EndpointSlice slice) => slice.GetLabel("service.kubernetes.io/headless") is not null;

    /// <summary>None for a headless Service or an ExternalName.</summary>
    public static IEnumerable<IPAddress> ClusterIPsOf(V1Service service) =>
        service.Spec is { ClusterIP: "None" } or { Type: "ExternalName" }
            ? []
            : Parsed.Addresses(service.Spec.ClusterIPs ?? [service.Spec.ClusterIP]);

    /// <summary>The API gives a meaning only to the first address of an endpoint.</summary>
    public static IPAddress? AddressOf(V1Endpoint endpoint) => Parsed.Address(endpoint.Addresses?.FirstOrDefault());
}
