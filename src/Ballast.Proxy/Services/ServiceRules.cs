using System.Net;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Services;

/// <summary>Services as nftables objects.</summary>
/// <remarks>
/// nft reads every chain before it changes one, so a chain for each Service makes every change slow. Here a Service is only map elements.
/// All Services with the same number of endpoints share one chain:
/// <code>
/// map services              10.96.0.7 . tcp . 80     : goto services-pick-2
/// chain services-pick-2     dnat to destination . (random mod 2) map @services-endpoints-2
/// map services-endpoints-2  10.96.0.7 . tcp . 80 . 0 : 10.244.1.5 . 8080
///                           10.96.0.7 . tcp . 80 . 1 : 10.244.2.9 . 8080
/// </code>
/// </remarks>
internal sealed class ServiceRules(ProxyOptions options)
{
    public const string Table = "kube-proxy";

    private const string Services = "services";

    /// <summary>Looked at first for clients outside the cluster. They keep their source address.</summary>
    private const string LocalServices = "local-services";

    private const string HasPorts = "meta l4proto { tcp, udp, sctp }";

    /// <summary>Pairs of client and destination that session affinity remembers for a namespace.</summary>
    private const int MostClients = 262_144;

    private readonly string _mark = $"0x{1u << options.MasqueradeBit:x}";

    /// <summary>The statement that has a packet masqueraded when it leaves.</summary>
    public string Masquerade => $"meta mark set meta mark | {_mark}";

    /// <summary>The objects that exist even without Services.</summary>
    public IEnumerable<NftObject> Base(IPFamily ip, IEnumerable<IPNetwork> serviceRanges, IEnumerable<IPNetwork> nodeRanges)
    {
        var destination = $"type {ip.AddressType} . inet_proto . inet_service";
        return
        [
            new NftSet(ip, Services, $"{destination} : verdict"),
            new NftSet(ip, LocalServices, $"{destination} : verdict"),
            new NftSet(ip, "source-ranges", $"{destination} : verdict"),
            new NftSet(ip, "masqueraded", destination),
            new NftSet(ip, "masqueraded-from-node", destination),
            new NftSet(ip, "no-endpoints", destination),
            new NftSet(ip, "has-endpoints", destination),
            new NftSet(ip, "cluster-ips", $"type {ip.AddressType}"),
            new NftSet(ip, "pool-ips", $"type {ip.AddressType}"),
            new NftSet(ip, "hairpins", $"type {ip.AddressType} . {ip.AddressType}"),
            .. options.DetectByNodeCidr ? NodePods(ip, nodeRanges) : [],
            .. Translation(ip),
            .. Filter(ip, serviceRanges.Where(ip.Has)),
        ];
    }

    /// <summary>Each object comes after those that it needs. The element that lets traffic in comes last.</summary>
    public IEnumerable<NftObject> Of(Frontend frontend)
    {
        var ip = frontend.Destination.Family;
        var key = frontend.Destination.ToString();
        foreach (var address in frontend.Hairpins)
            yield return new NftElement(ip, "hairpins", $"{address.InRule} . {address.InRule}");
        if (frontend.SourceRanges is { } ranges)
        {
            var name = NftObject.NameFor("sources", $"{frontend.Service}/{string.Join(',', ranges)}");
            yield return new NftChain(ip, name, [.. ranges.Where(ip.Has).Select(range => $"{ip} saddr {range.InRule} return"), "drop"]);
            yield return new NftElement(ip, "source-ranges", key, $"jump {name}");
        }
        if (!frontend.IsExternal)
            yield return new NftElement(ip, "cluster-ips", frontend.Destination.Address.InRule);
        if (frontend.IsOfPool)
            yield return new NftElement(ip, "pool-ips", frontend.Destination.Address.InRule);
        if (frontend.Serving.Count == 0)
        {
            yield return new NftElement(ip, "no-endpoints", key);
            yield break;
        }
        // Only for addresses that are nothing but a Service's. An external IP may be that of its own endpoint, on the host's network.
        if (!frontend.IsExternal || frontend.IsOfPool)
            yield return new NftElement(ip, "has-endpoints", key);
        if (frontend.ExternalEndpoints is null && (frontend.IsExternal || options.MasqueradeAll))
            yield return new NftElement(ip, "masqueraded", key);
        if (frontend.ExternalEndpoints is not null)
            yield return new NftElement(ip, "masqueraded-from-node", key);
        var external = frontend.ExternalEndpoints is { } local ? Dispatch(LocalServices, frontend, local) : [];
        foreach (var item in external.Concat(Dispatch(Services, frontend, frontend.Endpoints)))
            yield return item;
    }

