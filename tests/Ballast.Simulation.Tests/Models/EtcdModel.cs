using Ballast.Simulation.Tests.Worlds;
using Etcdserverpb;
using Grpc.Core;

namespace Ballast.Simulation.Tests.Models;

/// <summary>
/// What clients see of etcd's Raft: heartbeats, elections with a pre-vote, proposals that are forwarded and may be dropped, and reads that
/// wait for a quorum. The log itself is not modelled, so there is one <see cref="KeySpace"/>. Slowness causes no election.
/// </summary>
internal sealed class EtcdModel
{
    public const string Service = "etcd";

    private const double Heartbeat = 0.1;
    private const double ElectionTimeout = 1;
    private const double RequestTimeout = 7;

    private readonly World _world;
    private readonly List<Member> _members;

    /// <summary>What the newest leader has taken, and not committed.</summary>
    private readonly List<Action> _uncommitted = [];

    private Member? _newest;

    public EtcdModel(IReadOnlyList<Host> hosts)
    {
        (_world, _members) = (hosts[0].World, [.. hosts.Select(host => new Member(this, host))]);
        foreach (var member in _members)
            member.Host.AddService(Service, member.Start);
        _world.Every(Heartbeat, Tick);
    }

    public KeySpace Keys { get; } = new();

    public IEnumerable<Host> Hosts => _members.Select(member => member.Host);

    /// <summary>Null unless it has a quorum.</summary>
    public Host? Leader => _newest is not null && HasQuorum(_newest) ? _newest.Host : null;

    /// <summary>Whether a client on that host hears of what is committed.</summary>
    public bool Feeds(Host client) => _members.Exists(member => member.IsUpToDate && _world.Network.Passes(member.Host, client));

    private bool HasQuorum(Member leader) =>
        leader == _newest && leader.Leader == leader && _members.Exists(other => Follows(other, leader));

    private bool Follows(Member other, Member leader) => other != leader && other.Leader == leader && Connects(leader, other);

    private bool Connects(Member one, Member other) => one.Runs && other.Runs && _world.Network.Connects(one.Host, other.Host);

    private void Tick()
    {
        foreach (var member in _members)
        {
            if (!member.Runs)
                member.HeardAt += Heartbeat; // etcd counts ticks, and a frozen process has none.
            else if (_world.Now - member.HeardAt > member.Timeout)
                Campaign(member);
            if (member.Runs && member.Leader == member)
                SendHeartbeats(member);
        }
    }

    private void SendHeartbeats(Member leader)
    {
        foreach (var other in _members)
        {
            if (other != leader && other.Runs && other.Term <= leader.Term && _world.Network.Passes(leader.Host, other.Host))
                (other.Term, other.Leader, other.HeardAt) = (leader.Term, leader, _world.Now);
            if (Follows(other, leader))
                leader.HeardAt = _world.Now;
        }
    }

    private void Campaign(Member candidate)
    {
        candidate.ForgetLeader();
        var voter = _members.Find(other =>
            other != candidate && Connects(candidate, other) && (other.Leader is null || _world.Now - other.HeardAt >= ElectionTimeout)
        );
        if (voter is null)
            return;
        candidate.Term = _members.Max(member => member.Term) + 1;
        (candidate.Leader, _newest) = (candidate, candidate);
        _world.Trace.Add(Service, $"{candidate.Host} leads in term {candidate.Term}");
        // The new leader has some beginning of the old one's log.
        List<Action> inherited = [.. _uncommitted.Take(_world.Random.Next(_uncommitted.Count + 1))];
        _uncommitted.Clear();
        inherited.ForEach(commit => commit());
    }

    private void Propose(Member leader, Action commit)
    {
        if (leader != _newest || leader.Leader != leader)
            return;
        _uncommitted.Add(commit);
        var replicated = _members.Where(other => other != leader).Min(other => RoundTrip(leader, other) + other.Host.Disk.Draw(_world));
        leader.Process!.DoAfter(0.001 + Math.Max(replicated, leader.Host.Disk.Draw(_world)), Commit);

        void Commit()
        {
            if (HasQuorum(leader) && _uncommitted.Remove(commit))
                commit();
            else if (_uncommitted.Contains(commit))
                leader.Process.DoAfter(Heartbeat, Commit);
        }
    }

    private double RoundTrip(Member one, Member other) =>
        _world.Network.Latency(one.Host, other.Host) + _world.Network.Latency(other.Host, one.Host);

    private static RpcException Unavailable(string why) => new(new(StatusCode.Unavailable, $"etcdserver: {why}"));

    internal sealed class Member(EtcdModel etcd, Host host)
    {
        public Host Host => host;

        public Process? Process { get; private set; }

        public ulong Term { get; set; }

        /// <summary>As far as it knows.</summary>
        public Member? Leader { get; set; }

        public double HeardAt { get; set; }

        public double Timeout { get; private set; }

        public bool Runs => Process?.Runs == true;

        public bool IsUpToDate => Leader is { } leader && etcd.HasQuorum(leader) && (leader == this || etcd.Follows(this, leader));

        private World World => host.World;

        public void Start(Process process)
        {
            (Process, process.Listener) = (process, this);
            ForgetLeader();
        }

        public void ForgetLeader() => (Leader, HeardAt, Timeout) = (null, World.Now, World.Between(ElectionTimeout, 2 * ElectionTimeout));

        public async Task<object> ServeAsync(object request) =>
            request switch
            {
                TxnRequest write => await TransactAsync(write),
                RangeRequest read => await RangeAsync(read),
                _ => await StatusAsync(),
            };

        private async Task<StatusResponse> StatusAsync()
        {
            await WaitForDiskAsync();
            return new() { Leader = Leader is null ? 0 : 1 + (ulong)Leader.Host.Index, RaftTerm = Term };
        }

        private async Task<RangeResponse> RangeAsync(RangeRequest request)
        {
            var (process, leader, term, end) = (Process!, Leader ?? throw Unavailable("no leader"), Term, World.Now + RequestTimeout);
            await process.AfterAsync(
                etcd.RoundTrip(this, leader) + etcd._members.Where(other => other != leader).Min(other => etcd.RoundTrip(leader, other))
            );
            while (Term == term && !IsUpToDate)
                await NextTickAsync(end);
            if (Term != term)
                throw Unavailable("leader changed");
            await WaitForDiskAsync();
            var response = etcd.Keys.Range(request);
            response.Header.RaftTerm = Term;
            return response;
        }

        private async Task<TxnResponse> TransactAsync(TxnRequest request)
        {
            var (process, leader, end) = (Process!, Leader ?? throw Unavailable("no leader"), World.Now + RequestTimeout);
            var committed = new TaskCompletionSource<TxnResponse>();
            World.Network.Send(host, leader.Host, () => leader.Process!.Do(() => etcd.Propose(leader, Commit)));
            await Task.WhenAny(committed.Task, process.AfterAsync(RequestTimeout));
            await process.AfterAsync(World.Network.Latency(leader.Host, host) + (leader == this ? 0 : host.Disk.Draw(World) / 2));
            while (!committed.Task.IsCompleted || !IsUpToDate)
                await NextTickAsync(end);
            var response = await committed.Task;
            response.Header.RaftTerm = Term;
            return response;

            void Commit() => committed.SetResult(etcd.Keys.Transact(request));
        }

        private Task NextTickAsync(double end) => World.Now < end ? Process!.AfterAsync(Heartbeat) : throw Unavailable("request timed out");

        private Task WaitForDiskAsync() => host.UntilSynced is > 0 and var sync ? Process!.AfterAsync(sync) : Task.CompletedTask;
    }
}
