using System.Net;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>One host's part in the election for one address: it is a <see cref="Standby"/>, or has a <see cref="Tenure"/>.</summary>
internal sealed class AddressElection
{
    private const int KeepEvery = 500;

    private readonly VirtualAddress _vip;
    private readonly Candidacy _candidacy;
    private readonly LinkView _view;
    private readonly ILogger _log;
    private readonly CancellationToken _stop;
    private Task _removal = Task.CompletedTask;
    private long? _resignedAt;

    /// <summary>Counts down only while the next holder is heard, which then most likely hears this host.</summary>
    private int _yieldsToTell;

    /// <summary>Null while the address is not on the interface.</summary>
    private long? _keptAt;
    private bool _isHeard; // A host that sends no heartbeats sends no pings either.

    public AddressElection(VirtualAddress vip, Candidacy candidacy, LinkView view, ILogger log, CancellationToken stop)
    {
        _vip = vip;
        _candidacy = candidacy;
        _view = view;
        _log = log;
        _stop = stop;
        Claims = new(view);
        Standby = new(vip.Address, candidacy, Claims, view);
        // What the last process has left is held in the earliest term, so any other holder wins.
        if (candidacy.Grace is not null && view.Link.Has(vip.Address))
        {
            Tenure = new(term: 0, Claims, view);
            _keptAt = ElectionClock.Never;
        }
        else
            _removal = view.Link.RemoveAsync(vip, resets: false);
    }

    public IPAddress Address => _vip.Address;

    public Claims Claims { get; }

    public Standby Standby { get; }

    /// <summary>Null unless this host is the holder.</summary>
    public Tenure? Tenure { get; private set; }

    public Standing Standing { get; private set; }

    public bool IsWaiting => Tenure is null && Standing.Fitness != Fitness.None;

    public bool IsAlert => IsWaiting && Standby.IsAlert;

    /// <summary>Standbys of 0.10.0 ask before they take an address that outlives its process. They take any other unasked.</summary>
    public bool OutlivesProcess => _candidacy.Grace is not null;

    public AddressReport Report =>
        new($"{Address}", _keptAt is not null, IsReachable)
        {
            IsCandidate = Standing.Fitness != Fitness.None,
            LosesPings =
                _isHeard
                && Standing.Reach == Reach.Link
                && _view.Peers.Heard.Any(peer => peer.Standings.GetValueOrDefault(Address).Reach == Reach.Full),
            IsVacant = _keptAt is null && _view.Clock.Since(Math.Max(Claims.HeardAt, Claims.KernelAt)) > Claims.RelayedSilence,
        };

    /// <summary>It was stopped, and has handed the address on, or leaves it to the next process.</summary>
    public bool IsOver => _stop.IsCancellationRequested && _removal.IsCompletedSuccessfully && (_keptAt is null || IsRestarting);

    public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Only what a peer does better counts: a firewall may drop everybody's pings, and a router may be dead.</summary>
    private bool IsReachable =>
        Standing.Reach > Reach.None && _view.Peers.Heard.All(peer => peer.Standings.GetValueOrDefault(Address).Network <= Standing.Network);

    private bool IsRestarting => _candidacy.Grace?.IsEnding() == true;

    /// <summary>Nobody answers, but the host may be alone, and need the address itself. It then has it without telling anybody.</summary>
    private bool IsAlone =>
        _view.Reachability.IsLongLost
        && _view.Clock.Since(Claims.HeardAt) >= ElectionClock.Silence
        && !OutlivesProcess
        && (_view.Witnesses.All.Count == 0 || _candidacy.ServesItself());

    public AddressState State(ushort sequence) =>
        new(Address, Standing, Tenure?.Claim(Standing, sequence) ?? Claims.ToPassOn, HasYielded: _yieldsToTell > 0);

    /// <param name="isHeard">Whether this host sends heartbeats. It takes nothing before it does.</param>
    public void Decide(bool isHeard)
    {
        _isHeard = isHeard;
        var isLeaving = _stop.IsCancellationRequested && !IsRestarting;
        Standing = _view.Reachability.Standing with { Fitness = isLeaving ? Fitness.None : _candidacy.Fitness() };
        _resignedAt = Standing.Fitness == Fitness.None ? _resignedAt ?? _view.Clock.Now : null;
        if (_yieldsToTell > 0 && Claims.New.Any())
            _yieldsToTell--;
        if (!_removal.IsCompleted)
            return;
        _removal.GetAwaiter().GetResult();

        if (Tenure is not null)
            Hold(Tenure);
        else if (isHeard && Standby.ReasonToTake(Standing) is { } reason)
            Take(reason);
        else if (Claims.HeardAt == _view.Clock.Now || Standing.Fitness == Fitness.None)
            Remove("it is not this host's");
        else if (IsAlone || _keptAt is not null)
            Keep("no other host answers");
    }

    private void Hold(Tenure tenure)
    {
        var reason =
            !tenure.Defend(Standing) ? "another host holds it"
            // Its kernel would go on asking for neighbours in the name of the address, and so draw them back from the next holder.
            : _view.Reachability.IsLongLost ? "no neighbour answers this host"
            : _view.Clock.Now - _resignedAt >= (_view.Peers.Heard.Count > 0 ? 1000 : 400) ? "this host no longer serves it"
            : null;
        if (reason is null)
        {
            Keep("it holds it");
            return;
        }
        Tenure = null;
        _yieldsToTell = 4;
        Claims.Restart();
        Remove(reason);
    }

    private void Take(string reason)
    {
        Keep(reason);
        Tenure = new(Claims.LatestTerm + 1, Claims, _view);
        Tenure.AnnounceTakeover(Standby.IsFirst);
        _yieldsToTell = 0;
    }

    private void Keep(string reason)
    {
        if (_view.Clock.Now - _keptAt < KeepEvery && !_view.Clock.IsBehind)
            return;
        _view.Link.Keep(
            _vip,
            OutlivesProcess ? RestartGrace.Period : Candidacy.Lifetime + TimeSpan.FromSeconds((_view.ExtraGrace + 999) / 1000)
        );
        if (_keptAt is null)
            _log.LogInformation("Added {Address} to {Interface} on this host: {Reason}", _vip, _vip.Interface, reason);
        _keptAt = _view.Clock.Now;
    }

    private void Remove(string reason)
    {
        if (_keptAt is null)
            return;
        (_keptAt, _removal) = (null, _view.Link.RemoveAsync(_vip, resets: !OutlivesProcess));
        _log.LogInformation("Removed {Address} from {Interface} on this host: {Reason}", _vip, _vip.Interface, reason);
    }
}