    private static string Key(IPFamily ip) => $"{ip} daddr . meta l4proto . th dport";

    private static IEnumerable<NftObject> NodePods(IPFamily ip, IEnumerable<IPNetwork> ranges) =>
        [
            new NftSet(ip, "node-pods", $"type {ip.AddressType}; flags interval"),
            .. ranges.Where(ip.Has).Select(range => new NftElement(ip, "node-pods", range.InRule)),
        ];

    /// <summary>A match for clients that are not pods; null if the range of the pods is unknown.</summary>
    private string? NotFromPods(IPFamily ip) =>
        options.PodInterface is { } name ? $"iifname != \"{name}\""
        : options.DetectByNodeCidr ? $"{ip} saddr != @node-pods"
        : options.ClusterCidrs.Where(ip.Has).Select(pods => $"{ip} saddr != {pods}").FirstOrDefault();

    private IEnumerable<NftChain> Translation(IPFamily ip)
    {
        var sources = $"{Key(ip)} vmap @source-ranges";
        string[] services = [$"{Key(ip)} @masqueraded {Masquerade}", $"{Key(ip)} vmap @{Services}"];
        yield return new(ip, "nat-prerouting", [sources, $"{NotFromPods(ip)} {Key(ip)} vmap @{LocalServices}", .. services])
        {
            Hook = "nat hook prerouting priority -100",
        };
        // The node may connect from the Service's own address, to which no other node would answer.
        var fromNode = $"{Key(ip)} @masqueraded-from-node {Masquerade}";
        yield return new(ip, "nat-output", [sources, fromNode, .. services]) { Hook = "nat hook output priority -100" };

        var multicast = ip == IPFamily.V4 ? "224.0.0.0/3" : "ff00::/8";
        string[] masquerading =
        [
            $"meta mark & {_mark} != 0 meta mark set meta mark ^ {_mark} masquerade fully-random",
            // A pod would drop a packet that comes from its own address.
            $"ct status dnat {ip} saddr . {ip} daddr @hairpins masquerade fully-random",
            .. from pods in options.ClusterCidrs
            where options.PodRoutes && ip.Has(pods)
            select $"{ip} saddr {pods} {ip} daddr != {pods} {ip} daddr != {multicast} masquerade fully-random",
        ];
        yield return new(ip, "nat-postrouting", masquerading) { Hook = "nat hook postrouting priority 100" };
    }

