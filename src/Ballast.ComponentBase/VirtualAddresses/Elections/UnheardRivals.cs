namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Notices a network that drops heartbeats and quiet announcements, and passes only real announcements.</summary>
/// <remarks>
/// There, a standby hears nothing of the holder, takes the address, and announces it. The holder hears that announcement and nothing else
/// of the rival. To keep the rival from taking the address again and again, it then uses real announcements as heartbeats, as 0.10.0 did.
/// </remarks>
internal sealed class UnheardRivals(LinkView view)
{
    /// <summary>A rival that has become a standby sends nothing that reaches us, so we cannot tell when it is gone.</summary>
    private const int ForgetAfter = 3_600_000;

    private const int MostRivals = 64;

    private readonly Dictionary<long, (bool IsRepeated, long At)> _rivals = [];
    private long _insistedAt = ElectionClock.Never;

    public bool Exist
    {
        get
        {
            if (view.Clock.Since(_insistedAt) < ForgetAfter)
                return true;

            // If no heartbeat has ever arrived, the whole link filters them, and a rival is never forgotten.
            var neverForgets = !view.Peers.HasHeardAny;
            return _rivals.Values.Any(rival => rival.IsRepeated && (neverForgets || view.Clock.Since(rival.At) < ForgetAfter));
        }
    }

    /// <summary>A rival counts from its second announcement. A single one may have slipped through just as a fault ended.</summary>
    public void Note(Announcement announcement)
    {
        var isKnown = _rivals.ContainsKey(announcement.Sender);
        if (announcement.IsQuiet || view.Peers.IsAlive(announcement.Sender))
            _rivals.Remove(announcement.Sender);
        else if (isKnown || _rivals.Count < MostRivals)
            _rivals[announcement.Sender] = (IsRepeated: isKnown, At: view.Clock.Now);
    }

    public void Note(Heartbeat heartbeat)
    {
        if (!heartbeat.IsRelayed)
            _rivals.Remove(heartbeat.Sender);
    }

    /// <summary>A rival keeps announcing although we hear its heartbeats. So it does not hear ours: our port filters them.</summary>
    public void NoteInsistence() => _insistedAt = view.Clock.Now;
}
