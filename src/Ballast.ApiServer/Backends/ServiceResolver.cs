using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Backends;

/// <summary>A port of a Service, as webhooks and APIServices name it.</summary>
internal sealed record ServiceReference(string Namespace, string Name, int Port)
{
    /// <summary>The name that its certificate must have.</summary>
    public string Host => $"{Name}.{Namespace}.svc";

    public static ServiceReference Read(JsonObject service) =>
        new(service.Text("namespace"), service.Text("name"), (int)(service.Long("port") ?? 443));
}

/// <summary>A Service has no usable endpoints.</summary>
/// <param name="reason">As in the <c>Available</c> condition of an APIService.</param>
/// <param name="message">Names the Service.</param>
internal sealed class NoEndpointsException(string reason, string message) : HttpRequestException(message)
{
    public string Reason => reason;
}

/// <summary>Finds the ready endpoints of a Service in the watch cache. It needs neither DNS nor a service proxy on this host.</summary>
internal sealed class ServiceResolver(IResourceCatalog catalog)
{
    /// <returns>At least one, in random order.</returns>
    /// <exception cref="NoEndpointsException">There is none.</exception>
    public async Task<DnsEndPoint[]> ResolveAsync(ServiceReference reference, CancellationToken cancel)
    {
        var service = await GetAsync("services", reference, cancel)
            ?? throw new NoEndpointsException("ServiceNotFound", $"service \"{reference.Name}\" not found");
        var found =
            service.Text("spec", "type") == "ExternalName"
                ? [(service.Text("spec", "externalName").TrimEnd('.'), reference.Port, null)]
                : await ReadyAsync(reference, PortName(service, reference), cancel);
        DnsEndPoint[] endpoints =
        [
            .. found
                .Where(e => FieldFormats.IsHost(e.Host) && e.Port is > 0 and <= IPEndPoint.MaxPort)
                .Select(e => new DnsEndPoint(e.Host, (int)e.Port))
                .Shuffle(),
        ];
        return endpoints.Length > 0
            ? endpoints
            : throw new NoEndpointsException("MissingEndpoints", $"no endpoints available for service \"{reference.Name}\"");
    }

    private static string PortName(JsonObject service, ServiceReference reference) =>
        service.Objects("spec", "ports").FirstOrDefault(p => p.Long("port") == reference.Port && p.Text("protocol") == "TCP")?.Text("name")
        ?? throw new NoEndpointsException("ServicePortError", $"no service port {reference.Port} found for service \"{reference.Name}\"");

    /// <summary>The ready endpoints of the port with that name.</summary>
    public async Task<IEnumerable<(string Host, long Port, JsonObject? Target)>> ReadyAsync(
        ServiceReference reference,
        string portName,
        CancellationToken cancel
    )
    {
        var query = new ListQuery(reference.Namespace + "/")
        {
            Consistency = ReadConsistency.Any,
            Predicate = slice => slice.Attributes.Labels.GetValueOrDefault("kubernetes.io/service-name") == reference.Name,
        };
        var slices = await catalog.Find(new GroupResource("discovery.k8s.io", "endpointslices"))!.Objects.ListAsync(query, cancel);
        if (slices.Objects.Count > 0)
            return from slice in slices.Objects.Select(s => s.ToDocument())
                from port in Port(slice)
                from endpoint in slice.Objects("endpoints")
                where endpoint.Bool("conditions", "ready") != false
                select (endpoint.Strings("addresses").FirstOrDefault(""), port, endpoint.Object("targetRef"));

        // Endpoints that were written by a user have no slice until a controller mirrors them.
        var endpoints = await GetAsync("endpoints", reference, cancel);
        return from subset in endpoints.Objects("subsets")
            from port in Port(subset)
            from address in subset.Objects("addresses")
            select (address.Text("ip"), port, address.Object("targetRef"));

        IEnumerable<long> Port(JsonObject set) =>
            set.Objects("ports").Where(p => p.Text("name") == portName).Take(1).Select(p => p.Long("port") ?? 0);
    }

    private async Task<JsonObject?> GetAsync(string resource, ServiceReference reference, CancellationToken cancel)
    {
        var objects = catalog.Find(new GroupResource("", resource))!.Objects;
        return (await objects.GetAsync($"{reference.Namespace}/{reference.Name}", ReadConsistency.Any, cancel))?.ToDocument();
    }
}