    /// <summary>Runs after translation: a packet that still has the address of a Service has nowhere to go.</summary>
    /// <remarks>
    /// If that Service has endpoints, the packet was under way during a commit, and has missed the translation of both the old rules and
    /// the new. It is dropped, so that the client sends it again. A refusal would fail the connection.
    /// </remarks>
    private IEnumerable<NftChain> Filter(IPFamily ip, IEnumerable<IPNetwork> serviceRanges)
    {
        List<string> rules =
        [
            $"{Key(ip)} @no-endpoints goto refuse",
            $"{Key(ip)} @has-endpoints ct status & dnat == 0 drop",
            $"{ip} daddr @cluster-ips goto refuse",
            $"{ip} daddr @pool-ips {HasPorts} goto refuse",
            .. serviceRanges.Select(range => $"{ip} daddr {range.InRule} drop"),
        ];
        // Reached directly, the DNS server would be an open resolver on the node's address.
        if (options.Dns?.Listen is { } dns && ip.Has(dns.Address))
            rules.Add($"{ip} daddr {dns.Address} meta l4proto {{ tcp, udp }} th dport {dns.Port} ct status & dnat == 0 drop");
        yield return new(ip, "dead-ends", rules);
        // The kernel limits the rate of ICMP errors, but not that of resets.
        yield return new(ip, "refuse", ["meta l4proto tcp reject with tcp reset", "reject"]);
        foreach (var hook in new[] { "input", "forward", "output" })
            yield return new(ip, $"filter-{hook}", "ct state new jump dead-ends") { Hook = $"filter hook {hook} priority -10" };
    }

    private IEnumerable<NftObject> Dispatch(string map, Frontend frontend, IReadOnlyList<IPEndPoint> endpoints)
    {
        var ip = frontend.Destination.Family;
        var key = frontend.Destination.ToString();
        // A traffic policy of Local with no endpoint here. The client's next attempt may reach another node.
        if (endpoints.Count == 0)
            return [new NftElement(ip, map, key, "drop")];

        // The answer must come back through this node to be translated. Only answers to its pods do so anyway.
        var masquerade = map == Services && NotFromPods(ip) is { } outsider ? $"{outsider} {Masquerade}" : "";
        return frontend.AffinitySeconds is null
            ? Random(map, frontend, endpoints, masquerade)
            : Sticky(map, frontend, endpoints, masquerade);
    }

    private IEnumerable<NftObject> Random(string map, Frontend frontend, IReadOnlyList<IPEndPoint> endpoints, string masquerade)
    {
        var ip = frontend.Destination.Family;
        var key = frontend.Destination.ToString();
        var pick = $"{map}-pick-{endpoints.Count}";
        var targets = $"{map}-endpoints-{endpoints.Count}";
        var (roll, choice) = Choice(ip, endpoints.Count);
        // A map for each chain, because nft 1.0.6 can only use such a map in the transaction that creates it.
        yield return new NftSet(ip, targets, $"typeof {choice} : {ip} daddr . th dport");
        // A packet can miss the map at the instant of a commit. Dropped, it is sent again; let through, it would be refused.
        yield return new NftChain(ip, pick, [masquerade, $"{roll}{HasPorts} dnat to {choice} map @{targets}", "drop"]);
        foreach (var (i, endpoint) in endpoints.Index())
            yield return new NftElement(ip, targets, $"{key} . {Number(i)}", Target(endpoint));
        yield return new NftElement(ip, map, key, $"goto {pick}");
    }

