using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Another candidate, as of its last heartbeat.</summary>
internal sealed class Peer(Heartbeat first)
{
    public Heartbeat Last { get; set; } = first;

    public Dictionary<IPAddress, Standing> Standings { get; } = [];

    /// <summary>When its last broadcast came.</summary>
    public long HeardAt { get; set; } = ElectionClock.Never;

    /// <summary>When its last heartbeat came, by broadcast or through a relay.</summary>
    public long KnownAt { get; set; }
}

/// <summary>The other candidates on a link. Nobody configures them: they are known by their heartbeats.</summary>
internal sealed class Peers(long own, ElectionClock clock)
{
    private const int MostPeers = 1000;
    private const int ForgetAfter = 10_000;

    /// <summary>The smaller side of a partition must go on knowing that it is.</summary>
    private const int ForgetAfterWhileMostlyMissing = 600_000;

    private readonly SortedDictionary<long, Peer> _all = [];

    /// <summary>Those whose broadcasts are on time.</summary>
    public IReadOnlyList<Peer> Heard { get; private set; } = [];

    /// <summary>Those that have missed one or more.</summary>
    public IReadOnlyList<Peer> Missing { get; private set; } = [];

    /// <summary>This host hears none, or misses more than it hears. So the fault is more likely its own.</summary>
    public bool AreMostlyMissing => Heard.Count == 0 || Missing.Count > Heard.Count;

    /// <summary>The missing peers outnumber this host and those that it hears.</summary>
    public bool IsInMinority => Missing.Count > Heard.Count + 1;

    /// <summary>Whether a broadcast has ever come, which shows that the link carries heartbeats.</summary>
    public bool HasHeardAny { get; private set; }

    public IEnumerable<Peer> All => _all.Values;

    /// <summary>Its broadcasts may be late, but have not timed out.</summary>
    public bool IsAlive(long host) => _all.TryGetValue(host, out var peer) && clock.Since(peer.HeardAt) < ElectionClock.Timeout;

    public void Note(Heartbeat heartbeat, IEnumerable<AddressState> shared)
    {
        if (heartbeat.IsFarewell)
        {
            _all.Remove(heartbeat.Sender);
            return;
        }
        if (!_all.TryGetValue(heartbeat.Sender, out var peer))
        {
            if (_all.Count >= MostPeers)
                return;
            peer = new Peer(heartbeat);
            _all[heartbeat.Sender] = peer;
        }
        peer.Last = heartbeat;
        peer.KnownAt = clock.Now;
        if (!heartbeat.IsRelayed)
            peer.HeardAt = clock.Now;
        foreach (var state in shared)
            peer.Standings[state.Address] = state.Standing;
    }

    public void Update()
    {
        var memory = AreMostlyMissing ? ForgetAfterWhileMostlyMissing : ForgetAfter;
        foreach (var gone in Missing.Where(peer => clock.Since(peer.KnownAt) > memory))
            _all.Remove(gone.Last.Sender);
        Heard = [.. All.Where(peer => clock.Since(peer.HeardAt) < ElectionClock.Late)];
        HasHeardAny |= Heard.Count > 0;
        Missing = [.. All.Where(peer => clock.Since(peer.HeardAt) >= ElectionClock.Late)];
    }

    /// <summary>How many peers would take the address before this host. One that has just gone missing counts: it may be alive.</summary>
    public int CountAhead(IPAddress address, Standing standing, long? holder)
    {
        var standbys = All.Where(peer => peer.Last.Sender != holder && clock.Since(peer.KnownAt) < ForgetAfter);
        return standbys.Count(peer => Precedes(peer, peer.Standings.GetValueOrDefault(address).Rank, standing.Rank));
    }

    /// <summary>
    /// How many peers are heard that are better candidates. A better network alone does not count: a host that only listens sends no
    /// pings, and could do as well.
    /// </summary>
    public int CountBetter(IPAddress address, Standing standing) =>
        Heard.Count(peer =>
            peer.Standings.TryGetValue(address, out var theirs)
            && theirs.Reach > Reach.None
            && theirs.Network >= standing.Network
            && Precedes(peer, (int)theirs.Fitness, (int)standing.Fitness)
        );

    /// <summary>Among equals, the greater MAC address comes first.</summary>
    private bool Precedes(Peer peer, int theirs, int ours) => theirs == ours ? peer.Last.Sender > own : theirs > ours;
}
