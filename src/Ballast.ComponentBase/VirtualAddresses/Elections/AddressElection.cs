using System.Net;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>One host's part in the election for one address: it is a <see cref="Standby"/>, or has a <see cref="Tenure"/>.</summary>
internal sealed class AddressElection
{
    /// <summary>How often the address's lifetime in the kernel is extended.</summary>
    private const int KeepEvery = 500;

    /// <summary>How many of the next holder's claims a former holder answers with "I have yielded".</summary>
    private const int YieldNotices = 4;

    private readonly VirtualAddress _vip;
    private readonly Candidacy _candidacy;
    private readonly LinkView _view;
    private readonly ILogger _log;
    private readonly CancellationToken _stop;
    private Task _removal = Task.CompletedTask;

    /// <summary>Since when this host must not hold the address; null while it may.</summary>
    private long? _resignedAt;

    /// <summary>Counts down only while the next holder is heard, which then most likely hears this host.</summary>
    private int _yieldNoticesLeft;

    /// <summary>When the address was last added or extended. Null while it is not on the interface.</summary>
    private long? _keptAt;

    private bool _sendsHeartbeats;

    public AddressElection(VirtualAddress vip, Candidacy candidacy, LinkView view, ILogger log, CancellationToken stop)
    {
        _vip = vip;
        _candidacy = candidacy;
        _view = view;
        _log = log;
        _stop = stop;
        Claims = new Claims(view);
        Standby = new Standby(vip.Address, candidacy, Claims, view);

        if (OutlivesProcess && view.Link.Has(vip.Address))
        {
            // The last process has left the address to us. We hold it in the earliest term, so that any other holder wins.
            Tenure = new Tenure(term: 0, Claims, view);
            _keptAt = ElectionClock.Never;
        }
        else
        {
            _removal = view.Link.RemoveAsync(vip, resets: false);
        }
    }

    public IPAddress Address => _vip.Address;

    public Claims Claims { get; }

    public Standby Standby { get; }

    /// <summary>Null unless this host is the holder.</summary>
    public Tenure? Tenure { get; private set; }

    public Standing Standing { get; private set; }

    public bool IsWaiting => Tenure is null && Standing.Fitness != Fitness.None;

    public bool IsAlert => IsWaiting && Standby.IsAlert;

    /// <summary>True for a Service's address, which the kernel serves while kube-proxy restarts. See <see cref="RestartGrace"/>.</summary>
    public bool OutlivesProcess => _candidacy.Grace is not null;

    public AddressReport Report =>
        new($"{Address}", IsOnInterface, IsReachable)
        {
            IsCandidate = Standing.Fitness != Fitness.None,
            LosesPings = LosesPings,
            IsVacant = !IsOnInterface && _view.Clock.Since(Math.Max(Claims.HeardAt, Claims.KernelAt)) > Claims.RelayedTimeout,
        };

    /// <summary>It was stopped, and has handed the address on, or leaves it to the next process.</summary>
    public bool IsOver => _stop.IsCancellationRequested && _removal.IsCompletedSuccessfully && (!IsOnInterface || IsRestarting);

    public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool IsOnInterface => _keptAt is not null;

    private bool IsRestarting => _candidacy.Grace?.IsEnding() == true;

    private IEnumerable<Standing> PeerStandings => _view.Peers.Heard.Select(peer => peer.Standings.GetValueOrDefault(Address));

    /// <summary>Only what a peer does better counts: a firewall may drop everybody's pings, and a router may be dead.</summary>
    private bool IsReachable => Standing.Reach > Reach.None && PeerStandings.All(peer => peer.Network <= Standing.Network);

    /// <summary>A host that sends no heartbeats sends no pings either, so it cannot lose any.</summary>
    private bool LosesPings => _sendsHeartbeats && Standing.Reach == Reach.Link && PeerStandings.Any(peer => peer.Reach == Reach.Full);

    public AddressState State(ushort sequence)
    {
        var claim = Tenure?.Claim(Standing, sequence) ?? Claims.ToPassOn;
        return new AddressState(Address, Standing, claim, HasYielded: _yieldNoticesLeft > 0);
    }

