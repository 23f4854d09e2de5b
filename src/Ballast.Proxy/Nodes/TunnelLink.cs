using System.Net;
using System.Text.Json.Nodes;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>What the interfaces of VXLAN and WireGuard have in common.</summary>
internal static class TunnelLink
{
    /// <summary>Their names begin like this.</summary>
    public const string Prefix = "ballast.";

    /// <summary>The commands of <c>ip</c> that bring it up, with this MTU and only these addresses.</summary>
    /// <param name="link">As it is; null if it is new.</param>
    public static IEnumerable<string> Changes(string name, JsonNode? link, int mtu, IReadOnlyList<IPAddress> addresses)
    {
        if ((int?)link?["mtu"] != mtu || !link["flags"]!.AsArray().GetValues<string>().Contains("UP"))
            yield return $"link set {name} mtu {mtu} up";
        foreach (var address in addresses.Except(Underlay.AddressesOf(link)))
            yield return $"address replace {address} dev {name}{(IPFamily.V6.Has(address) ? " nodad" : "")}";
        foreach (var address in Underlay.AddressesOf(link).Except(addresses))
            yield return $"address flush dev {name} to {address}";
    }
}
