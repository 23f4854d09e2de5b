using System.Buffers.Text;
using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using k8s.Models;

namespace Ballast.Proxy.WireGuard;

/// <summary>
/// Makes peers of the other nodes. Each writes its key and addresses itself, so several can claim the same. WireGuard would give it to
/// whoever is configured last.
/// </summary>
internal static class PeerClaims
{
    private const int KeyLength = 32;

    /// <param name="present">The device's peers, by their keys.</param>
    /// <returns>By the names of the nodes.</returns>
    public static Dictionary<string, WireGuardPeer> Resolve(
        NodeNetwork network,
        string ownKey,
        IReadOnlyDictionary<string, WireGuardPeer> present
    )
    {
        // Only a key's owner can have a session from the address that goes with it. Among equals, the older node stays first.
        var claims =
            from other in network.Others
            let key = KeyOf(other.Node)
            let end = network.TunnelEndOf(other.Node)
            where key is not null && key != ownKey && end is not null
            let known = present.GetValueOrDefault(key)
            let isKnown = end.Equals(known?.Endpoint?.Address)
            orderby (isKnown && known!.HasSession, isKnown) descending
            select (other.Node, other.Ranges, Key: key, End: end, Held: known?.AllowedIPs, IsProven: isKnown && known!.HasSession);
        var peers = claims.DistinctBy(claim => claim.Key).ToList();
        var addresses = (
            from peer in peers
            from address in network.PeerAddressesOf(peer.Node)
            let single = new IPNetwork(address, IPFamily.Of(address).Bits)
            orderby (peer.IsProven, peer.Held?.Contains(single) == true) descending
            select (peer.Key, Address: single)
        )
            .DistinctBy(claim => claim.Address)
            .ToLookup(claim => claim.Key, claim => claim.Address);
        return peers.ToDictionary(
            peer => peer.Node.Name(),
            peer => new WireGuardPeer(peer.Key, new(peer.End, WireGuardApi.Port), peer.Ranges.Concat(addresses[peer.Key]).ToHashSet())
        );
    }

    /// <summary>As <c>wg</c> prints it. One that it refuses would hold up all other peers.</summary>
    private static string? KeyOf(V1Node node) =>
        node.GetAnnotation(WireGuardApi.PublicKeyAnnotation) is { } text && Base64.IsValid(text, out var length) && length == KeyLength
            ? Convert.ToBase64String(Convert.FromBase64String(text))
            : null;
}
