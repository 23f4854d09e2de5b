using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>
/// Keeps a virtual address on one of several hosts. The holder announces it several times a second, and a host that hears nothing takes
/// over. No external service is involved, so it works whatever happens to the API servers. The kernel expires the address of a hung or
/// killed holder shortly after another may have taken it; until then neighbours follow the latest announcement.
/// </summary>
/// <param name="vip">The address.</param>
/// <param name="link">The interface to add it to.</param>
/// <param name="isFit">As in <see cref="Claim.IsFit"/>.</param>
/// <param name="log">Logs when the address is acquired or released.</param>
public sealed class VirtualAddressHolder(VirtualAddress vip, IInterface link, Func<bool> isFit, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan AnnounceEvery = TimeSpan.FromMilliseconds(200);
    internal static readonly TimeSpan KeepEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Timers count coarser ticks than timestamps do, and may fire that much too soon.</summary>
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(10);

    /// <summary>The kernel counts whole seconds.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    /// <summary>Like <see cref="Silence"/>, for a host that is not fit itself: better than none, but others come first.</summary>
    internal static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(3);

    /// <summary>A holder that stays unfit so long, beside a host that stays fit, has not just been unlucky.</summary>
    private static readonly TimeSpan LongUnfit = TimeSpan.FromSeconds(10);

    /// <summary>So many announcements lead the neighbours to a new holder, even one that does not serve.</summary>
    private const int FirstAnnouncements = 3;

    private volatile bool _holds;
    private int _undisputedAnnouncements;
    private long _heardAt;
    private long _lookedAt;
    private long _announcedAt;
    private long? _fitterSince;

    /// <summary>Null if the address is not here.</summary>
    private long? _keptAt;

    /// <summary>
    /// Three announcements are missed. A client repeats its SYN after a second, and must find the next holder then, or it waits one or two
    /// more.
    /// </summary>
    public static TimeSpan ShortSilence { get; } = TimeSpan.FromMilliseconds(700);

    public static TimeSpan DefaultSilence { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The holder is presumed dead after this much silence.</summary>
    public TimeSpan Silence { get; init; } = DefaultSilence;

    /// <summary>
    /// Whether this host serves right now. While it does not, it announces quietly: it may be cut off from the other candidates, and
    /// neighbours that hear two holders would go back and forth between them.
    /// </summary>
    public Func<bool> Serves { get; init; } = () => true;

    /// <summary>
    /// Whether this host has served well for a while. Only then does it take the address at once from a holder that is not fit: when
    /// all are slow, one lucky check makes any of them fit.
    /// </summary>
    public Func<bool> IsPrompt { get; init; } = () => true;

    /// <summary>Null if the address is of no use without this process.</summary>
    public RestartGrace? Grace { get; init; }

    /// <summary>Whether to go on holding an address that an earlier process left.</summary>
    public bool Resumes { get; init; }

    public bool Holds => _holds;

    /// <summary>Runs until cancelled, then removes the address, unless <see cref="Grace"/> keeps it.</summary>
    /// <exception cref="Commands.UsageException">The kernel refuses, as it does while the interface is down.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            _holds = Resumes && link.WasLeft && await IsUndisputedAsync(cancel);
            if (!_holds)
                await link.RemoveAsync(cancel);
            _heardAt = _lookedAt = _announcedAt = time.GetTimestamp();
            while (true)
            {
                var own = link.Claim(isFit());
                Look(own);
                if (_holds)
                    await HoldAsync(own, cancel);
                else if (_keptAt is not null)
                    await LetGoAsync();
                else if (AwaitsRestart && time.GetElapsedTime(_announcedAt) > 1.5 * AnnounceEvery)
                    link.Probe();
                var untilSilent = Silence - time.GetElapsedTime(_heardAt) + TimerSlack;
                await Task.Delay(untilSilent > TimeSpan.Zero && untilSilent < AnnounceEvery ? untilSilent : AnnounceEvery, time, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            if (_holds && Grace?.IsEnding() != true)
                await HandOnAsync();
            else if (Grace?.IsEnding() == false)
                await link.RemoveAsync(CancellationToken.None); // it may have been about to resume
        }
    }

    private bool MayOutrank => IsPrompt() || (_fitterSince is { } since && time.GetElapsedTime(since) >= LongUnfit);

    private bool AwaitsRestart => Grace?.HolderMayHang() == false && time.GetElapsedTime(_announcedAt) < RestartGrace.Period;

    /// <summary>Another host may have taken the address while no process was here to hear of it.</summary>
    private async Task<bool> IsUndisputedAsync(CancellationToken cancel)
    {
        await Task.Delay(ShortSilence, time, cancel);
        return link.Heard() is null;
    }

    /// <summary>Resigns, and serves until another host has announced the address, so that a new connection always finds one.</summary>
    private async Task HandOnAsync()
    {
        link.Announce(isFit: false);
        var poll = new Poll(AnnounceEvery / 4, 2 * AnnounceEvery, time);
        await poll.UntilAsync(() => link.Heard() is not null, CancellationToken.None);
        await LetGoAsync();
    }

    /// <summary>Decides who holds the address, based on the others' announcements.</summary>
    private void Look(Claim own)
    {
        var (before, away) = (_lookedAt, time.GetElapsedTime(_lookedAt));
        var hung = away >= Silence;
        _lookedAt = time.GetTimestamp();
        // Whatever held this host up may have held up the holder too, as where both share a machine. That time is no silence.
        if (away > 2 * AnnounceEvery)
            _heardAt += _lookedAt - before - (long)(AnnounceEvery.TotalSeconds * time.TimestampFrequency);
        var other = link.Heard();
        if (_holds || !own.IsFit || other?.IsFit == true)
            _fitterSince = null;
        else if (other is not null)
            _fitterSince ??= _lookedAt;
        if (other is not null || _holds)
            _announcedAt = _lookedAt;
        else if (link.WasAnswered && AwaitsRestart)
            _heardAt = _lookedAt;
        if (other is not null || !_holds)
            _undisputedAnnouncements = 0;
        if (_holds)
        {
            // A host that took over while this one hung may keep the address.
            _holds = other is not { } claim || (own.IsGreaterThan(claim) && !hung);
            _heardAt = _lookedAt;
        }
        else if (other is { } claim && (claim.IsFit || !own.IsFit || !MayOutrank))
            _heardAt = _lookedAt;
        else
            _holds = (own.IsFit && other is not null) || time.GetElapsedTime(_heardAt) >= (own.IsFit ? Silence : LongSilence);
    }

    private async Task HoldAsync(Claim own, CancellationToken cancel)
    {
        if (_keptAt is not { } kept || time.GetElapsedTime(kept) >= KeepEvery)
        {
            await link.KeepAsync(Grace is null ? Lifetime : RestartGrace.Period, cancel);
            if (_keptAt is null)
                log.LogInformation("Added {Address} to {Interface} on this host", vip, vip.Interface);
            _keptAt = time.GetTimestamp();
            if (time.GetElapsedTime(_lookedAt) >= Silence)
                return; // this host hung since it looked: another may have the address by now
        }
        _undisputedAnnouncements = Math.Min(_undisputedAnnouncements + 1, FirstAnnouncements + 1);
        link.Announce(own.IsFit, quietly: _undisputedAnnouncements > FirstAnnouncements && !Serves());
    }

    private async Task LetGoAsync()
    {
        await link.RemoveAsync(CancellationToken.None);
        _keptAt = null;
        log.LogInformation("Removed {Address} from {Interface} on this host", vip, vip.Interface);
    }
}
