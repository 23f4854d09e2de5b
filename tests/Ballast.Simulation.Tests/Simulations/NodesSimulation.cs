using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>Four workers, one API server, and one controller manager that finds dead nodes and fences them.</summary>
internal sealed class NodesSimulation : Simulation
{
    private readonly Nodes _nodes;

    public NodesSimulation(World world, bool isSabotaged)
        : base(world)
    {
        var (api, store) = (world.AddHost("api"), new ObjectStore(world));
        ApiServerModel.AddAlone(api, store);
        Nodes.AddController(world.AddHost("cp"), api);
        _nodes = new(AddHosts("worker", 4), store, process => ApiTransport.StraightTo(process, api), hasWatchdogs: !isSabotaged);
    }

    protected override string? Problem => _nodes.Problem;

    protected override double Recovery => 90;

    /// <summary>A node that has opted in to fencing needs a permit within 11 s, whoever is slow.</summary>
    protected override double CalmUpTo(Resource resource) => resource == Resource.Disk ? 10 : 2;

    protected override void InjectAny()
    {
        if (Faults.Chance(0.4))
            _nodes.AimAtThePod(Faults);
        else
            Faults.InjectAny();
    }

    protected override Task FailOnceAsync() => LoseWorkerAsync(_nodes);
}
