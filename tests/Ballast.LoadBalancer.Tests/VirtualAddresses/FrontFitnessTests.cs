using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Status;
using Ballast.LoadBalancer.VirtualAddresses;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.VirtualAddresses;

public sealed class FrontFitnessTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Backend _server;
    private readonly Candidacy _candidacy;

    public FrontFitnessTests()
    {
        var pool = new BackendPool(_time);
        var metrics = new LoadBalancerMetrics(Prometheus.Metrics.NewCustomRegistry(), pool);
        var notRunning = new HealthMonitor(pool, null!, new(default, default), metrics, _time, NullLogger<HealthMonitor>.Instance);
        _server = new(new("cp-1", 6443), seed: true, _time);
        _candidacy = new FrontFitness([_server], notRunning, _time).Candidacy;
    }

    [Fact]
    public void A_balancer_is_unfit_until_it_has_reached_a_server()
    {
        AssertTicks(3, Fitness.Unfit);
        _server.Become(BackendState.Ready);
        AssertTicks(1, Fitness.Fit);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void It_stays_fit_through_an_etcd_election_even_if_all_hosts_were_paused_before(int pausedSeconds)
    {
        _server.Become(BackendState.Ready);
        AssertTicks(1, Fitness.Fit);

        _time.Advance(TimeSpan.FromSeconds(pausedSeconds));
        _server.Become(BackendState.NotReady);

        AssertTicks(45, Fitness.Fit);
        Ticks(5);
        AssertTicks(1, Fitness.Unfit);
    }

    private void AssertTicks(int count, Fitness expected) => Assert.All(Ticks(count), fitness => Assert.Equal(expected, fitness));

    /// <returns>What the election is told in each of its ticks.</returns>
    private List<Fitness> Ticks(int count)
    {
        var verdicts = new List<Fitness>();
        for (var tick = 0; tick < count; tick++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            verdicts.Add(_candidacy.Fitness());
        }
        return verdicts;
    }
}
