using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>Three candidates for a Lease, and one API server with the fence. In one history of five they do not take over early.</summary>
internal sealed class ElectionSimulation : Simulation
{
    private readonly ObjectStore _store;
    private readonly Candidates _candidates;

    public ElectionSimulation(World world, bool isSabotaged)
        : base(world)
    {
        var api = world.AddHost("api");
        ApiServerModel.AddAlone(api, _store = new(world) { IgnoresFence = isSabotaged });
        _candidates = new(AddHosts("cp", 3), _store, process => ApiTransport.StraightTo(process, api))
        {
            TakeOverEarly = world.Chance(0.8),
        };
    }

    protected override string? Problem => _candidates.Problem;

    protected override double Recovery => 45;

    /// <summary>client-go keeps its lease while a renewal takes less than 10 s.</summary>
    protected override double CalmUpTo(Resource resource) => resource == Resource.Disk ? 9 : 3;

    protected override Task FailOnceAsync()
    {
        var old = _store.Holder;
        var failure = Inject(FailuresOf(_candidates.TakeOverEarly ? "leader" : "leader with its whole lease", _candidates.Leader!));
        return WithinAsync(failure, ("new leader", _candidates.TakeOverEarly ? 5 : 17, () => _store.LastLeaderWrite.Identity != old));
    }
}
