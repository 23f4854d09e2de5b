using System.Net;

namespace Ballast.Laboratory.Network;

/// <summary>The private address range for cluster networks, chosen to overlap no route on this machine.</summary>
public static class HostRange
{
    /// <summary>Hosts without a network of their own are loopback addresses.</summary>
    public const string Loopback = "127.0";

    private static readonly string[] Candidates = ["10.214", "172.29", "198.18"];

    /// <summary>Words that a route may begin with, before its prefix.</summary>
    private static readonly string[] Types =
    [
        "unicast",
        "local",
        "broadcast",
        "multicast",
        "anycast",
        "throw",
        "blackhole",
        "prohibit",
        "nat",
    ];

    /// <summary>The whole range, <c>10.214.0.0/16</c>.</summary>
    /// <param name="network">Its first two octets.</param>
    public static IPNetwork Of(string network) => IPNetwork.Parse($"{network}.0.0/16");

    /// <summary>The first two octets of the first range that is free; null if none is.</summary>
    /// <param name="routes">The output of <c>ip route show table all</c>.</param>
    public static string? Free(string routes)
    {
        var taken = routes.Split('\n').Select(route => Destination(route, ClusterNetwork.IsOurs)).OfType<IPNetwork>().ToList();
        return Candidates.FirstOrDefault(c => !taken.Any(t => Overlap(t, Of(c))));
    }

    /// <summary>Whether a route for this range would take traffic from another route, or from a name server.</summary>
    /// <param name="range">The range.</param>
    /// <param name="link">Routes over this link do not count.</param>
    /// <param name="routes">What <c>ip route show table all</c> says.</param>
    /// <param name="resolvers">The text of resolv.conf. A machine that is a pod has its own cluster's DNS there.</param>
    public static bool IsInUse(IPNetwork range, string link, string routes, string resolvers) =>
        routes.Split('\n').Any(route => Destination(route, device => device == link) is { } taken && Overlap(taken, range))
        || resolvers.Split().Any(word => IPAddress.TryParse(word, out var server) && range.Contains(server));

    /// <summary>Where a route leads to; null for the default route, for what is unreachable, and for ignored links.</summary>
    private static IPNetwork? Destination(string route, Func<string, bool> ignores)
    {
        var words = route.Split(' ', StringSplitOptions.RemoveEmptyEntries).SkipWhile(Types.Contains).ToArray();
        var device = Array.IndexOf(words, "dev") is >= 0 and var at && at + 1 < words.Length ? words[at + 1] : "";
        if (words.Length == 0 || ignores(device))
            return null;
        return IPNetwork.TryParse(words[0].Contains('/', StringComparison.Ordinal) ? words[0] : $"{words[0]}/32", out var network)
            ? network
            : null;
    }

    private static bool Overlap(IPNetwork one, IPNetwork other) => one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress);
}
