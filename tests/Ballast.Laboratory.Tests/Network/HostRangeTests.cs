using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Tests.Network;

/// <summary>Hosts get addresses that nothing else on the machine uses.</summary>
public sealed class HostRangeTests
{
    private const string Machine = """
        default via 192.0.2.1 dev eth0
        192.0.2.0/24 dev eth0 proto kernel scope link src 192.0.2.2
        local 192.0.2.2 dev eth0 table local proto kernel scope host src 192.0.2.2
        broadcast 192.0.2.255 dev eth0 table local proto kernel scope link src 192.0.2.2
        """;

    [Theory]
    [InlineData("", "10.214")]
    [InlineData("10.8.0.0/24 dev tun0", "10.214")]
    [InlineData("10.0.0.0/8 via 192.0.2.7 dev eth0", "172.29")]
    [InlineData("10.214.7.9 dev tun0", "172.29")]
    [InlineData("local 10.214.7.9 dev eth1 table local", "172.29")]
    [InlineData("throw 10.214.0.0/15 table 7", "172.29")]
    [InlineData("10.0.0.0/8 dev tun0\n172.16.0.0/12 dev tun0", "198.18")]
    [InlineData("10.0.0.0/8 dev tun0\n172.16.0.0/12 dev tun0\n198.18.0.0/15 dev tun0", null)]
    public void A_range_is_taken_that_no_route_leads_to(string further, string? range) =>
        Assert.Equal(range, HostRange.Free($"{Machine}\n{further}\n"));

    [Fact]
    public void Other_clusters_and_what_is_left_of_them_are_no_hindrance() =>
        Assert.Equal(
            "10.214",
            HostRange.Free("unreachable 10.214.0.0/16\n10.214.10.0/24 dev ballast-10 proto kernel scope link src 10.214.10.254\n")
        );
}
