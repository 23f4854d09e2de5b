using System.Net;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.LoadBalancers;

public sealed class UnknownNeighbourTests
{
    private const string Vip = "fd00::50";
    private const string DeadHolder = "02:00:00:00:00:01";
    private const string Standby = "02:00:00:00:00:02";

    /// <summary>Such is a host whose other traffic is all IPv4.</summary>
    [Fact]
    public async Task A_host_that_knows_no_IPv6_neighbour_still_announces_its_takeover()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "This needs root.");
        using var host = new NetworkNamespace("standby");
        using var client = new NetworkNamespace("client");
        foreach (var side in new[] { host, client })
            side.Set("0", "ipv6/conf/default/accept_dad");
        await client.IpAsync(
            $"link add name eth0 up type veth peer name eth0 address {Standby} netns {host.Path}",
            "address add fd00::200/64 dev eth0"
        );
        await host.IpAsync("link set eth0 up");
        await Eventually.TrueAsync(
            async () => (await host.RunAsync("ip", "address")).Contains("fe80::", StringComparison.Ordinal),
            "a link-local address"
        );
        await client.IpAsync($"neighbour add {Vip} lladdr {DeadHolder} dev eth0 nud stale");

        using var stop = new CancellationTokenSource();
        var elector = new AddressElector(TimeProvider.System, NullLogger.Instance) { Enter = host.Tools.Enter };
        var election = elector.RunAsync(new(IPAddress.Parse(Vip), 64, "eth0"), new(() => Fitness.Fit), stop.Token);
        try
        {
            await Eventually.TrueAsync(
                async () => (await client.RunAsync("ip", "neighbour", "show", "to", Vip)).Contains(Standby, StringComparison.Ordinal),
                "the client is told",
                TimeSpan.FromSeconds(10)
            );
        }
        finally
        {
            await stop.CancelAsync();
            await election;
        }
    }
}
