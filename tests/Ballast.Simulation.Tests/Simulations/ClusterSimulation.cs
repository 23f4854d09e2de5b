using Ballast.LoadBalancer.VirtualAddresses;
using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Models.Addresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>All the other simulations as one cluster, in which one part's reaction is the next one's fault.</summary>
internal sealed class ClusterSimulation : Simulation
{
    private readonly ObjectStore _store;
    private readonly EtcdModel _etcd;
    private readonly Segment _link;
    private readonly Candidates _candidates;
    private readonly Nodes _nodes;
    private readonly Writer _writer;

    public ClusterSimulation(World world, bool isSabotaged)
        : base(world)
    {
        var (planes, workers, client) = (AddHosts("cp", 3), AddHosts("worker", 3), world.AddHost("client"));
        (_store, _etcd, _link) = (new(world), new(planes), new(planes, client));
        _ = new EtcdStorage(_etcd, planes, _store);
        foreach (var host in world.Hosts)
        {
            host.AddService(BalancerModel.Service, process =>
            {
                var balancer = new BalancerModel(process, planes, interval: workers.Contains(host) ? 2 : 1) { ChecksOnlyTcp = isSabotaged };
                if (planes.Contains(host))
                    HoldAddress(process, balancer);
            });
        }
        _candidates = new(planes, _store, BalancerModel.Through) { Work = Nodes.ControlAsync };
        (_nodes, _writer) = (new(workers, _store, BalancerModel.Through), new(client));
    }

    protected override string? Problem =>
        World.Hosts.Select(BalancerModel.ProblemOn).FirstOrDefault(problem => problem is not null)
        ?? _writer.Problem
        ?? _link.Problem
        ?? _candidates.Problem
        ?? _nodes.Problem;

    protected override double Recovery => 90;

    /// <summary>docs/internals/simulation.md says why they are less than its parts'.</summary>
    protected override double CalmUpTo(Resource resource) =>
        resource switch
        {
            Resource.Processor => 0.4,
            Resource.Disk => 4,
            _ => 0.1,
        };

    protected override void InjectAny()
    {
        if (Faults.Chance(0.15))
            _nodes.AimAtThePod(Faults);
        else
            Faults.InjectAny();
    }

    protected override Task FailOnceAsync() =>
        Faults.OneOf<Func<Task>>(LoseControlPlaneAsync, LoseApiServerAsync, () => LoseWorkerAsync(_nodes))();

    private Task LoseControlPlaneAsync()
    {
        var (old, start) = (_store.Holder, World.Now);
        var failure = Inject(FailuresOf("control plane", _candidates.Leader!)[2..]);
        return WithinAsync(
            failure,
            ("endpoint", 2, () => _link.IsReachable),
            ("write", 3, () => World.Now - _writer.Stall - Writer.Period > start + 0.01),
            ("new leader", 5, () => _store.Holder != old),
            ("leader's write", 8, () => _store.LastLeaderWrite.Identity != old)
        );
    }

    private Task LoseApiServerAsync() => StallAsync(Inject(FailuresOf("API server", _writer.Server!)[..2]), _writer, limit: 3);

    private void HoldAddress(Process process, BalancerModel balancer)
    {
        var fitness = new FrontFitness(balancer.Servers, balancer.Health, process);
        process.RunMain(_link.ElectorIn(process).RunAsync(Segment.Vip, fitness.Candidacy, CancellationToken.None));
    }
}
