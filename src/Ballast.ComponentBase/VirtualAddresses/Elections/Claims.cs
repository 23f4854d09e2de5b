namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>What a host knows of other holders of one address: from them, from peers that hear them, and from their kernels.</summary>
internal sealed class Claims(LinkView view)
{
    /// <summary>Relays are tried in turn, and only some of them forward.</summary>
    public const int RelayedSilence = 3000;

    /// <summary>A sequence number that is at most this far behind is an echo. Any other is new, or of a new process.</summary>
    private const int OldestEcho = 64;

    private readonly List<Entry> _entries = [];
    private readonly ElectionClock _clock = view.Clock;
    private Claim? _broadcast;
    private (Announcement? Last, int Count, long At) _announced;

    public UnheardRivals Unheard { get; } = new(view);

    public long HeardAt { get; private set; } = view.Clock.Now;

    public bool IsOnlyRelayed { get; private set; }

    public uint LatestTerm { get; private set; }

    public long? LastHolder { get; private set; }

    /// <summary>When a kernel last answered for the address. It does so while no process is there to claim it.</summary>
    public long KernelAt { get; private set; } = ElectionClock.Never;

    /// <summary>When another host last led the neighbours to itself.</summary>
    public long DivertedAt { get; private set; } = ElectionClock.Never;

    /// <summary>The announcement that did so.</summary>
    public Announcement? Diversion { get; private set; }

    /// <summary>The word of a holder that sends no heartbeats: it is of 0.10.0 or older, or the network drops them.</summary>
    public Announcement? Legacy => _announced.Count > 1 && _clock.Since(_announced.At) < ElectionClock.Late ? _announced.Last : null;

    /// <summary>Those that have come in this tick.</summary>
    public IEnumerable<Claim> New => from entry in _entries where entry.IsHeld && entry.At == _clock.Now select entry.Claim;

    /// <summary>Those of the holders that seem alive.</summary>
    public IEnumerable<Claim> Live =>
        from entry in _entries
        where entry.IsHeld && !(entry.IsRelayed && IsOutvoted(entry.Claim))
        where _clock.Since(entry.At) < (entry.IsRelayed ? RelayedSilence : ElectionClock.Silence)
        select entry.Claim;

    /// <summary>What to tell the peers, of which one may not hear the holder.</summary>
    public Claim? ToPassOn =>
        _entries
            .Where(entry => entry is { IsHeld: true, IsRelayed: false } && _clock.Since(entry.At) < ElectionClock.Silence)
            .MaxBy(entry => (entry.Claim.Term, entry.Claim.Holder))
            ?.Claim;

    /// <param name="claim">Null if the heartbeat has none, or this host's own.</param>
    public void Note(Heartbeat heartbeat, Claim? claim)
    {
        Unheard.Note(heartbeat);
        if (!heartbeat.IsRelayed && _announced.Last?.Sender == heartbeat.Sender)
            _announced = default;
        _entries.RemoveAll(entry => _clock.Since(entry.At) > OldestEcho * ElectionClock.Beat);
        foreach (var released in _entries.Where(entry => entry.Claim.Holder == heartbeat.Sender && claim?.Holder != heartbeat.Sender))
            released.IsHeld = false;
        if (claim is not { } heard)
            return;
        var known = _entries.Find(entry => entry.Claim.Holder == heard.Holder && entry.IsRelayed == heartbeat.IsRelayed);
        if (known is not null && heard.Holder != heartbeat.Sender && (ushort)(known.Claim.Sequence - heard.Sequence) <= OldestEcho)
            return;
        _entries.Remove(known!);
        _entries.Add(new(heard, heartbeat.IsRelayed, _clock.Now));
        LatestTerm = Math.Max(LatestTerm, heard.Term);
        LastHolder = heard.Holder;
        _broadcast = heartbeat.IsRelayed ? _broadcast : heard;
        if (!heartbeat.IsRelayed || !IsOutvoted(heard))
        {
            HeardAt = _clock.Now;
            IsOnlyRelayed = heartbeat.IsRelayed;
        }
    }

    public void Note(Announcement announcement)
    {
        Unheard.Note(announcement);
        var goesOn = _announced.Last is not null && _clock.Since(_announced.At) < ElectionClock.Silence;
        _announced = (announcement, goesOn && !view.Peers.Hears(announcement.Sender) ? 2 : 1, _clock.Now);
        HeardAt = _clock.Now;
        LastHolder = announcement.Sender;
        if (!announcement.IsQuiet)
        {
            DivertedAt = _clock.Now;
            Diversion = announcement;
        }
    }

    public void Note(NeighbourReply reply) => NoteKernelOf(LastHolder ??= reply.Sender);

    /// <summary>A kernel that has kept one of its addresses has kept them all.</summary>
    public void NoteKernelOf(long host)
    {
        if (host == LastHolder)
            KernelAt = _clock.Now;
    }

    /// <summary>Silence counts from now on.</summary>
    public void Restart() => HeardAt = _clock.Now;

    /// <summary>A holder that the majority has ceased to hear is cut off from the cluster, even if its clients reach it.</summary>
    private bool IsOutvoted(Claim relayed) =>
        !view.Peers.AreMostlyMissing
        && (relayed.Holder, relayed.Term) == (_broadcast?.Holder, _broadcast?.Term)
        && relayed.Standing.Network <= view.Reachability.Standing.Network;

    private sealed record Entry(Claim Claim, bool IsRelayed, long At)
    {
        public bool IsHeld { get; set; } = true;
    }
}
