using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>The kubelets' and the controllers' loops together.</summary>
public sealed class FencingTests : Scenario
{
    private Nodes _nodes = null!;
    private Host _controlPlane = null!;
    private Worker _hosting = null!;

    private Faults Faults => field ??= new(World);

    private List<Host> Peers => [.. _nodes.PeersOf(_hosting.Host)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Nothing_stops_while_all_control_planes_are_away_for_ten_minutes_or_afterwards(int peers)
    {
        await StartAsync(peers);
        var pod = _hosting.Running.Single();
        // With peers to spare, one of them may be lost too.
        Faults.Isolate(peers > 1 ? [_controlPlane, Peers[0]] : [_controlPlane], seconds: 600);
        // The node is the last to find them again.
        Faults.Cut([_hosting.Host], [_controlPlane], seconds: 615);
        await PassAsync(300);
        Faults.Kill(_hosting.Host.Find(Worker.Service)!, seconds: 1);
        await PassAsync(299);
        Faults.Kill(_controlPlane.Find(Candidates.Service)!, seconds: 1);
        await PassAsync(120);

        Assert.Equal((_hosting, pod, 0), (_nodes.Hosting, _hosting.Running.Single(), _hosting.Host.Boot));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_node_that_is_cut_off_stops_without_a_reset_and_its_pod_runs_elsewhere_within_23_seconds(int peers)
    {
        await StartAsync(peers);
        Faults.Isolate([_hosting.Host], seconds: 60);
        await UntilAsync(() => _nodes.Hosting is { } other && other != _hosting, seconds: 23);
        Assert.Equal(0, _hosting.Host.Boot);
    }

    [Fact]
    public async Task A_minority_that_sees_only_itself_goes_on_and_is_not_fenced()
    {
        await StartAsync(peers: 2);
        Faults.Isolate([_hosting.Host, Peers[0]], seconds: 300);
        Assert.False(await World.RunUntilAsync(() => _nodes.Hosting != _hosting, seconds: 300));
    }

    [Fact]
    public async Task A_node_that_has_lost_only_the_control_plane_is_refused_by_its_peers_and_fenced()
    {
        await StartAsync(peers: 3);
        Faults.Cut([_hosting.Host], [_controlPlane], seconds: 120);
        Assert.False(await World.RunUntilAsync(() => _nodes.Hosting != _hosting, seconds: 20));
        await UntilAsync(() => _nodes.Hosting is { } other && other != _hosting, seconds: 30);
    }

    private async Task StartAsync(int peers)
    {
        var store = new ObjectStore(World);
        ApiServerModel.AddAlone(_controlPlane = World.AddHost("cp"), store);
        Nodes.AddController(_controlPlane, api: _controlPlane);
        List<Host> workers = [.. Enumerable.Range(0, peers + 1).Select(index => World.AddHost($"worker-{index}"))];
        _nodes = new(workers, store, process => ApiTransport.StraightTo(process, _controlPlane));
        await PassAsync(35);
        Assert.Null(_nodes.Problem);
        _hosting = _nodes.Hosting!;
    }
}
