namespace Ballast.Proxy.Tests.LoadBalancers;

/// <summary>The election on real kernels, judged by a client's session. Its output is the table of decision 54.</summary>
[Trait("Category", "Long")]
public sealed class SickHostTests(ITestOutputHelper output)
{
    private const int Watched = 20;

    private static readonly Fault[] Faults =
    [
        new("a standby is deaf", "oifname standby drop"),
        new("the link to a standby is cut", "iifname holder oifname standby drop; iifname standby oifname holder drop"),
        new("a standby's cable is out for 2 s", "iifname standby drop; oifname standby drop", Seconds: 2),
        new("a standby's cable is out for 8 s", "iifname standby drop; oifname standby drop", Seconds: 8),
        new("only the router reaches a standby", "iifname standby oifname != router drop; oifname standby iifname != router drop"),
        new("ARP is limited", LimitArp),
        new("the holder gets a second interface", "accept", Command: "link add name second link eth0 up type macvlan"),
        new("the holder loses its default route", "accept", Moves: 1, Command: "route delete DEFAULT"),
        new("the holder loses large packets", "oifname holder meta length > 1200 drop", Moves: 1),
        new("the holder is deaf", "oifname holder drop", Moves: 1),
        new("the holder is dead", "iifname holder drop; oifname holder drop", Moves: 1),
        new("the holder is dead, and ARP is limited", $"iifname holder drop; oifname holder drop; {LimitArp}", Moves: 1),
    ];

    /// <summary>A broadcast passes the hook once for each port that it leaves by.</summary>
    private static string LimitArp =>
        string.Join(
            "; ",
            from source in Ports
            from target in Ports
            select $"iifname {source} oifname {target} ether type arp limit rate over 15/second drop"
        );

    private static string[] Ports => ["holder", "third", "standby", "router"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_sick_holder_costs_a_session_and_only_one(bool isIPv6) =>
        Assert.Equal(
            Faults.Select(fault => new Outcome(fault.Name, fault.Moves, true, 1)),
            await PlayAllAsync(isIPv6, usesKeepalived: false)
        );

    /// <summary>Shows that the faults bite.</summary>
    [Fact]
    public async Task Keepalived_loses_its_client_to_a_deaf_standby()
    {
        Assert.SkipUnless(File.Exists("/usr/sbin/keepalived"), "This needs keepalived.");
        Assert.NotEqual(0, (await PlayAllAsync(isIPv6: false, usesKeepalived: true))[0].Broken);
    }

    private Task<Outcome[]> PlayAllAsync(bool isIPv6, bool usesKeepalived)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "This needs root.");
        return Task.WhenAll(Faults.Select(PlayAsync));

        async Task<Outcome> PlayAsync(Fault fault)
        {
            await using var hosts = new SwitchedHosts(isIPv6, usesKeepalived);
            await hosts.StartAsync();
            await hosts.SetFaultAsync(fault.Rules);
            if (fault.Command is { } command)
                await hosts.FirstHolder.IpAsync(command.Replace("DEFAULT", isIPv6 ? "::/0" : "0.0.0.0/0", StringComparison.Ordinal));
            var watching = hosts.WatchAsync(Watched);
            await (fault.Seconds is { } seconds ? Task.Delay(TimeSpan.FromSeconds(seconds)) : watching);
            await hosts.SetFaultAsync("accept");
            var (during, after) = (await watching, await hosts.WatchAsync(4));
            output.WriteLine($"{fault.Name}: {during.Answers} answers in {Watched} s, {during.Broken + after.Broken} sessions broken");
            return new(fault.Name, during.Broken + after.Broken, during.EndsWell && after.EndsWell, await hosts.HoldersAsync());
        }
    }

    private sealed record Fault(string Name, string Rules, int? Seconds = null, int Moves = 0, string? Command = null);

    private sealed record Outcome(string Fault, int Broken, bool IsServed, int Holders);
}
