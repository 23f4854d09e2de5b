using Ballast.Admin.Hosts;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Tests.Network;

public sealed class ServiceAccessTests
{
    [Theory]
    [InlineData("default via 192.0.2.1 dev eth0\n10.96.0.0/16 via 10.214.10.253 dev ballast-10", "nameserver 192.0.2.53", false)]
    [InlineData("10.97.0.0/16 via 10.214.11.253 dev ballast-11", "", false)]
    [InlineData("10.97.0.0/16 via 10.214.27.253 dev ballast-27", "", true)]
    [InlineData("10.0.0.0/8 dev vpn", "", true)]
    [InlineData("", "search example.test\nnameserver 10.97.0.10\n", true)]
    public void The_second_clusters_range_is_routed_unless_the_machine_uses_it(string routes, string resolvers, bool inUse)
    {
        var range = new ServiceAccess(ClusterSpec.Create(new(), 11, "10.214").Running(PodRuntime.Containerd)).Range;
        Assert.Equal(inUse, HostRange.IsInUse(range, "ballast-11", routes, resolvers));
    }
}
