using System.Net;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>Decides when a host that does not hold an address takes it.</summary>
internal sealed class Standby(IPAddress address, Candidacy candidacy, Claims claims, LinkView view)
{
    /// <summary>What each better candidate gets to make its claim known, also through a third host. VRRP calls it the skew time.</summary>
    private const int Skew = 1000;

    private const int MostSkews = 3;

    /// <summary>After a fault of the whole network, the holder gets this long to prove what a standby has proven.</summary>
    private const int Steady = 3000;

    /// <summary>A holder that stays unfit so long, beside a host that stays fit, has not just been unlucky.</summary>
    private const int LongUnfit = 10_000;

    private readonly ElectionClock _clock = view.Clock;
    private long? _betterSince;
    private long? _entitledSince;
    private long _missedAt = ElectionClock.Never;
    private int _turn;

    /// <summary>A takeover may be near.</summary>
    public bool IsAlert => _betterSince is not null || _clock.Since(SignOfLifeAt) > ElectionClock.Beat;

    /// <summary>No candidate comes before this host.</summary>
    public bool IsFirst => _turn == 0;

    /// <summary>When it last asked for the holder's kernel.</summary>
    public long ProbedAt { get; set; } = ElectionClock.Never;

    /// <summary>Later candidates have more time, and ask less often: all answers come from one port of a switch.</summary>
    public bool NeedsProbe => AwaitsRestart && _clock.Since(SignOfLifeAt) > ElectionClock.Beat + _turn;

    private bool AwaitsRestart => candidacy.Grace?.Lasts(TimeSpan.FromMilliseconds(_clock.Since(claims.HeardAt))) == true;

    private long SignOfLifeAt => AwaitsRestart ? Math.Max(claims.HeardAt, claims.KernelAt) : claims.HeardAt;

    /// <summary>The more peers a host misses, the longer it tries to reach them through third hosts.</summary>
    private int Silence =>
        claims.IsOnlyRelayed || (view.Peers.AreMostlyMissing && (view.Peers.Missing.Count > 1 || claims.LastHolder is null))
            ? Claims.RelayedSilence
        : view.Peers.AreMostlyMissing ? 1000
        : AwaitsRestart ? 800 // for two probes
        : ElectionClock.Silence;

    /// <summary>To be asked in each tick.</summary>
    /// <returns>Why it takes the address now; null if it does not.</returns>
    public string? ReasonToTake(Standing own)
    {
        var holder = HoldersStanding(own);
        _missedAt = _clock.Since(claims.HeardAt) >= ElectionClock.Silence ? _clock.Now : _missedAt;
        _betterSince = own.Rank > holder?.Rank ? _betterSince ?? _clock.Now : null;
        _turn = IsAlert ? Skew * Math.Min(view.Peers.Ahead(address, own, claims.LastHolder), MostSkews) : 0;
        var reason =
            own.Rank == 0 || _clock.HasHung ? null
            : IsVacant() ? "no holder is heard"
            : _betterSince is { } since ? ReasonToPreempt(own, holder!.Value, since)
            : null;
        _entitledSince = reason is null ? null : _entitledSince ?? _clock.Now;
        if (_entitledSince is not { } entitled || _clock.Since(entitled) < _turn)
            return null;
        _entitledSince = _betterSince = null;
        return reason;
    }

    private bool IsVacant() =>
        view.Reachability.AnsweredFor(SignOfLifeAt) >= Silence
        // Not all of that without a break, or a standby on an unsteady link would never take over.
        && (claims.LastHolder is null || _clock.Since(SignOfLifeAt) >= Silence + view.ExtraGrace)
        && view.Reachability.IsProvenAfter(SignOfLifeAt + ElectionClock.Late)
        && (!AwaitsRestart || claims.LastHolder is not null || (ProbedAt >= 0 && _clock.Since(ProbedAt) > 0));

    private string? ReasonToPreempt(Standing own, Standing holder, long since)
    {
        if (view.Reachability.AnsweredFor(ElectionClock.Never) == 0)
            return null;
        if (holder.Fitness == Fitness.None)
            return "its holder hands it on";
        if (IsExcused(own, holder, since))
            return null;
        if (own.Fitness > holder.Fitness && (candidacy.IsPrompt() || _clock.Since(since) >= LongUnfit))
            return "its holder is less fit";
        return own.Network > holder.Network && view.Reachability.SteadyFor >= Steady && view.Reachability.IsProvenAfter(since)
            ? "its holder loses packets"
            : null;
    }

    /// <summary>After a pause, a holder has to prove everything again. And this host may yet notice the same trouble.</summary>
    private bool IsExcused(Standing own, Standing holder, long since) =>
        _clock.Since(_missedAt) < Math.Min(view.ExtraGrace, LongUnfit)
        || (
            holder.Fitness == Fitness.Unfit && own.Network <= holder.Network && _clock.Since(since) < candidacy.UnfitGrace.TotalMilliseconds
        );

    /// <summary>An announcement only says whether its sender is as fit as can be.</summary>
    private Standing? HoldersStanding(Standing own) =>
        claims.Legacy is { } legacy
            ? own with
            {
                Fitness = legacy.IsFit ? Fitness.Fit : Fitness.Backup,
            }
            : claims.Live.Select(claim => (Standing?)claim.Standing).MaxBy(standing => standing?.Rank);
}
