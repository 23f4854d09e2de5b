namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What a host knows of other holders of one address: from them, from peers that hear them, and from their kernels.</summary>
internal sealed class Claims(LinkView view)
{
    /// <summary>The timeout for a holder that is heard only through relays. Those are tried in turn, and only some forward.</summary>
    public const int RelayedTimeout = 3000;

    /// <summary>
    /// Peers repeat the claims that they hear. One whose sequence number is at most this far behind the last is such an echo, and no sign
    /// of life. Any other number is new, or that of a new process.
    /// </summary>
    private const int OldestEcho = 64;

    /// <summary>The newest claim of each holder: one that came by broadcast, and one that came through a relay.</summary>
    private readonly List<Entry> _entries = [];

    private readonly ElectionClock _clock = view.Clock;
    private Claim? _lastBroadcast;
    private Announcement? _lastAnnouncement;
    private long _lastAnnouncementAt;

    /// <summary>The last announcement closely followed another, and its sender sends no heartbeats.</summary>
    private bool _areAnnouncementsHeartbeats;

    public UnheardRivals Unheard { get; } = new(view);

    /// <summary>Where the holder's timeout counts from: when one was last heard of, or else when this host began to wait for one.</summary>
    public long HeardAt { get; private set; } = view.Clock.Now;

    /// <summary>Whether the last claim that counted came through a relay.</summary>
    public bool IsOnlyRelayed { get; private set; }

    public uint LatestTerm { get; private set; }

    /// <summary>Its MAC address; null if no holder was ever heard of.</summary>
    public long? LastHolder { get; private set; }

    /// <summary>When a kernel last answered for the address. It does so while no process is there to claim it.</summary>
    public long KernelAt { get; private set; } = ElectionClock.Never;

    /// <summary>When another host last led the neighbours to itself.</summary>
    public long DivertedAt { get; private set; } = ElectionClock.Never;

    /// <summary>The announcement that did so.</summary>
    public Announcement? Diversion { get; private set; }

    /// <summary>The announcement of a holder that sends no heartbeats: it is of 0.10.0 or older, or the network drops them.</summary>
    public Announcement? Legacy =>
        _areAnnouncementsHeartbeats && _clock.Since(_lastAnnouncementAt) < ElectionClock.Late ? _lastAnnouncement : null;

    /// <summary>The claims that have come in this tick.</summary>
    public IEnumerable<Claim> New => _entries.Where(entry => entry.IsHeld && entry.At == _clock.Now).Select(entry => entry.Claim);

    /// <summary>The claims of the holders that seem alive.</summary>
    public IEnumerable<Claim> Live => _entries.Where(IsLive).Select(entry => entry.Claim);

    /// <summary>What to tell the peers, of which one may not hear the holder.</summary>
    public Claim? ToPassOn
    {
        get
        {
            var heardDirectly = _entries.Where(entry => !entry.IsRelayed && IsLive(entry));
            return heardDirectly.MaxBy(entry => (entry.Claim.Term, entry.Claim.Holder))?.Claim;
        }
    }

    /// <param name="heartbeat">A peer's.</param>
    /// <param name="claim">The claim in it. Null if it has none, or this host's own.</param>
    public void Note(Heartbeat heartbeat, Claim? claim)
    {
        Unheard.Note(heartbeat);
        if (!heartbeat.IsRelayed && _lastAnnouncement?.Sender == heartbeat.Sender)
        {
            // It does send heartbeats, so it is no legacy holder.
            _lastAnnouncement = null;
            _areAnnouncementsHeartbeats = false;
        }
        _entries.RemoveAll(entry => _clock.Since(entry.At) > OldestEcho * ElectionClock.HeartbeatInterval);

        // A heartbeat without a claim of its sender means that the sender has released the address.
        if (claim?.Holder != heartbeat.Sender)
        {
            foreach (var entry in _entries.Where(entry => entry.Claim.Holder == heartbeat.Sender))
                entry.IsHeld = false;
        }
        if (claim is not null)
            NoteClaim(heartbeat, claim.Value);
    }

    public void Note(Announcement announcement)
    {
        Unheard.Note(announcement);
        var followsAnother = _lastAnnouncement is not null && _clock.Since(_lastAnnouncementAt) < ElectionClock.Timeout;
        _areAnnouncementsHeartbeats = followsAnother && !view.Peers.IsAlive(announcement.Sender);
        _lastAnnouncement = announcement;
        _lastAnnouncementAt = _clock.Now;

        HeardAt = _clock.Now;
        LastHolder = announcement.Sender;
        if (!announcement.IsQuiet)
        {
            DivertedAt = _clock.Now;
            Diversion = announcement;
        }
    }

    public void Note(NeighbourReply reply)
    {
        LastHolder ??= reply.Sender;
        KernelAt = _clock.Now;
    }

    /// <summary>A host's kernel has answered for another address. If it has kept that one, it has kept all.</summary>
    public void NoteKernelOf(long host)
    {
        if (host == LastHolder)
            KernelAt = _clock.Now;
    }

    /// <summary>Gives the next holder the whole timeout to be heard.</summary>
    public void RestartTimeout() => HeardAt = _clock.Now;

    private void NoteClaim(Heartbeat heartbeat, Claim claim)
    {
        var known = _entries.Find(entry => entry.Claim.Holder == claim.Holder && entry.IsRelayed == heartbeat.IsRelayed);
        if (known is not null)
        {
            var behind = (ushort)(known.Claim.Sequence - claim.Sequence); // The numbers wrap around.
            var isEcho = claim.Holder != heartbeat.Sender && behind <= OldestEcho;
            if (isEcho)
                return;
            _entries.Remove(known);
        }
        _entries.Add(new Entry(claim, heartbeat.IsRelayed, _clock.Now));
        LatestTerm = Math.Max(LatestTerm, claim.Term);
        LastHolder = claim.Holder;

        if (!heartbeat.IsRelayed)
            _lastBroadcast = claim;
        else if (IsOutvoted(claim))
            return;
        HeardAt = _clock.Now;
        IsOnlyRelayed = heartbeat.IsRelayed;
    }

    private bool IsLive(Entry entry)
    {
        if (!entry.IsHeld)
            return false;
        if (entry.IsRelayed)
            return !IsOutvoted(entry.Claim) && _clock.Since(entry.At) < RelayedTimeout;
        return _clock.Since(entry.At) < ElectionClock.Timeout;
    }

    /// <summary>
    /// Whether a relayed claim is to be ignored. We used to hear this holder's broadcasts, and still hear most other peers. So it is the
    /// holder that is cut off from the cluster, even if a relay and its clients reach it.
    /// </summary>
    private bool IsOutvoted(Claim relayed)
    {
        var wasBroadcast = _lastBroadcast is { } last && last.Holder == relayed.Holder && last.Term == relayed.Term;
        var isBetterConnected = relayed.Standing.Network > view.Reachability.Standing.Network;
        return wasBroadcast && !view.Peers.AreMostlyMissing && !isBetterConnected;
    }

    private sealed record Entry(Claim Claim, bool IsRelayed, long At)
    {
        /// <summary>False once its holder has released the address. The entry stays, so that its echoes are recognized.</summary>
        public bool IsHeld { get; set; } = true;
    }
}
