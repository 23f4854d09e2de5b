using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>
/// A host's proof that traffic reaches it and is answered. Only kernels give it, so no slow process elsewhere can withhold it.
/// </summary>
internal sealed class Reachability(ILink link, Peers peers, Witnesses witnesses, int extraGrace, ElectionClock clock)
{
    /// <summary>Long enough to try each witness.</summary>
    private const int ProofLasts = 1500;

    private const int RouterProofLasts = 3000;
    private const int AskRouterEvery = 1000;

    /// <summary>A longer gap between answers breaks <see cref="AnsweredFor"/>.</summary>
    private const int LongestGap = 700;

    private readonly Rotation _pings = new();
    private readonly Rotation _solicitations = new();
    private long _echoAt = ElectionClock.Never;
    private long _routerAt = ElectionClock.Never;
    private long _answerAt = ElectionClock.Never;
    private long _answeredSince;
    private long _changedAt;
    private long _triedPeerAt;
    private long _askedRouterIn = -1;

    /// <summary>Without a fitness.</summary>
    public Standing Standing { get; private set; }

    /// <summary>For how long <see cref="Standing"/> has been the same.</summary>
    public long SteadyFor => clock.Since(_changedAt);

    /// <summary>So long that no client can still be waiting for this host.</summary>
    public bool IsLongLost => Standing.Reach == Reach.None && SteadyFor >= 3000 + extraGrace;

    /// <summary>
    /// For how long since a moment this host has been answered without a break. Only that time counts as another's silence.
    /// </summary>
    public long AnsweredFor(long since) => clock.Since(_answerAt) > LongestGap ? 0 : _answerAt - Math.Max(since, _answeredSince);

    /// <summary>Whether all of its standing was proven after a moment. What has hit the holder may have hit this host too.</summary>
    public bool IsProvenAfter(long moment) =>
        (Standing.Reach == Reach.Full ? _echoAt : _answerAt) > moment && (_routerAt > moment || !Standing.ReachesRouter);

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
            _answerAt = _routerAt = clock.Now;
        var reach =
            clock.Since(_echoAt) < ProofLasts ? Reach.Full
            : clock.Since(_answerAt) < ProofLasts ? Reach.Link
            : Reach.None;
        var standing = new Standing(reach, clock.Since(_routerAt) < RouterProofLasts && !link.HasLostRoute, Fitness.None);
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
        // Routers limit what their own processor gets, so witnesses are asked less often, and only until a peer answers again.
        var asksWitness = _pings.Answered is { } last && !peers.Heard.Any(peer => last.Equals(peer.Last.Address));
        if (asksWitness && !isUrgent && peers.Heard.Count > 0 && clock.Since(_triedPeerAt) >= AskRouterEvery)
        {
            _triedPeerAt = clock.Now;
            return Send(link.Ping, peers.Heard[(int)(clock.Now / AskRouterEvery % peers.Heard.Count)].Last.Address);
        }
        return (!asksWitness || isUrgent || clock.Since(_echoAt) >= ElectionClock.Beat) && Send(link.Ping, _pings.Next(Neighbours));
    }

    /// <summary>Asks the router, and others while no ping is answered: a firewall may drop those.</summary>
    /// <inheritdoc cref="Ping"/>
    public bool Solicit(bool isUrgent)
    {
        if (clock.Since(_echoAt) > ElectionClock.Beat && (link.Router is null || clock.Now / AskRouterEvery == _askedRouterIn))
            return Send(link.Solicit, _solicitations.Next(Neighbours));
        _askedRouterIn = clock.Now / AskRouterEvery;
        return clock.Since(_routerAt) >= (isUrgent ? ElectionClock.Tick : AskRouterEvery) && Send(link.Solicit, link.Router);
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

    /// <summary>The kernel of a missing peer still answers if only its process has ended.</summary>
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
            if (list() is not [_, ..] all)
                return null;
            _next %= all.Count;
            return all[_next++];
        }
    }
}
