namespace Ballast.Proxy.Tests.LoadBalancers;

/// <summary>The election on real kernels, behind a switch that passes only IP and plain ARP, and a router that relays nothing.</summary>
[Trait("Category", "Long")]
public sealed class PortSecurityTests
{
    private const string PortSecurity =
        "ether type != { ip, ip6, arp } drop; arp htype != 1 drop; iifname != router arp saddr ip 0.0.0.0 drop; "
        + "iifname router ip saddr != 192.168.0.1 drop; iifname router icmpv6 type echo-request drop";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_sick_or_dead_holder_costs_a_session(bool isIPv6)
    {
        await using var hosts = await StartAsync(isIPv6, PortSecurity);
        Assert.Equal(0, (await hosts.WatchAsync(10)).Broken);

        // Only a standby that reads the holder's heartbeats learns of this.
        await hosts.SetFaultAsync($"{PortSecurity}; oifname holder meta length > 1200 drop");
        Assert.True(await hosts.WatchAsync(8) is (_, Broken: 1, EndsWell: true));

        await hosts.SetFaultAsync($"{PortSecurity}; iifname standby drop; oifname standby drop");
        Assert.True(await hosts.WatchAsync(10) is (_, Broken: 1, EndsWell: true));
    }

    [Fact]
    public async Task Rivals_that_hear_only_announcements_come_to_one_holder()
    {
        await using var hosts = await StartAsync(isIPv6: false, $"{PortSecurity}; ip protocol icmp drop");
        await hosts.WatchAsync(15);

        Assert.Equal(0, (await hosts.WatchAsync(15)).Broken);
        Assert.Equal(1, await hosts.HoldersAsync());
    }

    private static async Task<SwitchedHosts> StartAsync(bool isIPv6, string rules)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "This needs root.");
        var hosts = new SwitchedHosts(isIPv6, usesKeepalived: false);
        await hosts.SetFaultAsync(rules);
        await hosts.StartAsync();
        return hosts;
    }
}
