using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.Simulation.Tests.Models.Addresses;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

public sealed class AddressElectionTests : Scenario
{
    /// <summary>What a client may wait at most.</summary>
    private const double Promised = 2;

    private readonly List<Contender> _all = [];
    private Segment _segment = null!;

    /// <summary>How many hosts, how many addresses of Services, and what the network lacks.</summary>
    public static MatrixTheoryData<int, int, string> Networks => new([2, 3, 9], [0, 10], ["nothing", "router", "pings"]);

    private Faults Faults => field ??= new(World);

    private TcpClientModel Client => _segment.Client;

    /// <summary>It has the least MAC address.</summary>
    private Contender Holder => _all[0];

    /// <summary>It has the greatest, and so is next.</summary>
    private Contender Standby => _all[^1];

    [Theory]
    [MemberData(nameof(Networks))]
    public async Task A_sick_standby_is_not_noticed(int hosts, int pool, string lacks)
    {
        await StartAsync(hosts, pool, lacks);
        foreach (var seconds in new[] { 0.5, 0.9, 1.2, 2, 4, 70 })
        {
            await OutlastAsync(() => Faults.Cut(World.Hosts, [Standby.Host], seconds));
            await OutlastAsync(() => Faults.Cut([Standby.Host], World.Hosts, seconds));
            await OutlastAsync(() => Faults.Isolate([Standby.Host], seconds));
            await OutlastAsync(() => Faults.Isolate([Standby.Host], 20, flapping: seconds));
            await OutlastAsync(() => Faults.Freeze(Standby.Host, seconds));
        }
        AssertMoves(0, stall: 0.2);
    }

    [Theory]
    [MemberData(nameof(Networks))]
    public async Task A_holder_that_is_cut_off_is_replaced_and_takes_nothing_back(int hosts, int pool, string lacks)
    {
        await StartAsync(hosts, pool, lacks);
        foreach (var seconds in new[] { 2.5, 4, 20 })
        {
            await OutlastAsync(() => Faults.Isolate([Client.Target!], seconds));
            AssertMoves(1, Promised);
        }
    }

