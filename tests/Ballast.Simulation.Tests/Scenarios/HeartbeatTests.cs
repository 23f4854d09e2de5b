using Ballast.LoadBalancer.Backends;
using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>A worker's load balancer without clients, so that only checks and heartbeats tell it anything.</summary>
public sealed class HeartbeatTests : Scenario
{
    private const double Interval = 2;

    private readonly List<Host> _servers;
    private BalancerModel _balancer = null!;

    public HeartbeatTests()
    {
        _servers = [World.AddHost("one"), World.AddHost("two"), World.AddHost("three")];
        var store = new ObjectStore(World);
        _servers.ForEach(host => ApiServerModel.AddAlone(host, store));
    }

    private Backend First => _balancer.Servers[0];

    private Process FirstProcess => _servers[0].Find(ApiServerModel.Service)!;

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 3 * 300 / Interval)]
    public async Task Servers_that_send_them_are_not_asked(bool areSent, int requests)
    {
        await StartAsync(areSent);
        var before = _balancer.Requests;

        await PassAsync(300);

        Assert.InRange(_balancer.Requests - before, 0.97 * requests, 1.03 * requests);
        Assert.All(_balancer.Servers, server => Assert.True(_balancer.Health.IsPrompt(server)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_that_hangs_at_any_moment_is_ejected_as_soon_with_them_as_without(bool areSent)
    {
        await StartAsync(areSent);
        for (var i = 0; i < 20; i++)
        {
            await PassAsync(60 + World.Between(0, Interval));
            FirstProcess.FrozenUntil = World.Now + 30;
            await UntilAsync(() => First.IsEjected, Interval + 1.75);
        }
    }

    [Fact]
    public async Task A_server_that_dies_is_down_at_once_and_is_not_asked_after_its_return()
    {
        await StartAsync(areSent: true);

        FirstProcess.End(downtime: 5);

        await UntilAsync(() => First.Health.State == BackendState.Down);
        await PassAsync(20);
        var before = _balancer.Requests;
        await PassAsync(60);
        Assert.Equal((BackendState.Ready, before), (First.Health.State, _balancer.Requests));
    }

    [Fact]
    public async Task A_server_that_hangs_soon_after_another_has_died_is_ejected_within_twelve_seconds()
    {
        await StartAsync(areSent: true);
        for (var secondsLater = 0.0; secondsLater < 12; secondsLater += 0.5)
        {
            _servers[1].Find(ApiServerModel.Service)!.End(downtime: 30);
            await PassAsync(secondsLater);
            FirstProcess.FrozenUntil = World.Now + 30;
            await UntilAsync(() => First.IsEjected, 12);
            await PassAsync(60);
        }
    }

    [Fact]
    public async Task They_do_not_make_a_server_ready_to_which_a_connection_has_failed()
    {
        await StartAsync(areSent: true);
        var before = _balancer.Requests;

        _balancer.Health.ReportFailure(First, "connect: refused");

        await UntilAsync(() => First.Health.State == BackendState.Down);
        await UntilAsync(() => First.Health.State == BackendState.Ready, Interval + 0.1);
        Assert.Equal(before + 1, _balancer.Requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Servers_that_are_all_overloaded_are_not_compared_and_are_judged_as_before_afterwards(bool areSent)
    {
        await OverloadAsync(areSent, seconds: 300);
        var before = _balancer.Requests;

        await PassAsync(300);

        // Hardly more than one check in each interval. Comparisons would make it several times that.
        Assert.InRange(_balancer.Requests - before, 0, 1.2 * 3 * 300 / Interval);
        Assert.All(_balancer.Servers, server => Assert.False(server.IsEjected));
        await PassAsync(10);
        FirstProcess.FrozenUntil = World.Now + 30;
        await UntilAsync(() => First.IsEjected, Interval + 1.75);
    }

    [Fact]
    public async Task A_host_that_loses_power_is_ejected_as_soon_during_an_overload()
    {
        await OverloadAsync(areSent: true, seconds: 60);

        _servers[0].PowerOff(60);

        await UntilAsync(() => First.IsEjected, Interval + 1);
    }

    private async Task OverloadAsync(bool areSent, double seconds)
    {
        await StartAsync(areSent);
        _servers.ForEach(host => host.Processor = new(Most: 1.5, Until: World.Now + 30 + seconds));
        await PassAsync(30);
    }

    private async Task StartAsync(bool areSent)
    {
        World
            .AddHost("worker")
            .AddService(BalancerModel.Service, process => _balancer = new(process, _servers, Interval) { GetsNoHeartbeats = !areSent });
        await PassAsync(20);
    }
}
