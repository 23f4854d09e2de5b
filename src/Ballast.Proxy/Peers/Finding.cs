using System.Text.Json.Serialization;
using Ballast.Proxy.Nodes;
using k8s.Models;

namespace Ballast.Proxy.Peers;

/// <summary>Another node. With another address, it is another peer.</summary>
internal sealed record Peer(string Name, string Address)
{
    /// <summary>Null for a node without an address.</summary>
    public static Peer? Of(V1Node? node) =>
        ClusterNodes.AddressesOf(node).FirstOrDefault() is { } address ? new(node.Name(), $"{address}") : null;
}

/// <summary>What a probe has found out.</summary>
/// <param name="Range">The pod range, for a fact about the path to it.</param>
internal sealed record Finding(Peer Peer, Fact Fact, string? Range = null);

/// <summary>Their names are in the state file.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Fact>))]
internal enum Fact
{
    // Of the node at its own address.
    HasAnswered,
    IsLost,
    Hangs,
    MayHaveRebooted,
    IsStarting,

    // Of the path to one of its pod ranges.
    GatewayHasAnswered,
    ProbePodHasAnswered,
    PathIsDown,

    /// <summary>Services avoid the pods in the range.</summary>
    RangeIsAvoided,

    /// <summary>They avoid all its endpoints of the range's family: WireGuard also carries those on the host's network.</summary>
    FamilyIsAvoided,
}
