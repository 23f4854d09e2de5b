using System.Net;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>ARP, or IPv6's neighbour discovery. The calls are those of <see cref="ILink"/>.</summary>
internal interface INeighbourProtocol : IDisposable
{
    static INeighbourProtocol On(InterfaceFacts link) => link.IsIPv6 ? new NeighborDiscovery(link) : new Arp(link);

    void Announce(IPAddress address, bool isFit, bool quietly);

    void Solicit(IPAddress neighbour, IPAddress own);

    void Probe(IPAddress address, long? holder);

    List<Packet> Receive();
}