    /// <summary>Called in each tick.</summary>
    /// <param name="sendsHeartbeats">A host takes nothing before the others can hear it.</param>
    public void Decide(bool sendsHeartbeats)
    {
        _sendsHeartbeats = sendsHeartbeats;
        UpdateStanding();
        if (_yieldNoticesLeft > 0 && Claims.New.Any())
            _yieldNoticesLeft--;

        if (!_removal.IsCompleted)
            return;
        _removal.GetAwaiter().GetResult(); // Throws if the removal has failed.

        if (Tenure is not null)
            DecideAsHolder(Tenure);
        else
            DecideAsStandby();
    }

    private void UpdateStanding()
    {
        var isLeaving = _stop.IsCancellationRequested && !IsRestarting;
        var fitness = isLeaving ? Fitness.None : _candidacy.Fitness();
        Standing = _view.Reachability.Standing with { Fitness = fitness };
        if (fitness == Fitness.None)
            _resignedAt ??= _view.Clock.Now;
        else
            _resignedAt = null;
    }

    private void DecideAsHolder(Tenure tenure)
    {
        var reason = ReasonToYield(tenure);
        if (reason is null)
        {
            Keep("it holds it");
            return;
        }
        Tenure = null;
        _yieldNoticesLeft = YieldNotices;
        Claims.RestartTimeout();
        Remove(reason);
    }

    private string? ReasonToYield(Tenure tenure)
    {
        if (!tenure.Defend(Standing))
            return "another host holds it";

        // Our kernel would go on sending ARP requests from the address, and so draw the neighbours back from the next holder.
        if (_view.Reachability.IsLongLost)
            return "no neighbour answers this host";

        // A holder that resigns keeps the address for a moment, so that a peer can take it without a gap.
        var handoverTime = _view.Peers.Heard.Count > 0 ? 1000 : 400;
        if (_resignedAt is { } resigned && _view.Clock.Since(resigned) >= handoverTime)
            return "this host no longer serves it";
        return null;
    }

    private void DecideAsStandby()
    {
        var reason = _sendsHeartbeats ? Standby.ReasonToTake(Standing) : null;
        if (reason is not null)
        {
            Take(reason);
            return;
        }

        // A standby has the address on its interface only if it was alone. That ends when it hears a holder.
        var hasJustHeardHolder = Claims.HeardAt == _view.Clock.Now;
        if (hasJustHeardHolder || Standing.Fitness == Fitness.None)
            Remove("it is not this host's");
        else if (IsAlone() || IsOnInterface)
            Keep("no other host answers");
    }

    /// <summary>
    /// Nobody answers, but the host may really be alone, like a single control plane without a network, and need the address itself. It
    /// then adds the address without announcing it.
    /// </summary>
    private bool IsAlone()
    {
        if (OutlivesProcess || !_view.Reachability.IsLongLost)
            return false;
        if (_view.Clock.Since(Claims.HeardAt) < ElectionClock.Timeout)
            return false;
        return _view.Witnesses.All.Count == 0 || _candidacy.ServesItself();
    }

    private void Take(string reason)
    {
        Keep(reason);
        Tenure = new Tenure(Claims.LatestTerm + 1, Claims, _view);
        Tenure.AnnounceTakeover(Standby.IsFirst);
        _yieldNoticesLeft = 0;
    }

    /// <summary>Adds the address to the interface, or extends its lifetime there.</summary>
    private void Keep(string reason)
    {
        var isFresh = _keptAt is { } kept && _view.Clock.Since(kept) < KeepEvery;
        if (isFresh && !_view.Clock.IsBehind)
            return;

        var extraSeconds = (_view.ExtraGrace + 999) / 1000; // Rounded up: the kernel counts whole seconds.
        var lifetime = OutlivesProcess ? RestartGrace.Period : Candidacy.Lifetime + TimeSpan.FromSeconds(extraSeconds);
        _view.Link.Keep(_vip, lifetime);
        if (!IsOnInterface)
            _log.LogInformation("Added {Address} to {Interface} on this host: {Reason}", _vip, _vip.Interface, reason);
        _keptAt = _view.Clock.Now;
    }

    private void Remove(string reason)
    {
        if (!IsOnInterface)
            return;
        _keptAt = null;
        _removal = _view.Link.RemoveAsync(_vip, resets: !OutlivesProcess);
        _log.LogInformation("Removed {Address} from {Interface} on this host: {Reason}", _vip, _vip.Interface, reason);
    }
}
