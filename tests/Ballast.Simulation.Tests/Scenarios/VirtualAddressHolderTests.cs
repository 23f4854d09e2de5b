using Ballast.Simulation.Tests.Models;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

public sealed class VirtualAddressHolderTests : Scenario
{
    /// <summary>What the neighbours may wait at most.</summary>
    private const double Promised = 2;

    private readonly Host[] _hosts;
    private readonly VirtualAddressLink _link;

    public VirtualAddressHolderTests()
    {
        _hosts = [World.AddHost("one"), World.AddHost("two")];
        _link = new(_hosts, World.AddHost("neighbour"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Whoever_has_it_keeps_it_until_it_hangs_and_does_not_take_it_back(int first)
    {
        var (holder, standby) = await StartBothAsync(first);
        await PassAsync(20);
        Assert.Equal([holder.Host], _link.Owners);

        var announced = holder.Interface.Announcements;
        holder.Process.FrozenUntil = World.Now + 5;
        await UntilAsync(() => _link.Target == standby.Host, Promised);
        // Nobody is left to take it away there: the kernel does.
        await UntilAsync(() => !holder.Has, Promised);

        // It does not lead the neighbours back for a moment either.
        await PassAsync(10);
        Assert.Equal(announced, holder.Interface.Announcements);
        Assert.Equal([standby.Host], _link.Owners);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 7)]
    public async Task A_lucky_check_takes_it_only_from_a_holder_that_hangs_or_stays_unfit(bool hangs, int seconds)
    {
        var (holder, standby) = await StartBothAsync();

        (standby.IsPrompt, holder.IsFit) = (false, false);
        await PassAsync(5);
        Assert.Equal([holder.Host], _link.Owners);

        holder.Process.FrozenUntil = hangs ? World.Now + 60 : 0;
        await UntilAsync(() => standby.Has, seconds);
    }

    [Fact]
    public async Task It_follows_the_balancer_that_leads_to_an_API_server()
    {
        var (holder, standby) = await StartBothAsync();

        holder.IsFit = false;
        await UntilAsync(() => standby.Has && !holder.Has, seconds: 1);
        // One that leads nowhere is still better than none.
        standby.IsFit = false;
        await PassAsync(20);
        Assert.Single(_link.Owners);
        holder.IsFit = true;
        await UntilAsync(() => holder.Has && !standby.Has, seconds: 1);
    }

    [Fact]
    public async Task Where_no_balancer_leads_anywhere_one_has_it_all_the_same()
    {
        (Start(0).IsFit, Start(1).IsFit) = (false, false);
        await UntilAsync(_link.Owners.Any, seconds: 4);
        await PassAsync(2);
        Assert.Single(_link.Owners);
    }

    [Fact]
    public async Task Two_that_did_not_hear_each_other_agree_when_they_do()
    {
        await StartBothAsync();
        new Faults(World).Isolate([_hosts[1]], seconds: 5);
        await PassAsync(5);
        Assert.Equal(_hosts, _link.Owners);
        await UntilAsync(() => _link.Problem is null, seconds: 1);
        Assert.False(await World.RunUntilAsync(() => _link.Owners.Count() != 1, seconds: 3));
    }

    [Fact]
    public async Task One_that_does_not_serve_draws_the_neighbours_only_at_first_and_keeps_the_address_all_the_same()
    {
        var one = Start(0);
        one.Serves = false;
        await UntilAsync(() => one.Has, Promised);
        var two = Start(1);
        await PassAsync(5);
        Assert.Equal((true, 3, 0), (one.Has, one.Interface.LoudAnnouncements, two.Interface.Announcements));

        one.Serves = true;
        await UntilAsync(() => one.Interface.LoudAnnouncements > 3, Promised);
    }

    [Fact]
    public async Task One_that_is_told_to_end_keeps_it_until_the_next_has_it()
    {
        var (holder, standby) = await StartBothAsync();
        // The other host reads the last regular announcement and the resignation in one go.
        holder.Interface.Announce(isFit: true);
        await PassAsync(0.002);
        await holder.Stop.CancelAsync();
        await UntilAsync(() => !holder.Has, seconds: 0.5);
        Assert.True(standby.Has);
    }

    [Fact]
    public async Task What_a_predecessor_left_is_taken_away_first()
    {
        _link.Of(_hosts[0]).HasUntil = double.MaxValue;
        var one = Start(0);
        await UntilAsync(() => !one.Has);
    }

    private Candidate Start(int index) => new(_link, new(_hosts[index], "vip"));

    private async Task<(Candidate Holder, Candidate Standby)> StartBothAsync(int first = 0)
    {
        var holder = Start(first);
        await UntilAsync(() => holder.Has, Promised);
        var standby = Start(1 - first);
        await PassAsync(2);
        return (holder, standby);
    }

    private sealed class Candidate
    {
        private readonly VirtualAddressLink _link;

        public Candidate(VirtualAddressLink link, Process process)
        {
            (_link, Process) = (link, process);
            _ = process.ObserveAsync(link.HolderIn(process, () => IsFit, () => Serves, () => IsPrompt).RunAsync(Stop.Token));
        }

        public Process Process { get; }

        public CancellationTokenSource Stop { get; } = new();

        public bool IsFit { get; set; } = true;

        public bool IsPrompt { get; set; } = true;

        public bool Serves { get; set; } = true;

        public Host Host => Process.Host;

        public bool Has => _link.Has(Host);

        public VirtualAddressLink.Interface Interface => _link.Of(Host);
    }
}
