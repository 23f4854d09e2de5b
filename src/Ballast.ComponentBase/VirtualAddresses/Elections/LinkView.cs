using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What the elections of all addresses on a link share.</summary>
internal sealed class LinkView
{
    public LinkView(ILink link, Func<IPAddress, bool> isVirtual, TimeSpan gracePeriod, TimeProvider time)
    {
        ExtraGrace = (int)(gracePeriod - VipGracePeriod.Default).TotalMilliseconds;
        Link = link;
        Clock = new ElectionClock(time);
        Peers = new Peers(link.Hardware, Clock);
        Witnesses = new Witnesses(link, Peers, isVirtual, Clock);
        Reachability = new Reachability(link, Peers, Witnesses, ExtraGrace, Clock);
    }

    /// <summary>By how many milliseconds the <see cref="VipGracePeriod"/> is longer than its default.</summary>
    public int ExtraGrace { get; }

    public ILink Link { get; }

    public ElectionClock Clock { get; }

    public Peers Peers { get; }

    public Witnesses Witnesses { get; }

    public Reachability Reachability { get; }
}
