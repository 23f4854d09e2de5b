using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Decides when a host that does not hold an address takes it.</summary>
/// <remarks>
/// It needs a reason: the address is vacant, or its holder is worse than this host. The reason must then last while the better candidates
/// get their turns. So the best one takes the address at once, the second after a second, and so on.
/// </remarks>
internal sealed class Standby(IPAddress address, Candidacy candidacy, Claims claims, LinkView view)
{
    /// <summary>What each better candidate gets to make its claim known, also through a third host. VRRP calls it the skew time.</summary>
    private const int Skew = 1000;

    private const int MostSkews = 3;

    /// <summary>
    /// A better network counts only when it has been steady this long. After a fault of the whole network, one host is always the first
    /// to get answers again.
    /// </summary>
    private const int Steady = 3000;

    /// <summary>A holder that stays unfit so long, beside a host that stays fit, has not just been unlucky.</summary>
    private const int LongUnfit = 10_000;

    private readonly ElectionClock _clock = view.Clock;

    /// <summary>Since when this host has a better standing than the holder.</summary>
    private long? _betterSince;

    /// <summary>Since when this host has a reason to take the address.</summary>
    private long? _hasReasonSince;

    /// <summary>When the holder had last timed out.</summary>
    private long _holderMissedAt = ElectionClock.Never;

    /// <summary>How long this host waits for better candidates.</summary>
    private int _delay;

    /// <summary>A takeover may be near.</summary>
    public bool IsAlert => _betterSince is not null || _clock.Since(SignOfLifeAt) > ElectionClock.HeartbeatInterval;

    /// <summary>No candidate comes before this host.</summary>
    public bool IsFirst => _delay == 0;

    /// <summary>When it last asked whether the holder's kernel still has the address.</summary>
    public long ProbedAt { get; set; } = ElectionClock.Never;

    public bool HasProbed => ProbedAt >= 0;

    /// <summary>Later candidates have more time, and ask less often: all answers come from one port of a switch.</summary>
    public bool NeedsProbe => AwaitsRestart && _clock.Since(SignOfLifeAt) > ElectionClock.HeartbeatInterval + _delay;

    /// <summary>Whether the holder's process may only be restarting, so that answers of its kernel count as signs of life.</summary>
    private bool AwaitsRestart => candidacy.Grace?.Lasts(TimeSpan.FromMilliseconds(_clock.Since(claims.HeardAt))) == true;

    private long SignOfLifeAt => AwaitsRestart ? Math.Max(claims.HeardAt, claims.KernelAt) : claims.HeardAt;

    /// <summary>To be asked in each tick.</summary>
    /// <returns>Why it takes the address now; null if it does not.</returns>
    public string? ReasonToTake(Standing own)
    {
        var holder = HoldersStanding(own);
        if (_clock.Since(claims.HeardAt) >= ElectionClock.Timeout)
            _holderMissedAt = _clock.Now;
        if (own.Rank > holder?.Rank)
            _betterSince ??= _clock.Now;
        else
            _betterSince = null;

        var ahead = IsAlert ? view.Peers.CountAhead(address, own, claims.LastHolder) : 0;
        _delay = Skew * Math.Min(ahead, MostSkews);

        var reason = FindReason(own, holder);
        if (reason is null)
        {
            _hasReasonSince = null;
            return null;
        }
        _hasReasonSince ??= _clock.Now;
        if (_clock.Since(_hasReasonSince.Value) < _delay)
            return null;

        _hasReasonSince = null;
        _betterSince = null;
        return reason;
    }

    private string? FindReason(Standing own, Standing? holder)
    {
        if (own.Rank == 0 || _clock.HasHung)
            return null;
        if (IsVacant())
            return "no holder is heard";
        if (_betterSince is null)
            return null;
        return ReasonToPreempt(own, holder!.Value, _betterSince.Value);
    }

    private bool IsVacant()
    {
        var signOfLifeAt = SignOfLifeAt;
        var timeout = HolderTimeout();
        if (view.Reachability.AnsweredFor(since: signOfLifeAt) < timeout)
            return false;

        // The extra grace counts by the clock. If it needed answers without a gap too, a standby on a lossy link would never take over.
        var isHolderKnown = claims.LastHolder is not null;
        if (isHolderKnown && _clock.Since(signOfLifeAt) < timeout + view.ExtraGrace)
            return false;

        if (!view.Reachability.IsProvenAfter(signOfLifeAt + ElectionClock.Late))
            return false;

        // This host has never heard a holder, but one may be restarting right now. A probe must have had a tick to be answered.
        if (AwaitsRestart && !isHolderKnown)
            return HasProbed && _clock.Since(ProbedAt) > 0;
        return true;
    }

    /// <summary>The more peers a host misses, the likelier the fault is its own, and the longer it tries relays.</summary>
    private int HolderTimeout()
    {
        if (claims.IsOnlyRelayed)
            return Claims.RelayedTimeout;
        if (view.Peers.AreMostlyMissing)
        {
            var missesOnlyTheHolder = view.Peers.Missing.Count <= 1 && claims.LastHolder is not null;
            return missesOnlyTheHolder ? 1000 : Claims.RelayedTimeout;
        }
        if (AwaitsRestart)
            return 800; // Time for two probes.
        return ElectionClock.Timeout;
    }

    private string? ReasonToPreempt(Standing own, Standing holder, long betterSince)
    {
        if (!view.Reachability.IsAnswered)
            return null;
        if (holder.Fitness == Fitness.None)
            return "its holder hands it on";
        if (IsHolderInGrace(own, holder, betterSince))
            return null;

        var isFitter = own.Fitness > holder.Fitness;
        if (isFitter && (candidacy.IsPrompt() || _clock.Since(betterSince) >= LongUnfit))
            return "its holder is less fit";

        var isBetterConnected = own.Network > holder.Network;
        if (isBetterConnected && view.Reachability.SteadyFor >= Steady && view.Reachability.IsProvenAfter(betterSince))
            return "its holder loses packets";
        return null;
    }

    private bool IsHolderInGrace(Standing own, Standing holder, long betterSince)
    {
        // A holder that is back from a pause needs time to prove its standing again.
        if (_clock.Since(_holderMissedAt) < Math.Min(view.ExtraGrace, LongUnfit))
            return true;

        // What has made the holder unfit may be about to hit this host too.
        var isOnlyUnfit = holder.Fitness == Fitness.Unfit && own.Network <= holder.Network;
        return isOnlyUnfit && _clock.Since(betterSince) < candidacy.UnfitGrace.TotalMilliseconds;
    }

    /// <returns>The best of the live holders; null if there is none.</returns>
    private Standing? HoldersStanding(Standing own)
    {
        // An announcement only says whether its sender is fit. Its network is taken to be like ours.
        if (claims.Legacy is { } legacy)
            return own with { Fitness = legacy.IsFit ? Fitness.Fit : Fitness.Backup };
        return claims.Live.Select(claim => (Standing?)claim.Standing).MaxBy(standing => standing?.Rank);
    }
}
