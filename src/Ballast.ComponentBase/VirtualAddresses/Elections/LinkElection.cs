using System.Net;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>
/// The elections of all virtual addresses on one link. In a tick it reads, decides, and sends one question; in every other, a heartbeat.
/// Neither more addresses nor trouble add to that. Not thread-safe. See docs/decisions/0054-virtual-addresses.md.
/// </summary>
internal sealed class LinkElection
{
    private readonly OrderedDictionary<IPAddress, AddressElection> _elections = [];
    private readonly LinkView _view;
    private readonly Heartbeats _heartbeats;
    private readonly Announcer _announcer;
    private readonly Question[] _questions;
    private readonly ILogger _log;

    public LinkElection(ILink link, TimeProvider time, ILogger log, TimeSpan? gracePeriod = null)
    {
        _view = new(link, _elections.ContainsKey, gracePeriod ?? VipGracePeriod.Default, time);
        _log = log;
        _heartbeats = new(Elections, _view);
        _announcer = new(Elections, _view);
        _questions =
        [
            new(ProbeHolder, every: 300),
            new(_heartbeats.Relay, every: 200),
            new(() => _view.Reachability.Solicit(IsAlert), every: 300),
            new(_announcer.SendRepeat, every: 200),
            new(() => _view.Reachability.Ping(IsAlert), every: 100),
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
            election.Decide(isHeard: _heartbeats.AreSent);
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
            AskOneQuestion();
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
            case AddressProbe probe when _elections.ContainsKey(probe.Address) && !_view.Peers.Hears(probe.Sender):
                _announcer.NoteLegacyHost();
                break;
            case Announcement announcement when _elections.TryGetValue(announcement.Address, out var announced):
                announced.Claims.Note(announcement);
                if (announced.Claims.Legacy is not null)
                    _announcer.NoteLegacyHost();
                break;
        }
    }

    /// <summary>One that names none of our addresses is of another component, or of another cluster.</summary>
    private void Read(Heartbeat heartbeat)
    {
        var shared = heartbeat.States.Where(state => _elections.ContainsKey(state.Address)).ToList();
        if (shared.Count == 0 || !_heartbeats.Admit(heartbeat))
            return;
        _view.Peers.Note(heartbeat, shared);
        foreach (var state in shared)
        {
            var election = _elections[state.Address];
            election.Claims.Note(heartbeat, state.Claim?.Holder == _view.Link.Hardware ? null : state.Claim);
            if (state.HasYielded)
                election.Tenure?.AnnounceAgain();
        }
    }

    /// <summary>The kind that has waited longest goes first.</summary>
    private void AskOneQuestion()
    {
        var asked = _questions.OrderBy(q => q.AskedAt).FirstOrDefault(q => _view.Clock.Since(q.AskedAt) >= q.Every && q.Ask());
        asked?.AskedAt = _view.Clock.Now;
    }

    /// <summary>One address stands for all of its holder. Each of which no holder is known has to be asked for once.</summary>
    private bool ProbeHolder()
    {
        var silent = Elections.Where(election => _heartbeats.AreSent && election.IsWaiting && election.Standby.NeedsProbe).ToList();
        var known = silent.Where(election => election.Claims.LastHolder is not null).OrderBy(election => election.Standby.ProbedAt);
        var unknown = silent.Where(election => election.Claims.LastHolder is null && election.Standby.ProbedAt < 0);
        List<AddressElection> asked =
        [
            .. known.DistinctBy(election => election.Claims.LastHolder).Take(2),
            .. unknown.Take(1 + Elections.Count / 20),
        ];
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

    /// <param name="ask">Sends a packet and returns true, if there is need.</param>
    /// <param name="every">The least time between two.</param>
    private sealed class Question(Func<bool> ask, int every)
    {
        public Func<bool> Ask => ask;

        public int Every => every;

        public long AskedAt { get; set; } = ElectionClock.Never;
    }
}
