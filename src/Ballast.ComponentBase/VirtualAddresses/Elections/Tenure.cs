namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>One host's time as the holder of an address: whether it gives way to a rival, and when it tells the neighbours.</summary>
/// <remarks>
/// After a partition there can be two holders: A in term 4, and B in term 5. When they hear each other, only A, the earlier one, decides,
/// so they never both give way. If A's claim is not the stronger, it lets go. If it is, A moves to term 6. Now B is the earlier one, comes
/// to the same result, and lets go.
/// </remarks>
internal sealed class Tenure(uint term, Claims claims, LinkView view)
{
    /// <summary>Long enough for two holders to meet after a fault has ended.</summary>
    private const int DoubtLasts = 2000;

    /// <summary>Time for a rival's claim to come, and to win, before the neighbours are told.</summary>
    private const int ClaimsMeet = 600;

    private const int RepeatAfter = 1000;

    /// <summary>So many announcements in a row are the heartbeats of a rival that does not hear this host's.</summary>
    private const int Insistent = 5;

    private readonly ElectionClock _clock = view.Clock;

    /// <summary>When this host last had a reason to think that its clients may have gone to another.</summary>
    private long _doubtedAt = term == 0 || view.Peers.AreMostlyMissing ? view.Clock.Now : ElectionClock.Never;

    /// <summary>It took the address while it missed most peers, and still misses them. The old holder may well be alive.</summary>
    private bool _isUnconfirmed = view.Peers.AreMostlyMissing;

    private int _repeatsLeft;

    /// <summary>How many announcements of a rival have come in a row.</summary>
    private int _diversions;

    /// <summary>When to announce once more, because an announcement at the takeover, or during a doubt, may have been lost.</summary>
    private long _remindAt = view.Clock.Now + 3 * DoubtLasts;

    public uint Term { get; private set; } = term;

    /// <summary>When the neighbours are to be told next; null if they know.</summary>
    public long? AnnounceAt { get; private set; }

    /// <summary>The takeover has not been announced yet, so the neighbours still send to another host.</summary>
    public bool IsUnannounced { get; private set; }

    public Claim Claim(Standing own, ushort sequence) =>
        new(view.Link.Hardware, Term, sequence, own, IsUncontested: _clock.Since(_doubtedAt) >= DoubtLasts);

    /// <summary>Called in each tick.</summary>
    /// <returns>False if this host must let the address go.</returns>
    public bool Defend(Standing own)
    {
        var isDiverted = claims.DivertedAt == _clock.Now;
        UpdateDoubt(own, isDiverted);

        // Rivals that are known only by their announcements.
        if (claims.Legacy is { } legacy && (_clock.HasHung || LosesTo(legacy, own)))
            return false;
        CountDiversions(isDiverted);
        if (_diversions >= Insistent)
        {
            claims.Unheard.NoteInsistence();
            return !LosesTo(claims.Diversion!, own);
        }

        // Rivals whose claims have come.
        foreach (var rival in claims.New)
        {
            var ours = Claim(own, sequence: 0);
            if (!rival.IsLaterThan(ours))
                continue;
            if (!ours.IsStrongerThan(rival))
                return false;
            Term = rival.Term + 1;
        }

        if (isDiverted)
            AnnounceAgain();
        return true;
    }

    /// <summary>Plans an announcement, and two repeats in case it is lost.</summary>
    /// <param name="isFirst">
    /// Whether this host was the best candidate. A later one waits a moment: the best may only have been slow, and have just taken it too.
    /// </param>
    public void AnnounceTakeover(bool isFirst)
    {
        AnnounceAt = isFirst ? _clock.Now : _clock.Now + ClaimsMeet;
        IsUnannounced = true;
        _repeatsLeft = 2;
    }

    /// <summary>Calls back the neighbours that have followed a rival.</summary>
    public void AnnounceAgain()
    {
        AnnounceAt ??= _clock.Now + ClaimsMeet;
        _repeatsLeft = Math.Max(_repeatsLeft, 1);
    }

    /// <summary>
    /// Plans an announcement for a neighbour that has missed the takeover. A host that may be the second of two holders stays quiet, or
    /// their clients would go back and forth.
    /// </summary>
    public void Remind(Standing own)
    {
        _remindAt = long.MaxValue;
        var serves = own.Fitness > Fitness.Unfit && own.ReachesRouter;
        var mayBeSecondHolder = view.Peers.IsInMinority || _isUnconfirmed;
        if (serves && !mayBeSecondHolder)
            AnnounceAt ??= _clock.Now;
    }

    public void Announced()
    {
        IsUnannounced = false;
        if (_repeatsLeft == 0)
        {
            AnnounceAt = null;
            return;
        }
        _repeatsLeft--;
        AnnounceAt = _clock.Now + RepeatAfter;
    }

    private void UpdateDoubt(Standing own, bool isDiverted)
    {
        var mayBeCutOff = view.Peers.AreMostlyMissing || own.Reach == Reach.None || !own.ReachesRouter;
        if (isDiverted || _clock.HasHung || mayBeCutOff)
        {
            _doubtedAt = _clock.Now;
            _remindAt = _clock.Now + DoubtLasts;
        }
        if (_clock.Now >= _remindAt)
            Remind(own);
        if (!view.Peers.AreMostlyMissing)
            _isUnconfirmed = false;
    }

    private void CountDiversions(bool isDiverted)
    {
        if (isDiverted)
            _diversions++;
        else if (_clock.Since(claims.DivertedAt) >= ElectionClock.Late)
            _diversions = 0;
    }

    /// <summary>The rule of 0.10.0, which the other host follows: the fit one wins, and then the greater MAC address.</summary>
    private bool LosesTo(Announcement rival, Standing own)
    {
        if (own.Fitness == Fitness.None)
            return true;
        if (rival.IsFit != own.IsFit)
            return rival.IsFit;
        return rival.Sender > view.Link.Hardware;
    }
}
