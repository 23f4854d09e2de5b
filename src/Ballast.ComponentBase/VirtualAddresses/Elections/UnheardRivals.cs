namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>
/// The candidates for one address of which nothing gets through but the announcements that neighbours follow. They most likely hear no
/// more of this host, and would take the address again and again. So a holder uses those as its heartbeats, as 0.10.0 did.
/// </summary>
internal sealed class UnheardRivals(LinkView view)
{
    /// <summary>A standby among them is silent, so nothing tells when it is gone.</summary>
    private const int ForgetAfter = 3_600_000;

    private const int MostRivals = 64;

    private readonly Dictionary<long, (bool IsRepeated, long At)> _rivals = [];
    private long _insistedAt = ElectionClock.Never;

    /// <summary>They are forgotten only where the heartbeats of others do arrive.</summary>
    public bool Exist =>
        view.Clock.Since(_insistedAt) < ForgetAfter
        || _rivals.Values.Any(rival => rival.IsRepeated && (!view.Peers.HasHeardAny || view.Clock.Since(rival.At) < ForgetAfter));

    /// <summary>A single one may have slipped through just as a fault ended.</summary>
    public void Note(Announcement announcement)
    {
        var isKnown = _rivals.ContainsKey(announcement.Sender);
        if (announcement.IsQuiet || view.Peers.Hears(announcement.Sender))
            _rivals.Remove(announcement.Sender);
        else if (isKnown || _rivals.Count < MostRivals)
            _rivals[announcement.Sender] = (isKnown, view.Clock.Now);
    }

    public void Note(Heartbeat heartbeat)
    {
        if (!heartbeat.IsRelayed)
            _rivals.Remove(heartbeat.Sender);
    }

    /// <summary>A rival whose heartbeats do arrive takes this host for such a one: only this host's port filters.</summary>
    public void NoteInsistence() => _insistedAt = view.Clock.Now;
}
