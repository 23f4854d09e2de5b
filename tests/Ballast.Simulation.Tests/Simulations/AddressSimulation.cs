using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Models.Addresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>Three holders of a virtual address, each beside a load balancer, and a client on their link.</summary>
internal sealed class AddressSimulation : Simulation
{
    private const string Holder = "vip";

    private readonly Segment _link;

    public AddressSimulation(World world, bool isSabotaged)
        : base(world)
    {
        var hosts = AddHosts("cp", 3);
        _link = new(hosts, world.AddHost("client")) { HoldersAreDeaf = isSabotaged };
        foreach (var host in hosts)
        {
            host.AddService(BalancerModel.Service, _ => { });
            host.AddService(Holder, process =>
                process.RunMain(
                    _link
                        .ElectorIn(process)
                        .RunAsync(Segment.Vip, new(() => Serves(host) ? Fitness.Fit : Fitness.Unfit), CancellationToken.None)
                )
            );
        }
    }

    protected override string? Problem =>
        _link.Problem ?? (Serves(_link.Client.Target!) ? null : $"{_link.Client.Target} has the address, and does not serve");

    /// <summary>A client that has lost all announcements of a takeover waits for the reminder.</summary>
    protected override double Recovery => 32;

    protected override double CalmUpTo(Resource resource) => resource == Resource.Disk ? 10 : 0.4;

    protected override Task FailOnceAsync()
    {
        var old = _link.Client.Target!;
        var failure = Inject([.. FailuresOf("holder", old.Find(Holder)!), FailuresOf("balancer", old.Find(BalancerModel.Service)!)[0]]);
        return WithinAsync(failure, ("new holder", 2, () => _link.Client.Target != old && _link.IsReachable));
    }

    private static bool Serves(Host host) => host.Find(BalancerModel.Service)?.Runs == true;
}
