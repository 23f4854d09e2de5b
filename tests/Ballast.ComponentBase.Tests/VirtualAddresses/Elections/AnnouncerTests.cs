using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using static Ballast.ComponentBase.Tests.VirtualAddresses.Elections.ScriptedLink;

namespace Ballast.ComponentBase.Tests.VirtualAddresses.Elections;

public sealed class AnnouncerTests : IDisposable
{
    private readonly ScriptedLink _link = new();

    public void Dispose() => _link.Dispose();

    [Fact]
    public void A_takeover_is_announced_at_once_and_three_more_times()
    {
        var taken = _link.Take(Peer(1));

        _link.Run(20_000, Peer(1));

        Assert.Equal([0, 1, 2, 6], _link.Announcements.Select(sent => (sent.At - taken) / 1000));
        Assert.Equal(taken, _link.Announcements[0].At);
    }

    [Fact]
    public void A_later_candidate_first_lets_the_claims_meet()
    {
        var taken = _link.Take(Peer(9));

        _link.Run(1000, Peer(9));

        Assert.Equal(taken + 600, _link.Announcements[0].At);
    }

    [Fact]
    public void Many_takeovers_are_spread_over_a_second()
    {
        using var link = new ScriptedLink(addresses: 50);

        link.Take(Peer(1));
        link.Run(900, Peer(1));

        Assert.Equal(50, link.Announcements.DistinctBy(sent => sent.Address).Count());
        Assert.All(link.Announcements.CountBy(sent => sent.At), tick => Assert.Equal(5, tick.Value));
    }

    [Fact]
    public void Each_address_is_repeated_every_half_minute()
    {
        using var link = new ScriptedLink(addresses: 5);
        Settle(link, Peer(1));

        link.Run(60_000, Peer(1));

        Assert.Equal([2, 2, 2, 2, 2], link.Announcements.CountBy(sent => sent.Address).Select(address => address.Value));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_calls_back_the_clients_that_a_rival_may_have_drawn(bool hasYielded)
    {
        Settle(_link, Peer(1));
        var yielded = Peer(1) with { States = [new(Vip, Best, null, HasYielded: true)] };

        _link.Run(100, hasYielded ? yielded : new Announcement(Vip, 1, IsFit: true, IsQuiet: false));
        _link.Run(400, Peer(1));
        Assert.Empty(_link.Announcements);
        _link.Run(600, Peer(1));
        Assert.Single(_link.Announcements);
    }

    [Fact]
    public void It_reminds_the_clients_once_after_a_peer_is_lost()
    {
        Settle(_link, Peer(1), Peer(2));
        var lost = _link.Now;

        _link.Run(12_000, Peer(1));

        Assert.InRange(Assert.Single(_link.Announcements).At - lost, 8000, 8400);
    }

    [Theory]
    [InlineData(2, Fitness.Fit)]
    [InlineData(0, Fitness.Unfit)]
    public void A_holder_in_a_minority_or_one_that_is_unfit_reminds_nobody(int lost, Fitness fitness)
    {
        Packet[] peers = [Peer(1), Peer(2)];
        Settle(_link, peers);
        _link.Fitness = fitness;

        _link.Run(100_000, peers[lost..]);

        Assert.Equal((true, 0), (_link.HasVip, _link.Announcements.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_Services_address_is_announced_quietly_only_to_a_host_that_sends_no_heartbeats(bool probes)
    {
        using var link = new ScriptedLink(areOfServices: true);
        Settle(link, Peer(1), new AddressProbe(Vip, Sender: 1));
        Assert.Equal(0, link.QuietAnnouncements);

        link.Run(1000, Peer(1), probes ? new AddressProbe(Vip, Sender: 2) : new Announcement(Vip, 2, IsFit: true, IsQuiet: true));

        Assert.InRange(link.QuietAnnouncements, 4, 5);
    }

    [Fact]
    public void A_rival_of_which_only_announcements_arrive_gets_those_as_heartbeats_until_it_is_heard()
    {
        Settle(_link, Peer(1));
        _link.Run(400, Peer(1), new Announcement(Vip, 2, IsFit: true, IsQuiet: false));
        _link.Run(10_000, Peer(1));
        Assert.InRange(_link.Announcements.Count, 50, 60);

        _link.Announcements.Clear();
        _link.Run(10_000, Peer(1), Peer(2));
        Assert.InRange(_link.Announcements.Count, 0, 2);
    }

    private static void Settle(ScriptedLink link, params Packet[] heard)
    {
        link.Take(heard);
        link.Run(10_000, heard);
        link.Announcements.Clear();
    }
}
