using System.Buffers.Text;
using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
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
    /// <param name="pathTo">Is asked only about nodes that claim the same address.</param>
    /// <returns>By the names of the nodes.</returns>
    public static Dictionary<string, WireGuardPeer> Resolve(
        NodeNetwork network,
        string ownKey,
        IReadOnlyDictionary<string, WireGuardPeer> present,
        Func<string, PathState> pathTo
    )
    {
        var claims =
            from other in network.Others
            let key = KeyOf(other.Node)
            let end = network.TunnelEndOf(other.Node)
            where key is not null && key != ownKey && end is not null
            select new Claim(other.Node, other.Ranges, key, end, present.GetValueOrDefault(key));
        var peers = claims.GroupBy(claim => claim.Key).SelectMany(OwnersOfKey).ToList();
        var addresses =
            from peer in peers
            from address in network.PeerAddressesOf(peer.Node)
            group peer by new IPNetwork(address, IPFamily.Of(address).Bits) into rivals
            select (OwnerOfAddress(rivals.Key, [.. rivals], pathTo).Key, Allowed: rivals.Key);
        var ranges = peers.SelectMany(peer => peer.Ranges.Select(range => (peer.Key, Allowed: range)));
        var allowed = ranges.Concat(addresses).ToLookup(owned => owned.Key, owned => owned.Allowed);
        return peers.ToDictionary(
            peer => peer.Node.Name(),
            peer => new WireGuardPeer(peer.Key, new(peer.End, WireGuardApi.Port), allowed[peer.Key].ToHashSet())
        );
    }

    /// <summary>
    /// Only a key's owner can have a session from the address that goes with it. Among equals, the older node wins. Nodes with the same key
    /// and address are one machine, and share its peer.
    /// </summary>
    private static IEnumerable<Claim> OwnersOfKey(IEnumerable<Claim> rivals)
    {
        var owner = rivals.OrderByDescending(claim => (claim.HasSession, claim.IsKnown)).First();
        return rivals.Where(claim => claim.End.Equals(owner.End));
    }

    /// <summary>A broken path alone costs no node its address: another machine must answer in its place, or it must be long gone.</summary>
    private static Claim OwnerOfAddress(IPNetwork address, List<Claim> rivals, Func<string, PathState> pathTo)
    {
        if (rivals is [var only])
            return only;
        var working = rivals.FindAll(Works);
        if ((working.Find(Holds) ?? rivals.Find(Holds)) is not { } holder)
            return working.FirstOrDefault(rivals[0]);
        if (working.Contains(holder))
            return holder;
        var isLongGone = !holder.HasSession && pathTo(holder.Node.Name()) != PathState.Down;
        return working.Find(claim => claim.End.Equals(holder.End) || isLongGone) ?? holder;

        bool Holds(Claim claim) => claim.Present?.AllowedIPs.Contains(address) == true;

        bool Works(Claim claim) =>
            pathTo(claim.Node.Name()) is var path && (path == PathState.Works || (path == PathState.Unknown && claim.HasSession));
    }

    /// <summary>As <c>wg</c> prints it. One that it refuses would hold up all other peers.</summary>
    private static string? KeyOf(V1Node node) =>
        node.GetAnnotation(WireGuardApi.PublicKeyAnnotation) is { } text && Base64.IsValid(text, out var length) && length == KeyLength
            ? Convert.ToBase64String(Convert.FromBase64String(text))
            : null;

    /// <param name="End">Where its tunnel ends.</param>
    /// <param name="Present">The device's peer with this key.</param>
    private sealed record Claim(V1Node Node, IPNetwork[] Ranges, string Key, IPAddress End, WireGuardPeer? Present)
    {
        public bool IsKnown => End.Equals(Present?.Endpoint?.Address);

        public bool HasSession => IsKnown && Present!.HasSession;
    }
}
