using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Another candidate, as of its last heartbeat.</summary>
internal sealed class Peer(Heartbeat first)
{
    public Heartbeat Last { get; set; } = first;

    public Dictionary<IPAddress, Standing> Standings { get; } = [];

    /// <summary>By broadcast.</summary>
    public long HeardAt { get; set; } = ElectionClock.Never;

    /// <summary>By broadcast, or relayed.</summary>
    public long KnownAt { get; set; }
}

/// <summary>The other candidates on a link. Nobody configures them: they are known by their heartbeats.</summary>
internal sealed class Peers(long own, ElectionClock clock)
{
    private const int MostPeers = 1000;
    private const int ForgetAfter = 10_000;

    /// <summary>The smaller side of a partition must go on knowing that it is.</summary>
    private const int MinorityForgetsAfter = 600_000;

    private readonly SortedDictionary<long, Peer> _all = [];

    public IReadOnlyList<Peer> Heard { get; private set; } = [];

    public IReadOnlyList<Peer> Missing { get; private set; } = [];

    /// <summary>This host hears none, or misses more than it hears. So the fault is more likely its own.</summary>
    public bool AreMostlyMissing => Heard.Count == 0 || Missing.Count > Heard.Count;

    /// <summary>Those that it misses would be a majority.</summary>
    public bool IsInMinority => Missing.Count > Heard.Count + 1;

    /// <summary>Ever, by broadcast: so the link carries heartbeats.</summary>
    public bool HasHeardAny { get; private set; }

    public IEnumerable<Peer> All => _all.Values;

    public bool Hears(long host) => _all.TryGetValue(host, out var peer) && clock.Since(peer.HeardAt) < ElectionClock.Silence;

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
            peer = _all[heartbeat.Sender] = new(heartbeat);
        }
        peer.Last = heartbeat;
        peer.KnownAt = clock.Now;
        peer.HeardAt = heartbeat.IsRelayed ? peer.HeardAt : clock.Now;
        foreach (var state in shared)
            peer.Standings[state.Address] = state.Standing;
    }

    public void Update()
    {
        var memory = AreMostlyMissing ? MinorityForgetsAfter : ForgetAfter;
        foreach (var gone in Missing.Where(peer => clock.Since(peer.KnownAt) > memory))
            _all.Remove(gone.Last.Sender);
        Heard = [.. All.Where(peer => clock.Since(peer.HeardAt) < ElectionClock.Late)];
        HasHeardAny |= Heard.Count > 0;
        Missing = [.. All.Where(peer => clock.Since(peer.HeardAt) >= ElectionClock.Late)];
    }

    /// <summary>How many would take the address before this host. One that has just gone missing counts: it may only be cut off.</summary>
    public int Ahead(IPAddress address, Standing standing, long? holder) =>
        All.Count(peer =>
            peer.Last.Sender != holder
            && clock.Since(peer.KnownAt) < ForgetAfter
            && (peer.Standings.GetValueOrDefault(address).Rank, peer.Last.Sender).CompareTo((standing.Rank, own)) > 0
        );

    /// <summary>How many are heard that come before this host, also if it were to prove a reach like theirs.</summary>
    public int Better(IPAddress address, Standing standing) =>
        Heard.Count(peer =>
            peer.Standings.TryGetValue(address, out var theirs)
            && theirs.Reach > Reach.None
            && theirs.Network >= standing.Network
            && (theirs.Fitness, peer.Last.Sender).CompareTo((standing.Fitness, own)) > 0
        );
}
