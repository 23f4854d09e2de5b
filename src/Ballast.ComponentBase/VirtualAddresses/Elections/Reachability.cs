using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>
/// Proves that this host can reach its neighbours, and they can reach it, with pings and ARP requests. Kernels answer those, so a slow
/// process elsewhere cannot make this host look cut off.
/// </summary>
internal sealed class Reachability(ILink link, Peers peers, Witnesses witnesses, int extraGrace, ElectionClock clock)
{
    /// <summary>How long an answer counts. That is long enough to try each witness.</summary>
    private const int ProofLasts = 1500;

    private const int RouterProofLasts = 3000;
    private const int AskRouterEvery = 1000;
    private const int RetryPeerEvery = 1000;

    /// <summary>A longer gap between answers breaks <see cref="AnsweredFor"/>.</summary>
    private const int LongestGap = 700;

    private readonly Rotation _pings = new();
    private readonly Rotation _solicitations = new();

    // When the last answer came: to a ping, from the router, and of any kind.
    private long _echoAt = ElectionClock.Never;
    private long _routerAt = ElectionClock.Never;
    private long _answerAt = ElectionClock.Never;

    /// <summary>When the answers began again after the last gap.</summary>
    private long _answeredSince;

    private long _changedAt;
    private long _triedPeerAt;
    private long _askedRouterInSecond = -1;

    /// <summary>Its fitness is not set: that differs for each address.</summary>
    public Standing Standing { get; private set; }

    /// <summary>For how long <see cref="Standing"/> has been the same.</summary>
    public long SteadyFor => clock.Since(_changedAt);

    /// <summary>Nobody has answered for so long that no client can still be waiting for this host.</summary>
    public bool IsLongLost => Standing.Reach == Reach.None && SteadyFor >= 3000 + extraGrace;

    /// <summary>Whether answers are coming, without a gap.</summary>
    public bool IsAnswered => AnsweredFor(since: ElectionClock.Never) != 0;

    /// <summary>
    /// For how long since a moment this host has been answered without a gap. Only that time counts against a holder that is not heard:
    /// while this host is cut off itself, it cannot hear anybody.
    /// </summary>
    public long AnsweredFor(long since)
    {
        if (clock.Since(_answerAt) > LongestGap)
            return 0;
        return _answerAt - Math.Max(since, _answeredSince);
    }

    /// <summary>Whether all of its standing rests on answers after a moment. What has hit the holder may have hit this host too.</summary>
    public bool IsProvenAfter(long moment)
    {
        var reachProvenAt = Standing.Reach == Reach.Full ? _echoAt : _answerAt;
        var isRouterProven = !Standing.ReachesRouter || _routerAt > moment;
        return reachProvenAt > moment && isRouterProven;
    }

    public void Note(EchoReply reply)
    {
        _echoAt = clock.Now;
        _pings.Answered = reply.From;
        NoteAnswer(reply.From);
    }

    public void Note(NeighbourReply reply)
    {
        _solicitations.Answered = reply.Address;
        NoteAnswer(reply.Address);
    }

    public void Update()
    {
        if (link.Router is null)
            _routerAt = clock.Now;
        // Without an address of its own it can ask nobody, and has to trust its link.
        if (link.Address is null)
        {
            _answerAt = clock.Now;
            _routerAt = clock.Now;
        }

        var reachesRouter = clock.Since(_routerAt) < RouterProofLasts && !link.HasLostRoute;
        var standing = new Standing(CurrentReach(), reachesRouter, Fitness.None);
        if (standing != Standing)
        {
            Standing = standing;
            _changedAt = clock.Now;
        }
    }

    /// <param name="isUrgent">A takeover waits for the proof.</param>
    /// <returns>Whether it has sent a packet.</returns>
    public bool Ping(bool isUrgent)
    {
        // A witness may be a router, which limits what its own processor gets. So it is pinged half as often as a peer, and once a
        // second we try to go back to a peer.
        var wasWitness = _pings.Answered is { } last && !peers.Heard.Any(peer => last.Equals(peer.Last.Address));
        if (wasWitness && !isUrgent)
        {
            if (peers.Heard.Count > 0 && clock.Since(_triedPeerAt) >= RetryPeerEvery)
            {
                _triedPeerAt = clock.Now;
                var peer = peers.Heard[(int)(CurrentSecond % peers.Heard.Count)];
                return Send(link.Ping, peer.Last.Address);
            }
            if (clock.Since(_echoAt) < ElectionClock.HeartbeatInterval)
                return false;
        }
        return Send(link.Ping, _pings.Next(Neighbours));
    }

    /// <summary>Sends an ARP request to the router. While no ping is answered, others get one too: a firewall may drop pings.</summary>
    /// <inheritdoc cref="Ping"/>
    public bool Solicit(bool isUrgent)
    {
        var arePingsLost = clock.Since(_echoAt) > ElectionClock.HeartbeatInterval;
        var hasRouterHadItsTurn = link.Router is null || _askedRouterInSecond == CurrentSecond;
        if (arePingsLost && hasRouterHadItsTurn)
            return Send(link.Solicit, _solicitations.Next(Neighbours));

        _askedRouterInSecond = CurrentSecond;
        var interval = isUrgent ? ElectionClock.Tick : AskRouterEvery;
        if (clock.Since(_routerAt) < interval)
            return false;
        return Send(link.Solicit, link.Router);
    }

    private long CurrentSecond => clock.Now / 1000;

    private Reach CurrentReach()
    {
        if (clock.Since(_echoAt) < ProofLasts)
            return Reach.Full;
        if (clock.Since(_answerAt) < ProofLasts)
            return Reach.Link;
        return Reach.None;
    }

    private bool Send(Action<IPAddress> ask, IPAddress? neighbour)
    {
        if (neighbour is null || link.Address is null)
            return false;
        ask(neighbour);
        return true;
    }

    private void NoteAnswer(IPAddress from)
    {
        if (clock.Since(_answerAt) > LongestGap)
            _answeredSince = clock.Now;
        _answerAt = clock.Now;
        if (from.Equals(link.Router))
            _routerAt = clock.Now;
    }

    /// <summary>Whom to ask, in order. Missing peers are among them: their kernels answer if only a process has ended.</summary>
    private List<IPAddress> Neighbours() =>
        [.. witnesses.All.Take(1), .. AddressesOf(peers.Heard).Take(3), .. witnesses.All.Skip(1), .. AddressesOf(peers.Missing).Take(2)];

    private static IEnumerable<IPAddress> AddressesOf(IEnumerable<Peer> some) => some.Select(peer => peer.Last.Address).OfType<IPAddress>();

    /// <summary>Stays with a neighbour for as long as it answers, and then tries all in turn.</summary>
    private sealed class Rotation
    {
        private int _next;

        public IPAddress? Answered { get; set; }

        public IPAddress? Next(Func<List<IPAddress>> list)
        {
            if (Answered is { } same)
            {
                Answered = null;
                _next = 0;
                return same;
            }
            var all = list();
            if (all.Count == 0)
                return null;
            _next %= all.Count;
            return all[_next++];
        }
    }
}