    [Theory]
    [InlineData("deaf", 2.3)]
    [InlineData("mute", Promised)]
    [InlineData("frozen", Promised)]
    [InlineData("large packets", 2.3)]
    [InlineData("router", 4)]
    [InlineData("route", Promised)]
    public async Task A_sick_holder_loses_it_once(string fault, double stall)
    {
        await StartAsync(3);
        Holder.Kernel.LosesLargePackets = fault == "large packets";
        Holder.Kernel.HasLostRoute = fault == "route";
        Holder.Process.FrozenUntil = fault == "frozen" ? World.Now + 40 : 0;
        Faults.Cut(fault == "deaf" ? World.Hosts : [], [Holder.Host], 40);
        Faults.Cut(
            [Holder.Host],
            fault == "mute" ? World.Hosts
                : fault == "router" ? [Client.Host]
                : [],
            40
        );
        await PassAsync(6);
        Assert.False(Holder.Has);
        Assert.Equal(fault == "large packets", Holder.Elector.Reports()[0].LosesPings);

        await PassAsync(34);
        await OutlastAsync(() => Holder.Kernel.LosesLargePackets = false);
        AssertMoves(1, stall);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 10)]
    [InlineData(9, 10)]
    public async Task A_standby_that_only_the_router_reaches_hears_the_holder_through_it_also_after_a_restart(int hosts, int pool)
    {
        await StartAsync(hosts, pool);
        Partition([Standby], 700);
        await PassAsync(650);
        await RestartAsync(hosts - 1, pool);
        await OutlastAsync(() => { });
        AssertMoves(0, stall: 0.2);
    }

    [Fact]
    public async Task Without_a_relay_the_clients_of_a_standby_that_is_cut_off_come_back_and_stay()
    {
        await StartAsync(3, lacks: "router");
        await OutlastAsync(() => Partition([Standby], 100));
        Assert.Equal(Holder.Host, Client.Target);
        AssertMoves(2, Promised);
    }

    [Fact]
    public async Task A_minority_that_has_elected_its_own_holder_gives_way_when_it_returns()
    {
        await StartAsync(5);
        Faults.Isolate([_all[3].Host, _all[4].Host], 60);
        await UntilAsync(() => Standby.Has, 10);
        await OutlastAsync(() => { });
        AssertMoves(0, stall: 0.2);
    }

    [Theory]
    [MemberData(nameof(Networks))]
    public async Task The_last_survivor_serves(int hosts, int pool, string lacks)
    {
        await StartAsync(hosts, pool, lacks);
        foreach (var other in _all.Except([_all[1]]))
            Faults.PowerOff(other.Host, 100);
        await PassAsync(60);
        AssertMoves(
            1,
            hosts == 2 ? Promised
                : hosts == 3 ? 6
                : 9
        );
    }

    [Theory]
    [InlineData("router")]
    [InlineData("pings")]
    [InlineData("switch")]
    public async Task What_all_hosts_lose_and_regain_moves_nothing(string lost)
    {
        await StartAsync(3);
        _segment.Drop(lost == "pings" ? PacketKinds.Pings : PacketKinds.None);
        Faults.Isolate(lost == "router" ? [Client.Host] : [], 20);
        Faults.Cut(lost == "switch" ? World.Hosts : [], World.Hosts, 3);
        await PassAsync(19);
        Assert.True(Holder.Elector.Reports()[0] is { IsReachable: true, LosesPings: false });
        await PassAsync(1);
        await OutlastAsync(() => _segment.Drop(PacketKinds.None));
        AssertMoves(0, stall: 21);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(200)]
    public async Task Neither_addresses_nor_trouble_add_packets(int pool)
    {
        await StartAsync(3, pool);
        await PassAsync(pool);
        Action[] troubles =
        [
            () => { },
            () => Faults.Cut(World.Hosts, [Standby.Host], 30),
            () => Partition([Standby], 30),
            Holder.Stop.Cancel,
        ];
        foreach (var trouble in troubles)
        {
            _all.ForEach(host => host.Kernel.Sent = default);
            trouble();
            await PassAsync(30);
            Assert.All(_all, host => Assert.InRange(host.Kernel.Sent.Packets / 30.0, 0, pool == 0 ? 25.1 : 20.1));
            Assert.All(_all, host => Assert.InRange(host.Kernel.Sent.Arp / 30.0, 0, 7));
            if (trouble == troubles[0])
                Assert.InRange(_all.Sum(host => host.Kernel.Sent.Loud), 1, Math.Clamp(pool, 1, 10));
        }
    }

    [Fact]
    public async Task Of_many_candidates_only_the_holder_and_four_send()
    {
        await StartAsync(14, pool: 3);
        _all.ForEach(host => host.Kernel.Sent = default);
        await PassAsync(20);
        Assert.Equal([Holder, .. _all[^4..]], _all.Where(host => host.Kernel.Sent.Packets > 0));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public async Task A_Services_address_stays_while_its_process_restarts(int hosts)
    {
        await StartAsync(hosts, pool: 10);
        await RestartAsync(0, pool: 10, downtime: 40);
        await PassAsync(70);
        AssertMoves(0, stall: 0.2);
        Assert.All(Holder.Elector.Reports(), report => Assert.True(report.IsHeld));
    }

    [Theory]
    [InlineData(0, new[] { 0, 1, 2 })]
    [InlineData(0, new[] { 2, 1, 0 })]
    [InlineData(0, new[] { 2, 0, 1 })]
    [InlineData(1, new[] { 0, 1, 2 })]
    [InlineData(1, new[] { 2, 1, 0 })]
    public async Task Old_and_new_hosts_agree_through_an_upgrade_and_a_rollback(int pool, int[] order)
    {
        await StartAsync(3, pool, isLegacy: true);
        foreach (var (index, isLegacy) in order.Select(i => (i, false)).Concat(order.Select(i => (i, true))))
        {
            var held = _all[index].Has;
            await RestartAsync(index, pool, isLegacy: isLegacy);
            await PassAsync(3);
            Assert.True(Client.Moves == 0 || (held && (pool == 0 || isLegacy)), string.Join('\n', World.Trace.Last));
            Client.StartCounting();
            await PassAsync(150);
            AssertMoves(0, stall: 0.2);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Where_the_network_drops_heartbeats_announcements_stand_in(int pool)
    {
        await StartAsync(2, pool, lacks: "heartbeats");
        await PassAsync(150);
        AssertMoves(0, stall: 0.2);
        Faults.PowerOff(Holder.Host, 100);
        await PassAsync(20);
        AssertMoves(1, stall: 4);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 7)]
    public async Task A_lucky_check_takes_it_only_from_a_holder_that_hangs_or_stays_unfit(bool hangs, int seconds)
    {
        await StartAsync(2);
        (Standby.IsPrompt, Holder.Fitness) = (false, Fitness.Unfit);
        await PassAsync(5);
        AssertMoves(0, stall: 0.2);

        Holder.Process.FrozenUntil = hangs ? World.Now + 60 : 0;
        await UntilAsync(() => Standby.Has, seconds);
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(10, 3)]
    [InlineData(0, 35)]
    [InlineData(10, 35)]
    public async Task A_pause_within_the_grace_period_costs_no_session_and_a_death_takes_that_long(int pool, double grace)
    {
        await StartAsync(3, pool, grace: grace);
        foreach (var (seconds, stopsProcess) in new[] { (1.2, true), (2.1, true), (grace - 0.5, true), (grace - 0.5, false) })
        {
            Holder.Process.FrozenUntil = stopsProcess ? World.Now + seconds : 0;
            await OutlastAsync(() => Faults.Isolate([Holder.Host], seconds));
            AssertMoves(0, stall: grace);
        }
        Faults.PowerOff(Holder.Host, 100);
        await PassAsync(grace + 10);
        AssertMoves(1, stall: grace + 1.3);
    }

    [Fact]
    public async Task A_standby_whose_link_falters_does_not_begin_the_grace_period_again()
    {
        await StartAsync(2, grace: 35);
        Faults.PowerOff(Holder.Host, 200);

        for (var round = 0; round < 7; round++)
        {
            Faults.Isolate([Standby.Host], 1);
            await PassAsync(6);
        }

        Assert.True(Standby.Has);
    }

    [Fact]
    public async Task The_grace_period_is_not_for_a_holder_that_says_it_is_unfit()
    {
        await StartAsync(2, grace: 35);
        await PassAsync(10);
        Holder.Fitness = Fitness.Unfit;
        await UntilAsync(() => Standby.Has, seconds: 1);
    }

    [Fact]
    public async Task A_fault_that_all_nodes_notice_one_after_the_other_moves_no_address_of_a_Service()
    {
        await StartAsync(3, pool: 1);
        foreach (var host in _all.Concat(Enumerable.Reverse(_all)))
        {
            host.Fitness = host.Fitness == Fitness.Fit ? Fitness.Unfit : Fitness.Fit;
            await PassAsync(2);
        }
        AssertMoves(0, stall: 0.2);

        Holder.Fitness = Fitness.Unfit;
        await UntilAsync(() => Standby.Has, seconds: 6);
    }

    [Fact]
    public async Task It_follows_the_balancer_that_leads_to_an_API_server()
    {
        await StartAsync(2);
        Holder.Fitness = Fitness.Unfit;
        await UntilAsync(() => Standby.Has && !Holder.Has, seconds: 1);
        // One that leads nowhere is still better than none.
        Standby.Fitness = Fitness.Unfit;
        await PassAsync(20);
        Assert.Equal([Standby.Host], _segment.Owners);
        Faults.PowerOff(Standby.Host, 100);
        await UntilAsync(() => Holder.Has, Promised);
    }

    [Fact]
    public async Task One_that_is_told_to_end_keeps_it_until_the_next_has_it()
    {
        await StartAsync(3);
        await Holder.Stop.CancelAsync();
        await UntilAsync(() => !Holder.Has, seconds: 0.5);
        Assert.True(Standby.Has);
        await UntilAsync(() => Holder.Run.IsCompleted, seconds: 0.2);
    }

    [Fact]
    public async Task A_host_that_is_alone_has_it_for_itself_after_it_has_removed_what_was_left()
    {
        _segment = new([World.AddHost("only")], World.AddHost("client")) { HasRouter = false };
        Faults.PowerOff(Client.Host, 10);
        _segment.Kernels[0].Keep(Segment.Vip, TimeSpan.FromDays(1));
        _all.Add(new(_segment, World.Hosts[0]));
        Assert.False(Holder.Has);

        await UntilAsync(() => Holder.Has, 4);
        Assert.Equal(0, Holder.Kernel.Sent.Loud);
        Assert.False(await World.RunUntilAsync(() => !Holder.Has, 20));
        Assert.True(_segment.IsReachable);
    }

    /// <summary>On a control plane, kube-proxy also hears the answers to the load balancer's questions.</summary>
    [Fact]
    public async Task A_host_that_is_not_needed_sends_no_pings_and_so_loses_none()
    {
        await StartAsync(8);
        await PassAsync(5);

        foreach (var host in _all)
            _segment.Send(_segment[Client.Host], host.Kernel, new NeighbourReply(Sender: 99, Address: Client.Host.Address));
        await PassAsync(0.5);

        Assert.DoesNotContain(_all, host => host.Elector.Reports()[0].LosesPings);
    }

    [Fact]
    public async Task A_routed_claim_without_the_holders_cookie_has_no_effect()
    {
        await StartAsync(2);
        var best = new Standing(Reach.Full, true, Fitness.Fit);
        var forged = new Heartbeat(99, Client.Host.Address, [new(Segment.Vip.Address, best, new(99, 1000, 0, best, true))]);

        _segment.Send(_segment[Client.Host], Holder.Kernel, forged with { ReceiversCookie = 1 });
        Assert.False(await World.RunUntilAsync(() => !Holder.Has, 2));
        _segment.Send(_segment[Client.Host], Holder.Kernel, forged);
        await UntilAsync(() => !Holder.Has, 1);
    }

    [Fact]
    public async Task A_sick_holder_that_nobody_can_replace_reports_it()
    {
        await StartAsync(2, pool: 1);
        Assert.True(Holder.Elector.Reports()[0].IsReachable);
        (Standby.Fitness, Holder.Kernel.LosesLargePackets) = (Fitness.None, true);
        await PassAsync(10);
        Assert.Equal([new("10.0.1.0", IsHeld: true, IsReachable: false) { LosesPings = true }], Holder.Elector.Reports());
    }

    private async Task StartAsync(int count, int pool = 0, string lacks = "nothing", bool isLegacy = false, double grace = 0.7)
    {
        List<Host> hosts = [.. Enumerable.Range(0, count).Select(i => World.AddHost($"host-{i}"))];
        _segment = new(hosts, World.AddHost("client")) { HasRouter = lacks != "router", GracePeriod = TimeSpan.FromSeconds(grace) };
        _segment.Drop(Enum.TryParse<PacketKinds>(lacks, ignoreCase: true, out var dropped) ? dropped : PacketKinds.None);
        _all.Add(new(_segment, hosts[0], pool, isLegacy));
        await PassAsync(12);
        _all.AddRange(hosts.Skip(1).Select(host => new Contender(_segment, host, pool, isLegacy)));
        await PassAsync(10);
        Assert.Equal([Holder.Host], _segment.Owners);
        Client.StartCounting();
    }

    private async Task RestartAsync(int index, int pool, double downtime = 2, bool isLegacy = false)
    {
        await _all[index].Stop.CancelAsync();
        await PassAsync(downtime);
        _all[index] = new(_segment, _all[index].Host, pool, isLegacy);
    }

    /// <summary>From the other candidates. The client reaches both sides.</summary>
    private void Partition(List<Contender> side, double seconds)
    {
        List<Host> others = [.. _all.Except(side).Select(other => other.Host)];
        Faults.Cut(others, side.ConvertAll(one => one.Host), seconds);
        Faults.Cut(side.ConvertAll(one => one.Host), others, seconds);
    }

    private Task OutlastAsync(Action inject)
    {
        inject();
        return PassAsync(Math.Max(0, Faults.End - World.Now) + World.Between(6, 7));
    }

    private void AssertMoves(int moves, double stall)
    {
        Assert.True(
            Client.Moves == moves && Client.Resets <= moves && Client.LongestStall <= stall && _segment.Problem is null,
            $"{Client.Moves} moves, {Client.Resets} resets, a stall of {Client.LongestStall:0.0} s. {_segment.Problem}\n{string.Join('\n', World.Trace.Last)}"
        );
        Client.StartCounting();
    }
}
