using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>An interface of this machine. Its sockets stay in the network namespace in which it was opened.</summary>
internal sealed class LinuxLink : ILink
{
    /// <summary>For local experiments (IEEE 802). No router forwards it, and neither IP firewalls nor limits on ARP apply to it.</summary>
    private const ushort HeartbeatEtherType = 0x88b5;

    private static readonly TimeSpan RereadEvery = TimeSpan.FromSeconds(5);

    private readonly InterfaceFacts _facts;
    private readonly TimeProvider _time;
    private readonly PacketSocket _heartbeats;
    private readonly HeartbeatGroup _group;
    private readonly INeighbourProtocol _neighbours;
    private readonly EchoSocket _echo;
    private readonly InterfaceTables _tables;
    private readonly AddressTable _addresses;
    private List<IPNetwork> _subnets = [];
    private long? _readAt;
    private int _mtu;

    private LinuxLink(InterfaceFacts facts, TimeProvider time)
    {
        _facts = facts;
        _time = time;
        _heartbeats = new(HeartbeatEtherType, facts);
        _group = new(facts);
        _neighbours = INeighbourProtocol.On(facts);
        _echo = new(facts);
        _tables = new(facts);
        _addresses = new(facts.Index);
    }

    public long Hardware => _facts.Hardware;

    public IPAddress? Address { get; private set; }

    public IPAddress? Router { get; private set; }

    public bool HasLostRoute { get; private set; }

    /// <exception cref="UsageException">There is no such interface, or this process may not use it.</exception>
    public static LinuxLink Open(VirtualAddress vip, Action<Action> enter, TimeProvider time)
    {
        LinuxLink? link = null;
        enter(() => link = new(InterfaceFacts.Of(vip), time));
        return link!;
    }

    public IEnumerable<IPAddress> Neighbours()
    {
        List<IPAddress> known = [.. _tables.Neighbours()];
        // A host whose other traffic is IPv4 knows none. Those that answer solicit it first, and so are known at the next call.
        if (known is [] && Router is null && _facts.IsIPv6)
            Ping(NeighborDiscovery.AllNodes);
        return known;
    }

    public IReadOnlyList<Packet> Receive()
    {
        if (_readAt is not { } read || _time.GetElapsedTime(read) >= RereadEvery)
            Reread();
        // Read first and returned last, so that no announcement overtakes its heartbeat.
        var neighbours = _neighbours.Receive();
        var copies = _group.Receive();
        var heartbeats = _heartbeats.Receive(frame => HeartbeatFormat.Read(frame, _facts.AddressLength, isRelayed: false));
        return
        [
            .. copies.Concat(heartbeats).Concat(_echo.Receive()).Where(packet => (packet as Heartbeat)?.Sender != Hardware),
            .. neighbours,
        ];
    }

    public void Broadcast(Heartbeat heartbeat)
    {
        foreach (var payload in HeartbeatFormat.Write(heartbeat, _facts.AddressLength))
        {
            _heartbeats.Send(PacketSocket.Everybody, payload);
            _group.Send(payload);
        }
    }

    public void Relay(Heartbeat heartbeat, IPAddress to, IPAddress via)
    {
        // Its cookie must not leave the link.
        if (!_subnets.Exists(subnet => subnet.Contains(to)))
            return;
        foreach (var payload in HeartbeatFormat.Write(heartbeat, _facts.AddressLength))
            _echo.Relay(payload, Address!, to, via);
    }

    public void Ping(IPAddress neighbour) => _echo.Ping(neighbour, _mtu);

    public void Solicit(IPAddress neighbour) => _neighbours.Solicit(neighbour, Address!);

    public void Probe(IPAddress address, long? holder) => _neighbours.Probe(address, holder);

    public void Announce(IPAddress address, bool isFit, bool quietly) => _neighbours.Announce(address, isFit, quietly);

    public bool Has(IPAddress address) => _tables.Addresses().Exists(own => own.Address.Equals(address));

    public void Keep(VirtualAddress vip, TimeSpan lifetime) => _addresses.Keep(vip, lifetime);

    public async Task RemoveAsync(VirtualAddress vip, bool resets)
    {
        if (resets)
            await Task.Run(() => AddressTable.ResetConnectionsAsync(vip.Address));
        _addresses.Remove(vip);
    }

    public void Dispose()
    {
        _heartbeats.Dispose();
        _group.Dispose();
        _neighbours.Dispose();
        _echo.Dispose();
        _tables.Dispose();
        _addresses.Dispose();
    }

    private void Reread()
    {
        (_mtu, var hardware) = _tables.Link();
        if (hardware != Hardware)
            throw new UsageException($"{_facts.Name} has a new MAC address");
        // An interface that goes down loses its routes, and may lose its addresses. That must not pass for a link that has none.
        var own = _tables.Addresses().FindAll(address => address.IsLasting);
        Address = own is [var first, ..] ? first.Address : Address;
        (Router, HasLostRoute) = _tables.Router() is { } router ? (router, false) : (Router, Router is not null);
        _subnets = own.ConvertAll(address => new IPNetwork(address.Address, address.PrefixLength));
        _readAt = _time.GetTimestamp();
    }
}
