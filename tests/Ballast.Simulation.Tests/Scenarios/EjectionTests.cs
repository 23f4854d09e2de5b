using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;
using Microsoft.Extensions.Logging;
using Prometheus;
using static Ballast.Simulation.Tests.Models.ScriptedServer;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>When a balancer ejects one of three servers. Times are seconds since the suspect's first check after the fault.</summary>
public sealed class EjectionTests : Scenario
{
    private const double Drained = 15;

    private readonly ScriptedServer _suspect = new();
    private readonly ScriptedServer _second = new();
    private readonly ScriptedServer _third = new();
    private Process _process = null!;
    private BackendPool _pool = null!;
    private Backend _backend = null!;
    private HealthMonitor _monitor = null!;
    private double _began;

    private double Now => World.Now - _began;

    [Theory]
    [InlineData(Prompt, 1.5)]
    [InlineData(0.5, Never)]
    [InlineData(0.7, Never)] // They pass their checks, but only just.
    public async Task A_frozen_server_is_ejected_only_beside_a_quick_one(double othersTake, double at)
    {
        await StartAsync();
        Freeze(_suspect);
        _second.CheckTakes = _third.CheckTakes = () => othersTake;
        await AssertEjectedAsync(at);
        Assert.Equal(BackendState.Down, _backend.Health.State);
    }

    [Theory]
    [InlineData(0, Never, 1.4)]
    [InlineData(2, Never, 2.5)]
    [InlineData(2, 2.3, Never)] // It is a moment behind.
    [InlineData(20, 22, Never)] // The same after a loss of the quorum.
    [InlineData(Never, Never, Never)]
    public async Task A_server_without_etcd_is_ejected_once_the_others_have_a_leader(double elected, double found, double at)
    {
        await StartAsync();
        AwaitEtcd(found, _suspect);
        AwaitEtcd(elected, _second, _third);
        await AssertEjectedAsync(at);
        Assert.Equal(at < Never, _suspect.KnowsOfEjection);
    }

    [Fact]
    public async Task The_last_slow_check_of_a_time_in_which_all_were_slow_ejects_nobody()
    {
        await StartAsync();
        _suspect.CheckTakes = () => Now < 10 ? 1.9 : Prompt;
        _second.CheckTakes = _third.CheckTakes = () => Now < 8 ? 0.5 : Prompt;
        await AssertEjectedAsync(Never);
    }

    [Fact]
    public async Task One_lucky_read_from_a_slow_etcd_makes_no_reference()
    {
        await StartAsync();
        AwaitEtcd(2.5, _suspect, _third);
        _second.CheckTakes = () => Math.Max(Prompt, (Now < 1.6 ? 1.2 : 2.5) - Now);
        await AssertEjectedAsync(Never);
    }

    [Theory]
    [InlineData(1.2, Never)]
    [InlineData(1.8, 1.4)]
    public async Task No_failure_counts_from_before_a_server_is_ready_again(double readyAt, double at)
    {
        await StartAsync();
        _suspect.Says = () => Now < readyAt ? IHealthProbe.WithoutEtcd : null;
        await AssertEjectedAsync(at);
    }

    [Theory]
    [InlineData(true, Never)]
    [InlineData(false, 0.8)]
    public async Task A_busy_server_is_only_drained(bool sends, double pingTakes)
    {
        await StartAsync();
        (_suspect.CheckTakes, _suspect.PingTakes) = (() => 10, pingTakes);
        if (sends)
            _process.Every(0.5, () => _backend.Heard(_process.GetTimestamp()));
        await AssertEjectedAsync(0.8 + Drained);
    }

    [Theory]
    [InlineData("/readyz answers 500", Drained)]
    [InlineData(IHealthProbe.ShuttingDown, 90)]
    [InlineData("refused", 90)]
    public async Task A_server_that_is_not_ready_is_drained_whatever_the_wall_clock_does(string reason, double at)
    {
        await StartAsync();
        _suspect.Says = () =>
            reason == "refused" ? throw new HttpRequestException(null, new SocketException((int)SocketError.ConnectionRefused)) : reason;
        World.After(2, () => _process.Host.WallOffset += 3600);
        await AssertEjectedAsync(at, lateness: 1.1);
    }

    [Fact]
    public async Task A_server_off_the_list_is_drained_and_then_forgotten()
    {
        await StartAsync();
        _backend.Enter();
        _backend.Unlist();
        await AssertEjectedAsync(Drained, lateness: 1.1);
        _backend.Leave();
        await UntilAsync(() => !_pool.Backends.Contains(_backend), 1.1);
    }

    [Fact]
    public async Task One_that_fails_and_leaves_the_list_still_gets_a_verdict_for_the_sake_of_pods()
    {
        await StartAsync();
        _suspect.Says = () => "/readyz answers 500";
        World.After(2, _backend.Unlist);
        await AssertEjectedAsync(Drained, lateness: 1.1);
        await PassAsync(Drained - 1);
        Assert.Contains(_backend, _pool.Backends);
        await UntilAsync(() => !_pool.Backends.Contains(_backend), 2.1);
    }

