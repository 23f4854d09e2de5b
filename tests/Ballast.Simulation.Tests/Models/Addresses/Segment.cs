using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models.Addresses;

/// <summary>
/// An Ethernet segment: hosts that compete for addresses, and a client of the first. MAC addresses are in the hosts' order.
/// </summary>
internal sealed class Segment
{
    public static readonly VirtualAddress Vip = VipNumber(0);

    private readonly OrderedDictionary<Host, Kernel> _kernels = [];

    public Segment(IReadOnlyList<Host> candidates, Host client)
    {
        World = client.World;
        foreach (var host in candidates.Append(client))
            _kernels[host] = new(this, host);
        Client = new(this, client);
    }

    public World World { get; }

    public TcpClientModel Client { get; }

    /// <summary>The client's host is the default gateway, and forwards.</summary>
    public bool HasRouter { get; set; } = true;

    public TimeSpan GracePeriod { get; init; } = VipGracePeriod.Default;

    /// <summary>The sabotage: a holder hears no other.</summary>
    public bool HoldersAreDeaf { get; init; }

    public IReadOnlyList<Kernel> Kernels => _kernels.Values;

    public IEnumerable<Host> Owners => from kernel in Kernels where kernel.Has(Vip.Address) select kernel.Host;

    public bool IsReachable => Client.Target is { } target && this[target].Has(Vip.Address) && Serves(target);

    public string? Problem =>
        Owners.ToList() is not [var owner] ? $"the address is on {Owners.Count()} hosts"
        : owner != Client.Target ? $"{owner} has the address, and its client sends to {Client.Target}"
        : null;

    public Kernel this[Host host] => _kernels[host];

    public static VirtualAddress VipNumber(int number) => new(new IPAddress([10, 0, 1, (byte)number]), 32, "eth0");

    /// <summary>On all ports.</summary>
    public void Drop(PacketKinds kinds)
    {
        foreach (var kernel in Kernels)
            kernel.Drops = kinds;
    }

    public bool Serves(Host host) => World.Network.Connects(Client.Host, host) && !this[host].LosesLargePackets;

    public AddressElector ElectorIn(Process process) =>
        new(process, process.Log) { OpenLink = _ => this[process.Host].Open(), GracePeriod = GracePeriod };

    public void Send(Kernel from, Kernel to, Packet packet) => World.Network.Send(from.Host, to.Host, () => to.Arrive(packet, from));

    public void Broadcast(Kernel from, Packet packet)
    {
        foreach (var to in _kernels.Values)
        {
            if (to != from)
                Send(from, to, packet);
        }
    }
}
