using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>Three control planes with an API server and an etcd member each, and a client that writes through a load balancer.</summary>
internal sealed class ApiSimulation : Simulation
{
    private readonly Host _client;
    private readonly EtcdModel _etcd;
    private readonly Writer _writer;

    public ApiSimulation(World world, bool isSabotaged)
        : base(world)
    {
        var hosts = AddHosts("cp", 3);
        _ = new EtcdStorage(_etcd = new(hosts), hosts, new(world)) { HidesLostAnswers = isSabotaged };
        _client = world.AddHost("client");
        _client.AddService(BalancerModel.Service, process => _ = new BalancerModel(process, hosts, interval: 1));
        _writer = new(_client);
    }

    protected override string? Problem => BalancerModel.ProblemOn(_client) ?? _writer.Problem;

    protected override double Recovery => 45;

    /// <summary>Upstream ejects no server.</summary>
    protected override double CalmUpTo(Resource resource) => 10;

    protected override async Task FailOnceAsync()
    {
        var member = Faults.OneOf([.. _etcd.Hosts]).Find(EtcdModel.Service)!;
        var failure = Inject([
            .. FailuresOf("API server", _writer.Server!),
            .. FailuresOf("etcd leader", _etcd.Leader!.Find(EtcdModel.Service)!),
            .. FailuresOf("etcd member", member),
            ("API server cut off from etcd", () => CutFromEtcd(_writer.Server!.Host)),
        ]);
        await StallAsync(failure, _writer, limit: 3);
    }

    private void CutFromEtcd(Host host)
    {
        List<Host> others = [.. _etcd.Hosts.Where(other => other != host)];
        Faults.Cut([host], others, Outage);
        Faults.Cut(others, [host], Outage);
    }
}