    [Theory]
    [InlineData(Never, Never, 0.001, 0.8)]
    [InlineData(Never, 0, 0.001, 3.1)] // Two hosts of three are gone.
    [InlineData(2, 0, 0.001, Never)] // One host was lucky for a while.
    [InlineData(0, 0, 0.001, Never)] // This host is cut off.
    [InlineData(Never, Never, 2, Never)] // The network is slow.
    public async Task A_host_is_gone_if_only_the_others_kernels_answer(double secondUntil, double thirdUntil, double roundTrip, double at)
    {
        await StartAsync();
        foreach (var (server, until) in new[] { (_suspect, 0), (_second, secondUntil), (_third, thirdUntil) })
        {
            Freeze(server);
            server.Tcp = () => Quiet(Math.Max(0, Now - until), roundTrip);
        }
        await AssertEjectedAsync(at);
    }

    [Theory]
    [InlineData(3.5, 3.9, Never)]
    [InlineData(20, 22, Never)]
    [InlineData(20, Never, 22)]
    public async Task After_this_host_was_cut_off_the_first_servers_to_answer_do_not_eject_the_last(double others, double last, double at)
    {
        await StartAsync();
        foreach (var (server, back) in new[] { (_suspect, last), (_second, others), (_third, others) })
        {
            (server.CheckTakes, server.PingTakes) = (() => Math.Max(Prompt, back - Now), Never);
            server.Tcp = () => Quiet(Now < back ? Now : 0, roundTrip: 0.001);
        }
        await AssertEjectedAsync(at, lateness: 3);
    }

    [Theory]
    [InlineData(1, 12.5, 3)] // It was only slow.
    [InlineData(2, 12.5, 1.5)]
    [InlineData(2, 3.5, 6)] // Its clients have just been moved.
    public async Task The_last_ejection_can_delay_the_next(double backAfter, double pause, double next)
    {
        await StartAsync();
        (_suspect.CheckTakes, _suspect.PingTakes) = (() => Math.Max(Prompt, 1.5 + backAfter - Now), Never);
        await AssertEjectedAsync(1.5);
        await PassAsync(pause);
        Freeze(_suspect);
        await AssertEjectedAsync(next);
    }

    [Theory]
    [InlineData(false, 2.5, 6)]
    [InlineData(true, 2.5, 6)]
    [InlineData(false, 12.5, 1.5)]
    [InlineData(true, 12.5, 1.5)]
    public async Task A_server_gets_more_time_while_it_takes_over_the_clients_of_a_dead_one(bool hasLostPower, double pause, double at)
    {
        await StartAsync();
        if (hasLostPower)
        {
            var lostAt = World.Now;
            Freeze(_third);
            _third.Tcp = () => Quiet(World.Now - lostAt, roundTrip: 0.001);
        }
        else
            _third.Says = Refuse;
        await PassAsync(pause);

        Freeze(_suspect);

        await AssertEjectedAsync(at);
    }

    [Fact]
    public async Task A_server_that_is_back_from_a_crash_delays_no_ejection()
    {
        await StartAsync();
        _third.Says = Refuse;
        await PassAsync(2.5);
        _third.Says = () => null;
        await PassAsync(1.5);

        Freeze(_suspect);

        await AssertEjectedAsync(1.5);
    }

    [Fact]
    public async Task A_lost_host_that_boots_delays_no_ejection()
    {
        await StartAsync();
        var lostAt = World.Now;
        _third.CheckTakes = () => Math.Max(Prompt, lostAt + 20 - World.Now);
        _third.Says = Refuse;
        _third.Tcp = () => Quiet(World.Now - lostAt, roundTrip: 0.001);
        await PassAsync(22.5);

        Freeze(_suspect);

        await AssertEjectedAsync(1.5);
    }

    [Fact]
    public async Task After_a_wrong_ejection_a_silent_host_may_only_be_paused()
    {
        await StartAsync();
        (_suspect.CheckTakes, _suspect.PingTakes) = (() => Math.Max(Prompt, 2.5 - Now), Never);
        await AssertEjectedAsync(1.5);
        await PassAsync(12.5);

        Freeze(_suspect);
        _suspect.Tcp = () => Quiet(Now, roundTrip: 0.001);

        await AssertEjectedAsync(3);
    }

