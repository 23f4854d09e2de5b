namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Tells the neighbours where this host's addresses are, slowly enough for a switch that limits ARP.</summary>
internal sealed class Announcer(IReadOnlyList<AddressElection> elections, LinkView view)
{
    /// <summary>Each address is announced again this often. With more than ten addresses, they take turns, and each waits longer.</summary>
    private const int RemindEvery = 30_000;

    /// <summary>
    /// A peer that is cut off from us may take our addresses, and draw the neighbours. This long after we have lost a peer, it has done
    /// so if it is going to, and we call them back.
    /// </summary>
    private const int RemindAfterLoss = 8000;

    /// <summary>How long a sign of a 0.10.0 host counts. A standby of that release probes again after this time.</summary>
    private const int LegacyLasts = 30_000;

    private readonly ElectionClock _clock = view.Clock;
    private long _legacyAt = ElectionClock.Never;
    private long _remindedAt;
    private long _checkedAt;
    private int _reminders;

    /// <summary>How many takeovers are announced in each tick; zero if none is waiting.</summary>
    private int _takeoversPerTick;

    /// <summary>The addresses to announce now. A holder that has resigned or is cut off (rank 0) must draw nobody.</summary>
    private IEnumerable<AddressElection> Due =>
        elections.Where(election => election.Tenure?.AnnounceAt <= _clock.Now && election.Standing.Rank > 0);

    /// <summary>Some candidate sends no heartbeats, and so reads none.</summary>
    public void NoteLegacyHost() => _legacyAt = _clock.Now;

    /// <summary>Clients wait for these, so all go out within a second.</summary>
    public void SendTakeovers()
    {
        var waiting = Due.Where(election => election.Tenure!.IsUnannounced).ToList();
        if (waiting.Count == 0)
        {
            _takeoversPerTick = 0;
            return;
        }

        // A tenth of them, rounded up. The rate does not fall as the list gets shorter.
        _takeoversPerTick = Math.Max(_takeoversPerTick, (waiting.Count + 9) / 10);
        foreach (var election in waiting.Take(_takeoversPerTick))
            Send(election);
    }

    /// <returns>Whether it has sent one.</returns>
    public bool SendRepeat()
    {
        PlanReminders();
        if (_takeoversPerTick > 0)
            return false;
        var next = Due.MinBy(election => election.Tenure!.AnnounceAt);
        if (next is null)
            return false;
        Send(next);
        return true;
    }

    /// <summary>
    /// Candidates of 0.10.0, and those behind a filter, get no heartbeats. Announcements tell them that the holder lives.
    /// </summary>
    public void SendInPlaceOfHeartbeats()
    {
        foreach (var held in elections.Where(election => election.Tenure is not null))
        {
            // Neighbours ignore quiet announcements. Real ones are sent only if nothing else reaches some rival.
            var needsRealOnes = held.Claims.Unheard.Exist && held.Standing.Reach > Reach.None;

            // A standby of 0.10.0 probes before it takes a Service's address, so we notice it in time. It takes the endpoint unasked.
            var needsQuietOnes = !held.OutlivesProcess || _clock.Since(_legacyAt) < LegacyLasts;

            if (needsRealOnes || needsQuietOnes)
                view.Link.Announce(held.Address, held.Standing.IsFit, quietly: !needsRealOnes);
        }
    }

    private void PlanReminders()
    {
        var hasLostPeer = view.Peers.Missing.Any(peer => HasJustPassed(peer.KnownAt + RemindAfterLoss));
        _checkedAt = _clock.Now;
        var isRegularOneDue = _clock.Since(_remindedAt) >= RemindEvery / Math.Clamp(elections.Count, 1, 10);
        if (!hasLostPeer && !isRegularOneDue)
            return;

        _remindedAt = _clock.Now;
        var held = elections.Where(election => election.Tenure is not null).ToList();
        if (hasLostPeer)
        {
            foreach (var election in held)
                election.Tenure!.Remind(election.Standing);
        }
        else if (held.Count > 0)
        {
            var next = held[_reminders % held.Count];
            _reminders++;
            next.Tenure!.Remind(next.Standing);
        }
    }

    private bool HasJustPassed(long moment) => moment > _checkedAt && moment <= _clock.Now;

    private void Send(AddressElection election)
    {
        view.Link.Announce(election.Address, election.Standing.IsFit, quietly: false);
        election.Tenure!.Announced();
    }
}