    /// <summary>
    /// Session affinity. Each endpoint has a tag, and the kernel remembers the tag of each client. A client whose tag leads nowhere draws a
    /// new one. Each namespace has its own memory; when that is full, further clients are served without affinity.
    /// </summary>
    /// <remarks>
    /// nftables has no variables, so the tag is kept in the packet's priority. Unlike the mark, no network plugin depends on that, and only
    /// the first packet of a connection comes here.
    /// </remarks>
    private IEnumerable<NftObject> Sticky(string map, Frontend frontend, IReadOnlyList<IPEndPoint> endpoints, string masquerade)
    {
        var ip = frontend.Destination.Family;
        var key = frontend.Destination.ToString();
        var count = endpoints.Count;
        var send = $"{map}-send";
        var targets = $"{map}-tagged";
        var draw = $"{map}-draw-{count}";
        var tags = $"{map}-tags-{count}";
        var (roll, choice) = Choice(ip, count);
        yield return new NftSet(
            ip,
            targets,
            $"type {ip.AddressType} . inet_proto . inet_service . classid : {ip.AddressType} . inet_service"
        );
        yield return new NftChain(ip, send, $"{HasPorts} dnat {ip} to {Key(ip)} . meta priority map @{targets}");
        yield return new NftSet(ip, tags, $"typeof {choice} : meta priority");
        yield return new NftChain(ip, draw, $"{roll}meta priority set {choice} map @{tags}");

        // nft 1.0.2 drops the timeout of an update, so there the map has it.
        var lifetime = options.NftHasIntegerKeys ? "" : $"; timeout {frontend.AffinitySeconds}s";
        var clients = NftObject.NameFor("clients", frontend.Service.Namespace + lifetime);
        var (client, definition) = ClientKey(ip);
        var remember = $"update @{clients} {{ {client} timeout {frontend.AffinitySeconds}s : meta priority }}";
        var chain = NftObject.NameFor($"{map}-affinity-{count}", $"{frontend.Service.Namespace}/{frontend.AffinitySeconds}s");
        yield return new NftSet(ip, clients, $"{definition}; flags dynamic, timeout; size {MostClients}{lifetime}");
        yield return new NftChain(
            ip,
            chain,
            [
                masquerade,
                $"meta priority set {client} map @{clients} {remember} jump {send}",
                $"delete @{clients} {{ {client} : meta priority }}",
                $"jump {draw}",
                remember,
                $"jump {send}",
                "drop",
            ]
        );

        var taken = new HashSet<uint>();
        foreach (var (i, endpoint) in endpoints.Index())
        {
            var tag = Tag(endpoint, taken);
            yield return new NftElement(ip, targets, $"{key} . {tag}", Target(endpoint));
            yield return new NftElement(ip, tags, $"{key} . {Number(i)}", tag);
        }
        yield return new NftElement(ip, map, key, $"goto {chain}");
    }

    /// <summary>The key of a random endpoint, and what must come before it. An old nft gets the number by way of the priority.</summary>
    private (string Roll, string Key) Choice(IPFamily ip, int count) =>
        options.NftHasIntegerKeys
            ? ("", $"{Key(ip)} . numgen random mod {count}")
            : ($"meta priority set numgen random mod {count} ", $"{Key(ip)} . meta priority");

    private string Number(int index) => options.NftHasIntegerKeys ? $"{index}" : Priority((uint)index);

    private static string Priority(uint value) => $"\"{value >> 16:x}:{value & 0xffff:x}\"";

    /// <summary>
    /// nft 1.0.6 cannot update a map whose key is over 16 bytes, so IPv6 addresses are hashed. Two clients with the same hash merely share
    /// an endpoint. It also crashes when it lists a type with a hash in it, so numgen stands for a 32-bit number.
    /// </summary>
    private (string Key, string MapType) ClientKey(IPFamily ip) =>
        ip == IPFamily.V4 ? ($"ip saddr . {Key(ip)}", "type ipv4_addr . ipv4_addr . inet_proto . inet_service : classid")
        : options.NftHasIntegerKeys
            ? (
                $"jhash ip6 saddr mod {uint.MaxValue} seed 1 . jhash ip6 daddr mod {uint.MaxValue} seed 1 . meta l4proto . th dport",
                "typeof numgen inc mod 1 . numgen inc mod 1 . meta l4proto . th dport : meta priority"
            )
        : ($"jhash ip6 saddr . {Key(ip)} mod {uint.MaxValue} seed 1", "typeof numgen inc mod 1 : meta priority");

    /// <summary>A hash, so that it stays the same while other endpoints come and go.</summary>
    private static string Tag(IPEndPoint endpoint, HashSet<uint> taken)
    {
        var tag = (uint)endpoint.ToString().GetHashCode(StringComparison.Ordinal);
        while (!taken.Add(tag))
            tag++;
        return Priority(tag);
    }

    private static string Target(IPEndPoint endpoint) => $"{endpoint.Address.InRule} . {endpoint.Port}";
}
