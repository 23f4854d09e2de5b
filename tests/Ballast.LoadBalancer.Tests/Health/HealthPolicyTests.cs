using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;

namespace Ballast.LoadBalancer.Tests.Health;

/// <summary>Single verdicts, above all beside servers that differ. The simulation's <c>EjectionTests</c> follow faults over time.</summary>
public sealed class HealthPolicyTests
{
    private static readonly Observation Ready = new(new(BackendState.Ready));
    private static readonly Observation Prompt = Ready with
    {
        IsPrompt = true,
        Check = new(default, QuickInARow: HealthPolicy.QuickAnswers),
    };
    private static readonly Observation Overloaded = Ready with { IsOverloaded = true };
    private static readonly Observation Dead = new(new(BackendState.Down, "refused")) { IsEjected = true };
    private static readonly Observation Silent = Ready with { UnresponsiveFor = Seconds(2) };
    private static readonly Observation Witness = Ready with { Tcp = Tcp(quiet: 0.1), LosslessFor = Seconds(60) };
    private static readonly Observation Unplugged = Ready with { Tcp = Tcp(quiet: 1, retransmissions: 2) };

    [Fact]
    public void One_good_server_is_reference_enough_while_the_third_is_dead()
    {
        Assert.Equal(Ejection.Outlier, Judge(Silent, Prompt, Dead).Ejection);
        Assert.Equal(Ejection.Outlier, Judge(Ready with { UnresponsiveFor = Seconds(60) }, Prompt, Dead).Ejection);
        Assert.Equal(Ejection.Drained, Judge(Ready with { DrainingFor = Seconds(16) }, Prompt, Dead).Ejection);
        Assert.Equal(Ejection.HostIsGone, Judge(Unplugged, Witness, Dead).Ejection);
        Assert.True(Judge(Silent with { Ping = new(Seconds(1)) }, Prompt, Dead).Pings);
    }

    [Fact]
    public void A_server_off_the_list_is_no_reference() =>
        Assert.Equal(Ejection.None, Judge(Silent, Prompt with { IsListed = false }).Ejection);

    [Fact]
    public void A_late_answer_counts_only_if_it_is_good_and_no_server_is_prompt()
    {
        var late = new Observation(new(BackendState.Ready, Took: Seconds(2)));

        Assert.Equal(BackendState.Ready, Judge(late, Ready, Dead).State);
        Assert.Equal(BackendState.Down, Judge(late, Prompt, Dead).State);
        Assert.Equal(BackendState.Down, Judge(new(new(BackendState.NotReady, Took: Seconds(2))), Ready, Dead).State);
    }

    [Fact]
    public void An_overloaded_server_gets_more_time_only_if_no_other_does_better()
    {
        var waiting = Overloaded with { Check = new(Seconds(5), IsOpen: true) };

        Assert.Equal(BackendState.Ready, Judge(waiting, Overloaded, Dead).State);
        Assert.Equal(BackendState.Down, Judge(waiting, Overloaded, Ready).State);
    }

    [Fact]
    public void Checks_wait_for_clients_only_if_every_listed_server_restarts()
    {
        var restarting = Dead with { IsRestarting = true };

        Assert.True(HealthPolicy.AreAllRestarting([restarting, Ready with { IsListed = false }]));
        Assert.False(HealthPolicy.AreAllRestarting([restarting, Ready]));
        Assert.False(HealthPolicy.AreAllRestarting([Ready with { IsListed = false }]));
    }

    [Theory]
    [InlineData(true, false, 0.75)]
    [InlineData(false, false, 0)]
    [InlineData(false, true, 2.75)]
    public void A_heartbeat_puts_the_next_check_off(bool isPrompt, bool areAllOverloaded, double seconds)
    {
        var usual = areAllOverloaded ? Overloaded : Ready;
        var server = usual with { Check = new(Seconds(1)), Heartbeat = (Seconds(0.25), isPrompt) };

        Assert.Equal(Seconds(seconds), Judge(server, usual).CheckIn);
    }

    [Fact]
    public void The_endpoint_is_checked_although_it_has_no_clients_because_an_alert_rests_on_its_state()
    {
        var endpoint = Ready with { IsListed = false, MayHaveClients = false, Check = new(Seconds(60)) };

        Assert.True(Judge(endpoint, Prompt, Prompt).CheckIn <= TimeSpan.Zero);
    }

    [Fact]
    public void While_clients_move_a_slow_heartbeat_causes_no_check_but_a_waiting_client_does()
    {
        var slow = Ready with { Check = new(Seconds(1)), Heartbeat = (Seconds(0.25), IsGood: false) };
        var awaited = slow with { IsCheckRequested = true };
        var policy = new HealthPolicy([slow, awaited, Dead], new(Seconds(1), Seconds(15)), outlierTimeout: Seconds(6), expectsPauses: false)
        {
            AreClientsMoving = true,
        };

        Assert.Equal(Seconds(2.75), policy.Judge(slow).CheckIn);
        Assert.True(policy.Judge(awaited).CheckIn <= TimeSpan.Zero);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0.1)]
    public void A_suspect_is_asked_ahead_of_its_turn_only_while_it_answers_pings(int quick, double seconds)
    {
        var verdict = Judge(Silent with { Ping = new(Seconds(0.5), QuickInARow: quick) }, Prompt);

        Assert.Equal((Seconds(seconds), quick > 0), (verdict.CheckIn, verdict.Pings));
    }

    [Fact]
    public void A_host_is_not_gone_on_the_word_of_a_doubtful_witness()
    {
        Observation[] doubtful =
        [
            Witness with
            {
                LosslessFor = Seconds(0.5),
            },
            Witness with
            {
                Tcp = Tcp(quiet: 0.7),
            },
            Witness with
            {
                Tcp = Tcp(quiet: 0.1, roundTrip: 0.3),
            },
            Witness with
            {
                Tcp = Tcp(quiet: 0.1, retransmissions: 1),
            },
        ];

        Assert.Equal(Ejection.HostIsGone, Judge(Unplugged, Witness, Witness).Ejection);
        Assert.All(doubtful, second => Assert.Equal(Ejection.None, Judge(Unplugged, Witness, second).Ejection));
    }

    [Theory]
    [InlineData(2.2, 0, 0.001, false)] // One keepalive probe is lost.
    [InlineData(2.4, 0, 0.001, true)]
    [InlineData(1, 1, 0.001, false)]
    [InlineData(1, 2, 0.3, false)] // It is far away.
    public void A_host_is_gone_only_after_two_lost_packets(double quiet, int retransmissions, double roundTrip, bool isGone) =>
        Assert.Equal(
            isGone ? Ejection.HostIsGone : Ejection.None,
            Judge(Ready with { Tcp = Tcp(quiet, retransmissions, roundTrip) }, Witness, Witness).Ejection
        );

    private static Verdict Judge(Observation server, params Observation[] others) =>
        new HealthPolicy([server, .. others], new(Seconds(1), Seconds(15)), outlierTimeout: Seconds(1.5), expectsPauses: false).Judge(
            server
        );

    private static TcpInfo Tcp(double quiet, int retransmissions = 0, double roundTrip = 0.001) =>
        new(Seconds(quiet), IsWaiting: retransmissions > 0, retransmissions, Seconds(roundTrip));

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
