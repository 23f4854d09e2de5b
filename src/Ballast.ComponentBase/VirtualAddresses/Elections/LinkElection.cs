using System.Net;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>The elections of all virtual addresses on one link. Not thread-safe. See docs/internals/address-election.md.</summary>
/// <remarks>
/// In each tick of 100 ms it reads what has come, decides, and sends one kind of request. In every other tick it sends a heartbeat.
/// Only announcements and probes grow with the number of addresses. If the holder A loses power:
/// <code>
/// 0.0 s  A's last heartbeat.
/// 0.3 s  B and C miss it, and become alert: they ping their neighbours in every tick, to prove that they are not cut off themselves.
/// 0.7 s  Both have been answered all that time, and have not heard A. B has the better standing, so it takes the address, in a new
///        term, and announces it to the neighbours. C would wait another second, but hears B's claim first.
/// </code>
/// </remarks>
internal sealed class LinkElection
{
    private readonly OrderedDictionary<IPAddress, AddressElection> _elections = [];
    private readonly LinkView _view;
    private readonly Heartbeats _heartbeats;
    private readonly Announcer _announcer;
    private readonly RequestKind[] _requests;
    private readonly ILogger _log;

    public LinkElection(ILink link, TimeProvider time, ILogger log, TimeSpan? gracePeriod = null)
    {
        _log = log;
        _view = new LinkView(link, isVirtual: _elections.ContainsKey, gracePeriod ?? VipGracePeriod.Default, time);
        _heartbeats = new Heartbeats(Elections, _view);
        _announcer = new Announcer(Elections, _view);
        _requests =
        [
            new RequestKind(ProbeHolders, minInterval: 300),
            new RequestKind(_heartbeats.Relay, minInterval: 200),
            new RequestKind(() => _view.Reachability.Solicit(IsAlert), minInterval: 300),
            new RequestKind(_announcer.SendRepeat, minInterval: 200),
            new RequestKind(() => _view.Reachability.Ping(IsAlert), minInterval: 100),
        ];
    }

    public IReadOnlyList<AddressElection> Elections => _elections.Values;

    private bool IsAlert => Elections.Any(election => election.IsAlert);

    /// <returns>Completes once it has been stopped, and has handed the address on.</returns>
    public Task Join(VirtualAddress vip, Candidacy candidacy, CancellationToken stop)
    {
        var election = new AddressElection(vip, candidacy, _view, _log, stop);
        _elections.Add(vip.Address, election);
        return election.Completion.Task;
    }

    public void Tick()
    {
        _view.Clock.Advance();
        foreach (var packet in _view.Link.Receive())
            Read(packet);
        _view.Peers.Update();
        _view.Reachability.Update();
        var hasTaken = false;
        foreach (var election in Elections)
        {
            var wasStandby = election.Tenure is null;
            election.Decide(sendsHeartbeats: _heartbeats.AreSent);
            hasTaken |= wasStandby && election.Tenure is not null;
        }
        if (hasTaken || _heartbeats.IsDue)
        {
            _heartbeats.Broadcast();
            if (_heartbeats.AreSent)
                _announcer.SendInPlaceOfHeartbeats();
        }
        _announcer.SendTakeovers();
        if (_heartbeats.IsNeeded)
            SendOneRequest();
        EndThoseStopped();
    }

    private void Read(Packet packet)
    {
        switch (packet)
        {
            case Heartbeat heartbeat:
                Read(heartbeat);
                break;
            case EchoReply reply:
                _view.Reachability.Note(reply);
                break;
            case NeighbourReply reply when _elections.TryGetValue(reply.Address, out var answered):
                answered.Claims.Note(reply);
                foreach (var election in Elections)
                    election.Claims.NoteKernelOf(answered.Claims.LastHolder!.Value);
                break;
            case NeighbourReply reply:
                _view.Reachability.Note(reply);
                break;
            case NeighbourRequest request when _elections.ContainsKey(request.Address):
                _view.Witnesses.NoteClient(request.From);
                break;
            case AddressProbe probe when _elections.ContainsKey(probe.Address) && !_view.Peers.IsAlive(probe.Sender):
                _announcer.NoteLegacyHost();
                break;
            case Announcement announcement when _elections.TryGetValue(announcement.Address, out var announced):
                announced.Claims.Note(announcement);
                if (announced.Claims.Legacy is not null)
                    _announcer.NoteLegacyHost();
                break;
        }
    }

    /// <summary>A heartbeat that names none of our addresses is of another component, or of another cluster.</summary>
    private void Read(Heartbeat heartbeat)
    {
        var shared = heartbeat.States.Where(state => _elections.ContainsKey(state.Address)).ToList();
        if (shared.Count == 0 || !_heartbeats.Admit(heartbeat))
            return;
        _view.Peers.Note(heartbeat, shared);
        foreach (var state in shared)
        {
            var election = _elections[state.Address];
            var isOurOwnClaim = state.Claim?.Holder == _view.Link.Hardware;
            election.Claims.Note(heartbeat, isOurOwnClaim ? null : state.Claim);
            if (state.HasYielded)
                election.Tenure?.AnnounceAgain();
        }
    }

    /// <summary>The kind that has waited longest goes first.</summary>
    private void SendOneRequest()
    {
        foreach (var kind in _requests.OrderBy(kind => kind.SentAt))
        {
            if (_view.Clock.Since(kind.SentAt) < kind.MinInterval)
                continue;
            if (kind.TrySend())
            {
                kind.SentAt = _view.Clock.Now;
                return;
            }
        }
    }

    /// <summary>Asks whether the kernels of holders that send no heartbeats still have their addresses.</summary>
    private bool ProbeHolders()
    {
        if (!_heartbeats.AreSent)
            return false;
        var inDoubt = Elections.Where(election => election.IsWaiting && election.Standby.NeedsProbe).ToList();

        // If the holder is known, one of its addresses stands for all of them.
        var oneOfEachHolder = inDoubt
            .Where(election => election.Claims.LastHolder is not null)
            .OrderBy(election => election.Standby.ProbedAt)
            .DistinctBy(election => election.Claims.LastHolder);

        // Otherwise each address has to be probed, but only once.
        var withoutHolder = inDoubt.Where(election => election.Claims.LastHolder is null && !election.Standby.HasProbed);

        List<AddressElection> asked = [.. oneOfEachHolder.Take(2), .. withoutHolder.Take(1 + Elections.Count / 20)];
        foreach (var election in asked)
        {
            _view.Link.Probe(election.Address, election.Claims.LastHolder);
            election.Standby.ProbedAt = _view.Clock.Now;
        }
        return asked.Count > 0;
    }

    private void EndThoseStopped()
    {
        var over = Elections.Where(election => election.IsOver).ToList();
        if (over.Count == Elections.Count && _heartbeats.AreSent)
            _heartbeats.SayFarewell();
        foreach (var election in over)
        {
            _elections.Remove(election.Address);
            election.Completion.SetResult();
        }
    }

    /// <param name="trySend">Sends a packet and returns true, if there is need.</param>
    /// <param name="minInterval">The least time between two.</param>
    private sealed class RequestKind(Func<bool> trySend, int minInterval)
    {
        public Func<bool> TrySend => trySend;

        public int MinInterval => minInterval;

        public long SentAt { get; set; } = ElectionClock.Never;
    }
}
