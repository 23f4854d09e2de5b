namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>One host's time as the holder of an address: whether it gives way to a rival, and when it tells the neighbours.</summary>
internal sealed class Tenure(uint term, Claims claims, LinkView view)
{
    /// <summary>Long enough for two holders to meet after a fault has ended.</summary>
    private const int DoubtLasts = 2000;

    /// <summary>Time for a rival's claim to come, and to win, before the neighbours are told.</summary>
    private const int ClaimsMeet = 600;

    /// <summary>So many announcements in a row are the heartbeats of a rival that does not hear this host's.</summary>
    private const int Insistent = 5;

    private readonly ElectionClock _clock = view.Clock;
    private long _doubtedAt = term == 0 || view.Peers.AreMostlyMissing ? view.Clock.Now : ElectionClock.Never;
    private bool _isUnconfirmed = view.Peers.AreMostlyMissing;
    private int _repeats;
    private int _diversions;

    /// <summary>An announcement at the takeover, or during a doubt, may have been lost.</summary>
    private long _remindAt = view.Clock.Now + 3 * DoubtLasts;

    public uint Term { get; private set; } = term;

    /// <summary>When the neighbours are to be told next; null if they know.</summary>
    public long? AnnounceAt { get; private set; }

    /// <summary>They still send to another host.</summary>
    public bool IsUnannounced { get; private set; }

    public Claim Claim(Standing own, ushort sequence) =>
        new(view.Link.Hardware, Term, sequence, own, IsUncontested: _clock.Since(_doubtedAt) >= DoubtLasts);

    /// <summary>Of two holders only the earlier decides, so they never both give way.</summary>
    /// <returns>False if this host must let the address go.</returns>
    public bool Defend(Standing own)
    {
        var isDiverted = claims.DivertedAt == _clock.Now;
        if (isDiverted || _clock.HasHung || view.Peers.AreMostlyMissing || own.Reach == Reach.None || !own.ReachesRouter)
            (_doubtedAt, _remindAt) = (_clock.Now, _clock.Now + DoubtLasts);
        if (_clock.Now >= _remindAt)
            Remind(own);
        _isUnconfirmed &= view.Peers.AreMostlyMissing;
        if (claims.Legacy is { } legacy && (_clock.HasHung || LosesTo(legacy, own)))
            return false;
        _diversions =
            isDiverted ? _diversions + 1
            : _clock.Since(claims.DivertedAt) < ElectionClock.Late ? _diversions
            : 0;
        if (_diversions >= Insistent)
        {
            claims.Unheard.NoteInsistence();
            return !LosesTo(claims.Diversion!, own);
        }
        foreach (var rival in claims.New)
        {
            var claim = Claim(own, sequence: 0);
            if (rival.IsLaterThan(claim) && !claim.IsStrongerThan(rival))
                return false;
            if (rival.IsLaterThan(claim))
                Term = rival.Term + 1;
        }
        if (isDiverted)
            AnnounceAgain();
        return true;
    }

    /// <summary>And twice more, in case that is lost.</summary>
    /// <param name="isFirst">
    /// A later candidate waits a moment: the one before it may only have been slow, and have just taken it too.
    /// </param>
    public void AnnounceTakeover(bool isFirst)
    {
        AnnounceAt = _clock.Now + (isFirst ? 0 : ClaimsMeet);
        IsUnannounced = true;
        _repeats = 2;
    }

    /// <summary>Some neighbours have followed a rival.</summary>
    public void AnnounceAgain() => (AnnounceAt, _repeats) = (AnnounceAt ?? _clock.Now + ClaimsMeet, Math.Max(_repeats, 1));

    /// <summary>
    /// For a neighbour that has missed the takeover. A host that may be the second of two holders stays quiet, or their clients would go
    /// back and forth.
    /// </summary>
    public void Remind(Standing own)
    {
        _remindAt = long.MaxValue;
        if (own is { Fitness: > Fitness.Unfit, ReachesRouter: true } && !view.Peers.IsInMinority && !_isUnconfirmed)
            AnnounceAt ??= _clock.Now;
    }

    public void Announced()
    {
        AnnounceAt = _repeats > 0 ? _clock.Now + 1000 : null;
        IsUnannounced = false;
        _repeats = Math.Max(0, _repeats - 1);
    }

    /// <summary>The rule of 0.10.0, which the other host follows.</summary>
    private bool LosesTo(Announcement legacy, Standing own) =>
        own.Fitness == Fitness.None || (legacy.IsFit, legacy.Sender).CompareTo((own.IsFit, view.Link.Hardware)) > 0;
}
