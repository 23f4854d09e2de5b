using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>
/// A client with one busy TCP session to the address. Any other host that gets its segments resets it. Its ARP cache is like a router's:
/// once filled, only an announcement changes it.
/// </summary>
internal sealed class TcpClientModel
{
    private readonly Segment _segment;
    private int _session;
    private bool _isEstablished;
    private double _answeredAt;
    private double _longestStall;

    public TcpClientModel(Segment segment, Host host)
    {
        (_segment, Host) = (segment, host);
        host.LostPower += () => Target = null;
        host.World.Every(0.1, Send);
    }

    public Host Host { get; }

    /// <summary>Where it sends its packets.</summary>
    public Host? Target { get; private set; }

    public int Moves { get; private set; }

    public int Resets { get; private set; }

    /// <summary>Since its last answer.</summary>
    public double Stall => Host.World.Now - _answeredAt;

    public double LongestStall => Math.Max(_longestStall, Stall);

    public void StartCounting() => (Moves, Resets, _longestStall) = (0, 0, 0);

    public void Note(Packet packet, Host from)
    {
        var address = packet is Announcement { IsQuiet: false } loud
            ? loud.Address
            : (Target is null ? packet as NeighbourReply : null)?.Address;
        if (!Segment.Vip.Address.Equals(address) || Target == from)
            return;
        Host.World.Moved($"the address goes from {Target} to {from}");
        (Target, Moves) = (from, Moves + 1);
    }

    private void Send()
    {
        var (session, isSyn, network) = (_session, !_isEstablished, Host.World.Network);
        if (Target is not { } target)
        {
            _segment.Broadcast(_segment[Host], new NeighbourRequest(Segment.Vip.Address, Host.Address));
            return;
        }
        network.Send(Host, target, () =>
        {
            var server = _segment[target];
            if (!server.Has(Segment.Vip.Address) || server.LosesLargePackets)
                return;
            var isKnown = (server.Session = isSyn ? session : server.Session) == session;
            network.Send(target, Host, () => Answered(session, isKnown));
        });
    }

    private void Answered(int session, bool isKnown)
    {
        if (session != _session)
            return;
        _isEstablished = isKnown;
        if (isKnown)
            (_longestStall, _answeredAt) = (LongestStall, Host.World.Now);
        else
            (_session, Resets) = (_session + 1, Resets + 1);
    }
}
