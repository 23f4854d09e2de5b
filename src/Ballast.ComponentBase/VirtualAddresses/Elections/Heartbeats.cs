using System.Net;
using System.Security.Cryptography;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Sends a host's heartbeats: by broadcast, and through third hosts to the peers that broadcasts do not reach.</summary>
internal sealed class Heartbeats(IReadOnlyList<AddressElection> elections, LinkView view)
{
    /// <summary>With so many better candidates, a host only listens. So a link carries no more heartbeats for having more nodes.</summary>
    private const int EnoughCandidates = 4;

    /// <summary>For this long, a new process sends no heartbeats. It learns who is there, and whether it is reachable.</summary>
    private const int Listening = 600;

    /// <summary>A host that goes back to listening says so this many times, or the others would think that it is lost.</summary>
    private const int Farewells = 3;

    private readonly ElectionClock _clock = view.Clock;
    private readonly long _cookie = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private ushort _sequence = (ushort)Random.Shared.Next();
    private long _sentAt = ElectionClock.Never;
    private int _farewellsLeft;
    private uint _relayed;
    private Heartbeat? _fromUnknownPeer;

    /// <summary>Whether the election needs this host, which then checks its own reach.</summary>
    public bool IsNeeded { get; private set; } = true;

    public bool AreSent => IsNeeded && _clock.Now > Listening;

    public bool IsDue => _clock.Since(_sentAt) >= ElectionClock.HeartbeatInterval;

    /// <summary>
    /// Whether a heartbeat may be believed. A relayed one could come from anywhere, so it must have this host's cookie. If it has not, we
    /// send one back, from which a real peer learns the cookie.
    /// </summary>
    public bool Admit(Heartbeat heartbeat)
    {
        if (!heartbeat.IsRelayed || heartbeat.ReceiversCookie == _cookie)
            return true;
        _fromUnknownPeer = heartbeat;
        return false;
    }

    public void Broadcast()
    {
        _sentAt = _clock.Now;
        IsNeeded = elections.Any(NeedsThisHost);
        if (AreSent)
            _farewellsLeft = Farewells;
        else if (_farewellsLeft > 0)
            _farewellsLeft--;
        else
            return;
        _sequence++;
        view.Link.Broadcast(Current() with { IsFarewell = !AreSent });
    }

    public void SayFarewell() => view.Link.Broadcast(Current() with { IsFarewell = true });

    /// <returns>Whether it has sent one.</returns>
    public bool Relay()
    {
        if (!AreSent || view.Link.Address is null)
            return false;
        var receivers = Receivers();
        if (receivers.Count == 0)
            return false;
        var relays = view.Witnesses.All;
        if (relays.Count == 0)
            return false;

        // Each call serves the next receiver. After a round of all receivers, the next relay is tried.
        var (round, index) = Math.DivRem(_relayed, (uint)receivers.Count);
        _relayed++;
        var receiver = receivers[(int)index];
        var relay = relays[(int)(round % relays.Count)];
        view.Link.Relay(Current() with { ReceiversCookie = receiver.Cookie }, receiver.To, relay);
        _fromUnknownPeer = null;
        return true;
    }

    private bool NeedsThisHost(AddressElection election) =>
        election.Tenure is not null || view.Peers.CountBetter(election.Address, election.Standing) < EnoughCandidates;

    private List<(IPAddress To, long Cookie)> Receivers()
    {
        if (_fromUnknownPeer?.Address is not null)
            return [(_fromUnknownPeer.Address, _fromUnknownPeer.Cookie)];

        // A host that knows no peer sends to the virtual address itself, and so to whoever holds it.
        if (!view.Peers.All.Any())
            return [.. elections.Where(election => election.IsAlert).Select(election => (election.Address, 0L))];

        var asking = view.Peers.All.Where(peer => peer.Last.WantsRelays && _clock.Since(peer.KnownAt) < Claims.RelayedTimeout);
        var wanted = asking.Union(view.Peers.Missing).Select(peer => peer.Last);
        return [.. wanted.Where(last => last.Address is not null).Select(last => (last.Address!, last.Cookie))];
    }

    private Heartbeat Current() =>
        new(view.Link.Hardware, view.Link.Address, [.. elections.Select(election => election.State(_sequence))])
        {
            Witness = view.Witnesses.All is [var first, ..] ? first : null,
            WantsRelays = view.Peers.Missing.Count > 0 || view.Peers.Heard.Count == 0,
            Cookie = _cookie,
        };
}
