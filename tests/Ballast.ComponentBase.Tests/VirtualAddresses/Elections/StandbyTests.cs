using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using static Ballast.ComponentBase.Tests.VirtualAddresses.Elections.ScriptedLink;

namespace Ballast.ComponentBase.Tests.VirtualAddresses.Elections;

public sealed class StandbyTests : IDisposable
{
    private readonly ScriptedLink _link = new();

    public void Dispose() => _link.Dispose();

    [Fact]
    public void Hosts_rank_by_service_then_by_network_and_then_by_preference()
    {
        Standing[] rising =
        [
            Best with
            {
                Fitness = Fitness.Unfit,
            },
            new(Reach.Link, ReachesRouter: false, Fitness.Backup),
            Best with
            {
                Reach = Reach.Link,
            },
            Best with
            {
                ReachesRouter = false,
            },
            Best with
            {
                Fitness = Fitness.Backup,
            },
            Best,
        ];

        Assert.All(rising.Zip(rising.Skip(1)), pair => Assert.InRange(pair.First.Rank, 1, pair.Second.Rank - 1));
        Assert.All([Best with { Reach = Reach.None }, Best with { Fitness = Fitness.None }], none =>
            Assert.Equal((0, false), (none.Rank, none.IsFit))
        );
    }

    [Theory]
    [InlineData(1, 1, 700)]
    [InlineData(0, 0, 1000)]
    [InlineData(2, 1, 3000)]
    public void The_more_peers_it_misses_the_longer_it_waits(int standbys, int left, int silence)
    {
        Packet[] others = [.. Enumerable.Range(2, standbys).Select(host => Peer(host))];
        _link.Run(5000, [Holder(1, term: 7), .. others]);

        Assert.InRange(_link.Take(others[..left]), silence, silence + 200);
        Assert.Equal(8u, _link.Said.Claim?.Term);
    }

    [Fact]
    public void It_waits_longer_for_a_holder_that_it_hears_only_through_a_relay()
    {
        _link.Run(2000, Holder(1));
        _link.Run(2000, Holder(1) with { ReceiversCookie = _link.Sent[^1].Cookie });

        Assert.Null(_link.Said.Claim);
        Assert.InRange(_link.Take(), 3000, 3300);
    }

    [Theory]
    [InlineData(true, 1000)]
    [InlineData(false, 11_000)]
    public void A_peer_that_has_left_is_not_waited_for(bool saysFarewell, int ago)
    {
        _link.Run(5000, Holder(1), Peer(2), Peer(9));
        _link.Run(100, Peer(9) with { IsFarewell = saysFarewell });
        _link.Run(ago, Holder(1), Peer(2));

        Assert.InRange(_link.Take(Peer(2)), 700, 900);
    }

    [Fact]
    public void A_host_that_does_not_serve_takes_nothing_and_reports_the_vacancy()
    {
        _link.Fitness = Fitness.None;
        _link.Run(5000, Holder(1));
        Assert.False(_link.Election.Elections[0].Report.IsVacant);

        _link.Run(10_000);

        Assert.True(_link.Election.Elections[0].Report.IsVacant);
        Assert.DoesNotContain(_link.Sent, heartbeat => heartbeat.States[0].Claim?.Holder == Own);
    }

    [Fact]
    public void It_passes_on_the_latest_claim_for_as_long_as_it_hears_it()
    {
        _link.Fitness = Fitness.None;

        _link.Run(2000, Holder(2, term: 2), Holder(1));
        Assert.Equal(2, _link.Said.Claim?.Holder);
        _link.Run(200, Peer(2), Holder(1));
        Assert.Equal(1, _link.Said.Claim?.Holder);
        _link.Run(1000, Peer(2));
        Assert.Null(_link.Said.Claim);
    }

    [Fact]
    public void Where_the_holder_falls_silent_as_its_own_pings_fail_it_takes_nothing_on_their_old_proof()
    {
        _link.Run(5000, Holder(1), Peer(2));
        _link.DropsPings = true;

        _link.Take(Peer(2));

        Assert.Equal(Reach.Link, _link.Said.Standing.Reach);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_host_that_nobody_answers_has_only_the_endpoint_and_only_if_it_knows_nobody(bool hasRouter, bool isOfService, bool has)
    {
        using var link = new ScriptedLink(areOfServices: isOfService) { IsAnswered = false, Router = hasRouter ? AddressOf(99) : null };

        link.Run(2500);
        Assert.False(link.HasVip);
        link.Run(5000);
        Assert.Equal((has, 0), (link.HasVip, link.Announcements.Count));
        link.Run(100, Holder(1));
        Assert.False(link.HasVip);
    }

    [Fact]
    public void A_client_that_asks_for_the_address_becomes_its_witness()
    {
        using var link = new ScriptedLink(areOfServices: true) { Router = null };
        link.Run(4200);

        link.Run(100, new NeighbourRequest(Vip, AddressOf(50)));

        Assert.InRange(link.Take(), 3000, 3700);
    }
}
