using System.Net;
using Ballast.Admin;
using Ballast.Laboratory.ClusterFiles;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Tests.Network;

public sealed class RoutedZonesTests
{
    [Theory]
    [InlineData(1, 17)]
    [InlineData(3, 51)]
    [InlineData(6, 100)]
    public void Each_zone_is_one_subnet_with_room_for_the_largest_cluster(int zones, int workers)
    {
        var spec = Routed(zones).Scaled(9, workers);

        var subnets = spec.Hosts.Select(host => (host.Zone, Subnet: new IPNetwork(host.IPAddress, 27))).Distinct().ToList();
        Assert.Equal(zones + 1, subnets.Count);
        Assert.Distinct(subnets.Select(zone => zone.Subnet));
        var routers = Enumerable.Range(0, zones + 1).Select(block => RoutedZones.RouterIn(spec, block));
        Assert.Distinct(spec.Hosts.Concat(routers).Select(host => host.Address).Append(spec.MachineAddress));
        Assert.DoesNotContain(spec.Hosts, host => host.Number % 32 is 0 or 31);
    }

    [Fact]
    public void The_addresses_are_those_of_the_manual()
    {
        var spec = Routed(zones: 2) with { DualStack = true };

        Assert.Equal("2 3 42 74 43 33 65 34 45 77", string.Join(' ', spec.Hosts.Select(host => host.Number)));
        Assert.Equal(("10.214.42.1/27", "fd62:6c73:42:2::77"), (spec.VirtualAddress, spec.IPv6AddressOf(spec.Hosts[^1])));
    }

    [Fact]
    public void What_does_not_fit_is_refused()
    {
        Assert.Equal(
            "--workers 35 is too many for --routed-zones with --zones 2: choose up to 34",
            Assert.Throws<ClusterException>(() => Routed(zones: 2).Scaled(3, 35)).Message
        );
        Assert.Throws<ClusterException>(() => RoutedZones.RequireRoom(zones: 7, workers: 0));
        Assert.Throws<ClusterException>(new ClusterOptions { RoutedZones = true, Network = HostNetworkKind.Loopback }.Check);
    }

    [Fact]
    public void The_file_of_a_cluster_can_ask_for_it()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "routedZones: true\n");
        var read = UpFile.Read(file);
        File.Delete(file);

        Assert.True(read.Options.RoutedZones);
        Assert.Equal(["--routed-zones"], read.Given);
    }

    private static ClusterSpec Routed(int zones) =>
        ClusterSpec.Create(
            new ClusterOptions
            {
                RoutedZones = true,
                Zones = zones,
                Topology = Topology.External,
            },
            42,
            "10.214"
        );
}
