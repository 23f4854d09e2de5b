namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>What the port of a switch may drop. Plain ARP and announcements pass, or no address could move at all.</summary>
[Flags]
public enum PacketKinds
{
    None = 0,

    /// <summary>The frames of our own EtherType, and also their copies by multicast.</summary>
    Heartbeats = 1,

    /// <summary>ARP with another hardware type than Ethernet.</summary>
    QuietAnnouncements = 2,

    /// <summary>ARP without a sender's address.</summary>
    Probes = 4,

    /// <summary>Relayed heartbeats too.</summary>
    Pings = 8,
    All = 15,
}
