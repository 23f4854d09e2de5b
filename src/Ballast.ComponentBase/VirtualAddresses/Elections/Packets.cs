using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What an election reads from its link. Hosts go by their MAC addresses.</summary>
internal abstract record Packet;

/// <summary>All that a host has to say of the addresses on a link. Neighbours that are no candidates ignore it.</summary>
/// <param name="Address">The sender's own; null if it has none on the link.</param>
internal sealed record Heartbeat(long Sender, IPAddress? Address, IReadOnlyList<AddressState> States) : Packet
{
    /// <summary>A neighbour that the sender knows, for a survivor that knows none.</summary>
    public IPAddress? Witness { get; init; }

    /// <summary>The sender misses peers, and asks for their heartbeats through third hosts.</summary>
    public bool WantsRelays { get; init; }

    /// <summary>The sender is about to stop its heartbeats on purpose.</summary>
    public bool IsFarewell { get; init; }

    /// <summary>A random number of the sender, which only hosts on the link get to see.</summary>
    public long Cookie { get; init; }

    /// <summary>Null in a broadcast. One that was routed may come from anywhere, so it must show the receiver's cookie.</summary>
    public long? ReceiversCookie { get; init; }

    public bool IsRelayed => ReceiversCookie is not null;
}

/// <param name="Standing">The sender's.</param>
/// <param name="Claim">The sender's own, or one that it has just heard; null if it knows of no holder.</param>
/// <param name="HasYielded">The sender has held it until lately, so some neighbours may still send there.</param>
internal readonly record struct AddressState(IPAddress Address, Standing Standing, Claim? Claim, bool HasYielded = false);

/// <summary>A holder's word that it has an address. Others pass it on unchanged.</summary>
/// <param name="Term">Grows with each takeover.</param>
/// <param name="Sequence">Counts the holder's heartbeats, so that an echo of an old claim is no sign of life.</param>
/// <param name="IsUncontested">The holder has no reason to think that its clients have gone elsewhere.</param>
internal readonly record struct Claim(long Holder, uint Term, ushort Sequence, Standing Standing, bool IsUncontested)
{
    public bool IsLaterThan(Claim other) => Term == other.Term ? Holder > other.Holder : Term > other.Term;

    public bool IsStrongerThan(Claim other) =>
        Standing.Rank == other.Standing.Rank ? IsUncontested && !other.IsUncontested : Standing.Rank > other.Standing.Rank;
}

/// <summary>The answer to a ping of full size.</summary>
internal sealed record EchoReply(IPAddress From) : Packet;

/// <summary>A kernel's answer that it has an address.</summary>
internal sealed record NeighbourReply(IPAddress Address, long Sender) : Packet;

/// <summary>A neighbour asks who has an address.</summary>
internal sealed record NeighbourRequest(IPAddress Address, IPAddress From) : Packet;

/// <summary>A candidate asks whether some kernel has an address.</summary>
internal sealed record AddressProbe(IPAddress Address, long Sender) : Packet;

/// <summary>A gratuitous ARP, or an unsolicited neighbour advertisement. Up to 0.10.0, these were the heartbeats.</summary>
/// <param name="IsQuiet">Only candidates take note of it. Neighbours keep the MAC address that they know.</param>
internal sealed record Announcement(IPAddress Address, long Sender, bool IsFit, bool IsQuiet) : Packet;
