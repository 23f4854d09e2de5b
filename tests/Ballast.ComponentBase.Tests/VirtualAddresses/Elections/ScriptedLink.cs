using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.VirtualAddresses.Elections;

/// <summary>
/// One host's election, which hears what a test says. It pins single rules that cover for each other in the simulation. Times are in ms.
/// </summary>
internal sealed class ScriptedLink : ILink
{
    /// <summary>This host's MAC address.</summary>
    public const int Own = 5;

    public static readonly IPAddress Vip = AddressOf(100);
    public static readonly Standing Best = new(Reach.Full, ReachesRouter: true, Fitness.Fit);

    private readonly FakeTimeProvider _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<IPAddress> _kept = [];
    private List<Packet> _unread = [];

    public ScriptedLink(int addresses = 1, bool areOfServices = false)
    {
        Election = new(this, _time, NullLogger.Instance);
        var candidacy = new Candidacy(() => Fitness) { Grace = areOfServices ? new(() => false, () => false) : null };
        for (var i = 0; i < addresses; i++)
            _ = Election.Join(new(AddressOf(100 + i), 32, "eth0"), candidacy, _stop.Token);
    }

    public LinkElection Election { get; }

    public int Now { get; private set; }

    public Fitness Fitness { get; set; } = Fitness.Fit;

    public bool IsAnswered { get; set; } = true;

    public bool DropsPings { get; set; }

    public IPAddress? Router { get; init; } = AddressOf(99);

    public List<Heartbeat> Sent { get; } = [];

    public List<(int At, IPAddress Address)> Announcements { get; } = [];

    public int QuietAnnouncements { get; private set; }

    public bool HasResetConnections { get; private set; }

    public bool HasVip => Has(Vip);

    /// <summary>In its last heartbeat.</summary>
    public AddressState Said => Sent[^1].States[0];

    public long Hardware => Own;

    public IPAddress Address => AddressOf(Own);

    public bool HasLostRoute => false;

    public static IPAddress AddressOf(int host) => new([10, 0, 0, (byte)host]);

    public static Heartbeat Peer(int host, Claim? claim = null) => new(host, AddressOf(host), [new(Vip, claim?.Standing ?? Best, claim)]);

    public static Heartbeat Holder(int host, uint term = 1, Standing? standing = null) =>
        Peer(host, new(host, term, Sequence: 0, standing ?? Best, IsUncontested: true));

    /// <param name="heard">They arrive in each tick.</param>
    public void Run(int time, params Packet[] heard)
    {
        for (var end = Now + time; Now < end; Election.Tick())
        {
            Hang(ElectionClock.Tick);
            _unread.AddRange(heard);
        }
    }

    /// <summary>Runs until this host has the address.</summary>
    /// <returns>How long that took.</returns>
    public int Take(params Packet[] heard)
    {
        var start = Now;
        while (!HasVip)
        {
            Assert.True(Now - start < 20_000, "it does not take the address");
            Run(ElectionClock.Tick, heard);
        }
        return Now - start;
    }

    public void Hang(int time)
    {
        Now += time;
        _time.Advance(TimeSpan.FromMilliseconds(time));
    }

    public void Stop() => _stop.Cancel();

    public IEnumerable<IPAddress> Neighbours() => [];

    public IReadOnlyList<Packet> Receive()
    {
        (var packets, _unread) = (_unread, []);
        return packets;
    }

    public void Broadcast(Heartbeat heartbeat) => Sent.Add(heartbeat);

    public void Relay(Heartbeat heartbeat, IPAddress to, IPAddress via) { }

    public void Probe(IPAddress address, long? holder) { }

    public void Ping(IPAddress neighbour)
    {
        if (IsAnswered && !DropsPings)
            _unread.Add(new EchoReply(neighbour));
    }

    public void Solicit(IPAddress neighbour)
    {
        if (IsAnswered)
            _unread.Add(new NeighbourReply(neighbour, Sender: 99));
    }

    public void Announce(IPAddress address, bool isFit, bool quietly)
    {
        if (quietly)
            QuietAnnouncements++;
        else
            Announcements.Add((Now, address));
    }

    public bool Has(IPAddress address) => _kept.Contains(address);

    public void Keep(VirtualAddress vip, TimeSpan lifetime) => _kept.Add(vip.Address);

    public Task RemoveAsync(VirtualAddress vip, bool resets)
    {
        _kept.Remove(vip.Address);
        HasResetConnections |= resets;
        return Task.CompletedTask;
    }

    public void Dispose() => _stop.Dispose();
}
