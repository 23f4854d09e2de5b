using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What the elections of all addresses on a link share.</summary>
internal sealed class LinkView
{
    public LinkView(ILink link, Func<IPAddress, bool> isVirtual, TimeProvider time)
    {
        (Link, Clock) = (link, new(time));
        Peers = new(link.Hardware, Clock);
        Witnesses = new(link, Peers, isVirtual, Clock);
        Reachability = new(link, Peers, Witnesses, Clock);
    }

    public ILink Link { get; }

    public ElectionClock Clock { get; }

    public Peers Peers { get; }

    public Witnesses Witnesses { get; }

    public Reachability Reachability { get; }
}
