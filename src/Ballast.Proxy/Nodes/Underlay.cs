using System.Net;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Linux;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>The network between the nodes, as this node's interfaces and routing tables have it at one moment.</summary>
internal sealed class Underlay
{
    private readonly List<JsonNode> _interfaces;
    private readonly List<Route> _routes;
    private readonly ILookup<IPAddress, JsonNode> _holders;

    private Underlay(List<JsonNode> interfaces, List<Route> routes)
    {
        _interfaces = interfaces;
        _routes = routes;
        _holders = interfaces
            .Where(link => !HasPrefix(link, TunnelLink.Prefix))
            .SelectMany(AddressesOf, (link, address) => (link, address))
            .ToLookup(held => held.address, held => held.link);
    }

    /// <exception cref="KernelException">The kernel could not be asked.</exception>
    public static async Task<Underlay> ReadAsync(NetworkTools tools, CancellationToken cancel)
    {
        var routes = new List<Route>();
        foreach (var family in IPFamily.Both)
        {
            var listed = await tools.ListAsync("ip", $"-{family.Version} route show table all type unicast", cancel);
            routes.AddRange(listed.Where(route => (string?)route["protocol"] != PodRoutes.Protocol).SelectMany(r => Route.Of(r, family)));
        }
        return new(await tools.ListAsync("ip", "-details address show", cancel), routes);
    }

    /// <summary>What <c>ip address</c> says of an interface; null if there is none.</summary>
    public JsonNode? Interface(string name) => _interfaces.Find(link => (string?)link["ifname"] == name);

    public JsonNode? InterfaceWithPrefix(string prefix) => _interfaces.Find(link => HasPrefix(link, prefix));

    /// <summary>The interface other than our tunnels that has this address; null if there is none.</summary>
    public JsonNode? HolderOf(IPAddress address) => _holders[address].FirstOrDefault();

    /// <summary>Where another program routes one of these ranges, or a part of one; null if none does.</summary>
    public string? DeviceOfRouteWithin(IEnumerable<IPNetwork> ranges) =>
        _routes
            .Find(route => ranges.Any(range => route.Range.PrefixLength >= range.PrefixLength && range.Contains(route.Range.BaseAddress)))
            ?.Device;

    public bool Reaches(IPAddress address) => _routes.Exists(route => route.Range.Contains(address));

    public bool HasRouteTo(IPNetwork range) => _routes.Exists(route => route.Range == range);

    /// <summary>Whether no router is in between. The kernel takes only such an address as a gateway.</summary>
    public bool IsOnLink(IPAddress address) => _routes.Exists(route => !route.HasGateway && route.Range.Contains(address));

    /// <summary>The largest packet that leaves this node for that address in one piece.</summary>
    public int MtuTo(IPAddress address)
    {
        var best = _routes.Where(route => route.Range.Contains(address)).GroupBy(route => route.Range.PrefixLength).MaxBy(g => g.Key);
        return best?.SelectMany(route => new[] { route.Mtu, (int?)Interface(route.Device)?["mtu"] }).Min() ?? NodeMtu.Ethernet;
    }

    public static IEnumerable<IPAddress> AddressesOf(JsonNode? link) =>
        Parsed.Addresses(link?["addr_info"]?.AsArray().Select(address => (string?)address?["local"])).Where(a => !a.IsIPv6LinkLocal);

    private static bool HasPrefix(JsonNode link, string prefix) =>
        ((string?)link["ifname"])?.StartsWith(prefix, StringComparison.Ordinal) == true;

    private sealed record Route(IPNetwork Range, string Device, bool HasGateway, int? Mtu)
    {
        /// <summary>One for each next hop.</summary>
        public static IEnumerable<Route> Of(JsonNode route, IPFamily family) =>
            from range in Parsed.Networks([Cidr((string?)route["dst"] ?? "", family)])
            from hop in route["nexthops"]?.AsArray().OfType<JsonNode>() ?? [route]
            select new Route(
                range,
                (string?)hop["dev"] ?? "",
                // With net.ipv4.nexthop_compat_mode off, only the number of a next hop is listed.
                (hop["gateway"] ?? hop["via"])
                    is not null
                    || hop["dev"] is null,
                route["metrics"]?.AsArray().Min(metrics => (int?)metrics?["mtu"])
            );

        private static string Cidr(string destination, IPFamily family) =>
            destination == "default" ? (family == IPFamily.V4 ? "0.0.0.0/0" : "::/0")
            : destination.Contains('/') ? destination
            : $"{destination}/{family.Bits}";
    }
}
