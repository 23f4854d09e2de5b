using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>A host's interface on a <see cref="Segment"/>. It answers ARP and pings without any process.</summary>
internal sealed class Kernel : ILink
{
    private const int SocketBuffer = 200;

    private readonly Segment _segment;
    private readonly Dictionary<IPAddress, double> _expiry = [];
    private List<Packet> _unread = [];

    public Kernel(Segment segment, Host host)
    {
        (_segment, Host) = (segment, host);
        host.LostPower += _expiry.Clear;
        host.LostPower += () => Session = null;
    }

    public Host Host { get; }

    /// <summary>Of what it sends.</summary>
    public PacketKinds Drops { get; set; }

    public bool HasLostRoute { get; set; }

    public bool LosesLargePackets { get; set; }

    /// <summary>The client's connection that it knows.</summary>
    public int? Session { get; set; }

    /// <summary>What its process has sent; of those, the ARP packets; and of those, the ones that neighbours follow.</summary>
    public (int Packets, int Arp, int Loud) Sent { get; set; }

    public long Hardware => Host.Index + 1;

    public IPAddress? Address => Host.Address;

    public IPAddress? Router => _segment.HasRouter ? _segment.Client.Host.Address : null;

    private World World => Host.World;

    /// <summary>A new socket has nothing to read.</summary>
    public Kernel Open()
    {
        _unread = [];
        return this;
    }

    public void Arrive(Packet packet, Kernel from)
    {
        if (
            ((packet as NeighbourRequest)?.Address ?? (packet as AddressProbe)?.Address) is { } asked
            && (Has(asked) || asked.Equals(Address))
        )
            _segment.Send(this, from, new NeighbourReply(asked, Hardware));
        if (Host == _segment.Client.Host)
            _segment.Client.Note(packet, from.Host);
        else if (
            _unread.Count < SocketBuffer
            && !(_segment.HoldersAreDeaf && Has(Segment.Vip.Address) && packet is Heartbeat or Announcement)
        )
            _unread.Add(packet);
    }

    public IEnumerable<IPAddress> Neighbours() => Session is null ? [] : [_segment.Client.Host.Address];

    public IReadOnlyList<Packet> Receive()
    {
        (var packets, _unread) = (_unread, []);
        return [.. packets.FindAll(packet => packet is Heartbeat), .. packets.FindAll(packet => packet is not Heartbeat)];
    }

    public void Broadcast(Heartbeat heartbeat)
    {
        Count(); // the frame
        Count(); // its copy
        if (Passes(PacketKinds.Heartbeats))
            _segment.Broadcast(this, heartbeat);
    }

    public void Relay(Heartbeat heartbeat, IPAddress to, IPAddress via)
    {
        Count();
        var receiver = At(to)?.Host ?? _segment.Client.Target;
        if (via.Equals(Router) && receiver is not null && receiver != Host && Passes(PacketKinds.Pings))
            World.Network.Send(Host, _segment.Client.Host, () => _segment.Send(At(via)!, _segment[receiver], heartbeat));
    }

    public void Ping(IPAddress neighbour)
    {
        Count();
        if (At(neighbour) is { LosesLargePackets: false } to && !LosesLargePackets && Passes(PacketKinds.Pings))
            World.Network.Send(Host, to.Host, () => _segment.Send(to, this, new EchoReply(neighbour)));
    }

    public void Solicit(IPAddress neighbour) => SendArp(new NeighbourRequest(neighbour, Host.Address));

    public void Probe(IPAddress address, long? holder) => SendArp(new AddressProbe(address, Hardware), PacketKinds.Probes);

    public void Announce(IPAddress address, bool isFit, bool quietly) =>
        SendArp(new Announcement(address, Hardware, isFit, quietly), quietly ? PacketKinds.QuietAnnouncements : PacketKinds.None);

    public bool Has(IPAddress address) => World.Now < _expiry.GetValueOrDefault(address);

    public void Keep(VirtualAddress vip, TimeSpan lifetime) => _expiry[vip.Address] = World.Now + lifetime.TotalSeconds;

    public Task RemoveAsync(VirtualAddress vip, bool resets)
    {
        _expiry.Remove(vip.Address);
        Session = resets ? null : Session;
        return Task.CompletedTask;
    }

    public void Dispose() { }

    private Kernel? At(IPAddress address) => _segment.Kernels.FirstOrDefault(kernel => kernel.Host.Address.Equals(address));

    private bool Passes(PacketKinds kind) => (Drops & kind) == 0;

    private void SendArp(Packet packet, PacketKinds kind = PacketKinds.None)
    {
        Count(arp: 1, loud: packet is Announcement { IsQuiet: false } ? 1 : 0);
        if (Passes(kind))
            _segment.Broadcast(this, packet);
    }

    private void Count(int arp = 0, int loud = 0) => Sent = (Sent.Packets + 1, Sent.Arp + arp, Sent.Loud + loud);
}
