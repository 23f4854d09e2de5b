using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using static Ballast.ComponentBase.Tests.VirtualAddresses.Elections.ScriptedLink;

namespace Ballast.ComponentBase.Tests.VirtualAddresses.Elections;

public sealed class TenureTests : IDisposable
{
    private readonly ScriptedLink _link = new();

    public TenureTests()
    {
        _link.Take(Peer(1));
        _link.Run(10_000, Peer(1));
    }

    public void Dispose() => _link.Dispose();

    [Theory]
    [InlineData(Own - 1, 1, Fitness.Fit, true)]
    [InlineData(Own + 1, 1, Fitness.Fit, false)]
    [InlineData(Own - 1, 2, Fitness.Fit, false)]
    [InlineData(Own + 1, 2, Fitness.Backup, true)]
    public void It_gives_way_to_a_later_holder_unless_that_is_worse(int rival, uint term, Fitness fitness, bool keeps)
    {
        _link.Run(100, Holder(rival, term, Best with { Fitness = fitness }));

        Assert.Equal((keeps, !keeps), (_link.HasVip, _link.HasResetConnections));
    }

    [Theory]
    [InlineData(Own - 1, true, 0, true)]
    [InlineData(Own + 1, true, 0, false)]
    [InlineData(Own + 1, false, 0, true)]
    [InlineData(Own - 1, true, 1000, false)]
    public void Against_a_holder_without_heartbeats_the_rule_of_that_release_holds(int rival, bool isFit, int hangs, bool keeps)
    {
        var announcement = new Announcement(Vip, rival, isFit, IsQuiet: false);

        _link.Run(100, announcement);
        Assert.True(_link.HasVip);
        _link.Hang(hangs);
        _link.Run(100, announcement);

        Assert.Equal(keeps, _link.HasVip);
    }

    [Fact]
    public void The_announcements_of_a_peer_are_not_taken_for_those_of_an_old_release()
    {
        _link.Run(100, Peer(9));
        _link.Run(400, new Announcement(Vip, 9, IsFit: true, IsQuiet: true));

        Assert.True(_link.HasVip);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_doubts_that_it_has_the_clients_after_a_hang_or_a_rivals_announcement(bool hangs)
    {
        Assert.True(_link.Said.Claim?.IsUncontested);

        _link.Hang(hangs ? 1000 : 0);
        _link.Run(100, hangs ? Peer(1) : new Announcement(Vip, 1, IsFit: true, IsQuiet: false));
        _link.Run(200, Peer(1));

        Assert.False(_link.Said.Claim?.IsUncontested);
    }

    [Fact]
    public void It_says_that_it_has_yielded_until_the_winner_has_likely_heard_it()
    {
        _link.Run(100, Holder(9, term: 2));
        _link.Run(500, Peer(1));
        Assert.True(_link.Said.HasYielded);

        _link.Run(1000, Holder(9, term: 2));

        Assert.False(_link.Said.HasYielded);
    }

    [Fact]
    public void Each_claim_is_newer_than_the_last() =>
        Assert.Equal((ushort?)(_link.Sent[^2].States[0].Claim?.Sequence + 1), _link.Said.Claim?.Sequence);

    [Fact]
    public void Told_to_end_it_waits_a_second_for_a_successor_and_says_farewell()
    {
        _link.Stop();

        _link.Run(900, Peer(1));
        Assert.True(_link.HasVip);
        _link.Run(200, Peer(1));

        Assert.Equal((false, true), (_link.HasVip, _link.Sent[^1].IsFarewell));
        Assert.Empty(_link.Election.Elections);
    }
}
