namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Tells the neighbours where this host's addresses are, slowly enough for a switch that limits ARP.</summary>
internal sealed class Announcer(IReadOnlyList<AddressElection> elections, LinkView view)
{
    /// <summary>For each of up to ten addresses. More take turns at that pace.</summary>
    private const int RemindEvery = 30_000;

    /// <summary>By then a peer that is cut off has taken what it was going to, and one that no longer serves knows it.</summary>
    private const int RemindAfterLoss = 8000;

    /// <summary>A standby of 0.10.0 asks again after that.</summary>
    private const int LegacyLasts = 30_000;

    private readonly ElectionClock _clock = view.Clock;
    private long _legacyAt = ElectionClock.Never;
    private long _remindedAt;
    private long _checkedAt;
    private int _reminders;
    private int _burst;

    /// <summary>A holder that resigns or is not answered must draw nobody.</summary>
    private IEnumerable<AddressElection> Due =>
        elections.Where(election => election.Tenure?.AnnounceAt <= _clock.Now && election.Standing.Rank > 0);

    /// <summary>Some candidate sends no heartbeats, and so reads none.</summary>
    public void NoteLegacyHost() => _legacyAt = _clock.Now;

    /// <summary>Clients wait for these, so all go out within a second.</summary>
    public void SendTakeovers()
    {
        var waiting = Due.Where(election => election.Tenure!.IsUnannounced).ToList();
        _burst = waiting.Count == 0 ? 0 : Math.Max(_burst, (waiting.Count + 9) / 10);
        foreach (var election in waiting.Take(_burst))
            Send(election);
    }

    /// <returns>Whether one was due.</returns>
    public bool SendRepeat()
    {
        PlanReminders();
        if (_burst > 0 || Due.MinBy(election => election.Tenure!.AnnounceAt) is not { } next)
            return false;
        Send(next);
        return true;
    }

    /// <summary>The heartbeats for candidates that get no others. Neighbours ignore them, unless nothing else gets through.</summary>
    public void SendInPlaceOfHeartbeats()
    {
        foreach (var held in elections.Where(election => election.Tenure is not null))
        {
            var isLoud = held.Claims.Unheard.Exist && held.Standing.Reach > Reach.None;
            if (isLoud || !held.OutlivesProcess || _clock.Since(_legacyAt) < LegacyLasts)
                view.Link.Announce(held.Address, held.Standing.IsFit, quietly: !isLoud);
        }
    }

    private void PlanReminders()
    {
        var hasLostPeer = view.Peers.Missing.Any(peer =>
            peer.KnownAt + RemindAfterLoss is var due && due > _checkedAt && due <= _clock.Now
        );
        _checkedAt = _clock.Now;
        if (!hasLostPeer && _clock.Since(_remindedAt) < RemindEvery / Math.Clamp(elections.Count, 1, 10))
            return;
        _remindedAt = _clock.Now;
        var held = elections.Where(election => election.Tenure is not null).ToList();
        foreach (var election in hasLostPeer || held.Count == 0 ? held : [held[_reminders++ % held.Count]])
            election.Tenure!.Remind(election.Standing);
    }

    private void Send(AddressElection election)
    {
        view.Link.Announce(election.Address, election.Standing.IsFit, quietly: false);
        election.Tenure!.Announced();
    }
}
