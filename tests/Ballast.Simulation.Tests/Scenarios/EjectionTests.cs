using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.Simulation.Tests.Worlds;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>Luck and old news eject no server. Each case stands beside the nearest one that does eject it.</summary>
public sealed class EjectionTests : Scenario
{
    private const double Never = 1000;
    private const double Prompt = 0.01;

    private ScriptedServers _servers = null!;
    private Backend _suspect = null!;

    [Theory]
    [InlineData(0.7, false)]
    [InlineData(Prompt, true)]
    public async Task On_a_slow_network_a_server_that_barely_passes_its_checks_ejects_no_other(double takes, bool ejects)
    {
        await StartAsync();
        _servers.CheckTakes = server => server == "lucky" ? takes : Never;
        Assert.Equal(ejects, await IsEjectedAsync());
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(Never, true)]
    public async Task A_few_lucky_connections_to_one_host_do_not_make_another_count_as_gone(double luckLasts, bool ejects)
    {
        await StartAsync();
        var until = World.Now + luckLasts;
        _servers.CheckTakes = _ => Never;
        _servers.Accepts = server => server == "lucky" && World.Now < until;
        Assert.Equal(ejects, await IsEjectedAsync());
    }

    /// <summary>The first question that hangs is a check, and the second that of the doubt which it raises.</summary>
    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task A_passed_check_ends_the_doubt_from_before_it(int hanging, bool ejects)
    {
        await StartAsync();
        _servers.CheckTakes = server => server == "suspect" && hanging-- > 0 ? Never : Prompt;
        Assert.Equal(ejects, await IsEjectedAsync());
    }

    private Task<bool> IsEjectedAsync() => World.RunUntilAsync(() => _suspect.IsEjected, seconds: 60);

    private Task StartAsync()
    {
        var process = NewProcess();
        var pool = new BackendPool(process);
        pool.Start([new("suspect", 6443), new("lucky", 6443), new("third", 6443)], []);
        (_servers, _suspect) = (new(process), pool.Backends.Single(server => server.Address.Host == "suspect"));
        var options = new HealthMonitorOptions(Interval: TimeSpan.FromSeconds(1), DrainTimeout: TimeSpan.FromSeconds(15));
        var log = process.Logs.CreateLogger<HealthMonitor>();
        process.RunMain(new HealthMonitor(pool, _servers, options, new(Metrics.NewCustomRegistry(), pool), process, log).RunAsync(Cancel));
        return PassAsync(20);
    }

    private sealed class ScriptedServers(Process process) : IHealthProbe
    {
        public Func<string, double> CheckTakes { get; set; } = _ => Prompt;

        public Func<string, bool> Accepts { get; set; } = _ => true;

        public async ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
        {
            await process.DelayAsync(CheckTakes(address.Host), cancel);
            return null;
        }

        public async Task<bool?> AcceptsAsync(BackendAddress address, CancellationToken cancel)
        {
            var accepts = Accepts(address.Host);
            await process.DelayAsync(accepts ? 0.2 : 0.6, cancel);
            return accepts;
        }

        public Task<bool> ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel) =>
            Task.FromResult(false);

        public Task PingAsync(BackendAddress address, CancellationToken cancel) => process.DelayAsync(Prompt, cancel);

        public Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel) => Task.CompletedTask;
    }
}
