using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>An Ethernet interface, for one IP family. No call waits, and a packet that cannot be sent is lost like any other.</summary>
/// <remarks>Any call may throw a <see cref="Commands.UsageException"/>, as it does once the interface is gone.</remarks>
internal interface ILink : IDisposable
{
    long Hardware { get; }

    /// <summary>The host's own address on it; null if it has none.</summary>
    IPAddress? Address { get; }

    /// <summary>The default gateway, if that is on this link.</summary>
    IPAddress? Router { get; }

    /// <summary>
    /// The route through <see cref="Router"/> is gone, as after the interface was down. Its ARP replies then prove nothing.
    /// </summary>
    bool HasLostRoute { get; }

    /// <summary>Those that the kernel knows, the most lively first.</summary>
    IEnumerable<IPAddress> Neighbours();

    /// <summary>What others have sent since the last call. A heartbeat comes before the announcements that were sent after it.</summary>
    IReadOnlyList<Packet> Receive();

    void Broadcast(Heartbeat heartbeat);

    /// <summary>Hands it to a third host, whose kernel forwards it if that is a router or a node.</summary>
    void Relay(Heartbeat heartbeat, IPAddress to, IPAddress via);

    /// <summary>With a packet of full size, which passes the host's routes and firewall.</summary>
    void Ping(IPAddress neighbour);

    /// <summary>Sends a <see cref="NeighbourRequest"/>.</summary>
    void Solicit(IPAddress neighbour);

    /// <summary>Sends an <see cref="AddressProbe"/>.</summary>
    /// <param name="holder">Whom to ask, if known: a switch may answer a broadcast in the name of a host that is dead.</param>
    void Probe(IPAddress address, long? holder);

    void Announce(IPAddress address, bool isFit, bool quietly);

    bool Has(IPAddress address);

    /// <summary>Adds the address or extends its lifetime. It expires on its own, even if no process is left to remove it.</summary>
    void Keep(VirtualAddress vip, TimeSpan lifetime);

    /// <param name="resets">Whether to end the connections to it first.</param>
    Task RemoveAsync(VirtualAddress vip, bool resets);
}