    [Fact]
    public async Task A_slow_restart_does_not_delay_the_next_ejection()
    {
        await StartAsync();
        _suspect.Says = () => IHealthProbe.ShuttingDown;
        await AssertEjectedAsync(90, lateness: 1.1);
        _suspect.Says = () => null;
        await PassAsync(6.5);

        Freeze(_suspect);

        await AssertEjectedAsync(1.5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_that_answers_ten_seconds_late_is_asked_less_than_a_healthy_one(bool areAllLate)
    {
        await StartAsync();
        foreach (var server in areAllLate ? new[] { _suspect, _second, _third } : [_suspect])
            (server.CheckTakes, server.PingTakes, server.Requests) = (() => 10, 10, 0);
        _process.Every(0.05, () => _monitor.ExpectAnswer(_backend));

        await PassAsync(60);

        Assert.InRange(_suspect.Requests, 6, 12);
        Assert.Equal(areAllLate ? BackendState.Ready : BackendState.Down, _backend.Health.State);
    }

    [Theory]
    [InlineData(0.01, 0.4, 1)]
    [InlineData(2, 18, 34.5)]
    [InlineData(100, 45, 90.5)]
    public async Task After_a_restart_of_all_servers_only_the_clients_make_handshakes_at_first(double handshake, double from, double until)
    {
        await StartAsync();
        List<ScriptedServer> servers = [_suspect, _second, _third];
        servers.ForEach(server =>
            server.Says = () => throw new HttpRequestException(null, new SocketException((int)SocketError.ConnectionRefused))
        );
        for (var i = 0; i < 10; i++)
        {
            _monitor.ReportFailure(_backend, "connect: refused");
            await PassAsync(0.5);
        }
        servers.ForEach(server => (server.Says, server.Requests) = (() => null, 0));
        (_began, var answer) = (World.Now, new TaskCompletionSource<bool>());
        World.After(handshake, () => answer.SetResult(true));
        _monitor.Clients.NoteAcceptance();
        _ = _monitor.Clients.TimeHandshakeAsync(new ValueTask<bool>(answer.Task)).AsTask();

        await UntilAsync(() => servers.Exists(server => server.Requests > 0), 100);

        Assert.InRange(Now, from, until);
        await UntilAsync(() => _pool.Backends.All(backend => backend.Health.State == BackendState.Ready), 0.1);
    }

    [Fact]
    public async Task A_server_that_had_no_heartbeats_at_first_is_soon_asked_for_them_again()
    {
        await StartAsync(seconds: 0.5);
        _suspect.SendsHeartbeats = true;
        await PassAsync(5);
        _suspect.Requests = 0;
        await PassAsync(60);
        Assert.Equal(0, _suspect.Requests);
    }

    [Fact]
    public async Task An_unexpected_failure_of_the_probe_is_a_failed_check()
    {
        await StartAsync();
        _suspect.Says = () => throw new InvalidOperationException("no credentials");
        await UntilAsync(() => _backend.Health is { State: BackendState.Down, Reason: "no credentials" }, 1.1);
        _suspect.Says = () => null;
        await UntilAsync(() => _backend.Health.State == BackendState.Ready, 1.1);
    }

    private static TcpInfo? Quiet(double seconds, double roundTrip) =>
        seconds < 5 ? new(TimeSpan.FromSeconds(seconds), seconds > 0, (int)(seconds / 0.4), TimeSpan.FromSeconds(roundTrip)) : null;

    private static string? Refuse() => throw new HttpRequestException(null, new SocketException((int)SocketError.ConnectionRefused));

    private static void Freeze(ScriptedServer server) => (server.CheckTakes, server.PingTakes) = (() => Never, Never);

    /// <summary>As a real one, each check waits for it for two seconds.</summary>
    private void AwaitEtcd(double until, params ScriptedServer[] servers)
    {
        foreach (var server in servers)
            (server.CheckTakes, server.Says) = (
                () => Math.Clamp(until - Now, Prompt, 2),
                () => Now < until - Prompt ? IHealthProbe.WithoutEtcd : null
            );
    }

    private async Task AssertEjectedAsync(double at, double lateness = 0.25)
    {
        (_began, var connection) = (World.Now, _backend.Evicted);
        _monitor.RequestCheck(_backend);
        Assert.InRange(await World.RunUntilAsync(() => connection.IsCancellationRequested, 100) ? Now : Never, at, at + lateness);
    }

    private Task StartAsync(double seconds = 20.5)
    {
        var byHost = new OrderedDictionary<string, ScriptedServer>
        {
            ["suspect"] = _suspect,
            ["second"] = _second,
            ["third"] = _third,
        };
        _pool = new(_process = NewProcess());
        _pool.Start([], [.. byHost.Keys.Select(host => new BackendAddress(host, 6443))]);
        _backend = _pool.Backends[0];
        var options = new HealthMonitorOptions(Interval: TimeSpan.FromSeconds(1), DrainTimeout: TimeSpan.FromSeconds(Drained));
        var log = _process.Logs.CreateLogger<HealthMonitor>();
        _monitor = new(_pool, new ScriptedServers(_process, byHost), options, new(Metrics.NewCustomRegistry(), _pool), _process, log);
        _process.RunMain(_monitor.RunAsync(Cancel));
        return PassAsync(seconds);
    }
}
