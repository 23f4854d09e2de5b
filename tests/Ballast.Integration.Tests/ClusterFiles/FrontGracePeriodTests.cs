using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.ClusterFiles;

public sealed class FrontGracePeriodTests
{
    [Fact]
    public async Task The_load_balancers_in_front_of_a_running_cluster_follow_the_file()
    {
        await using var cluster = await TestCluster.UpAsync("--network", "namespaces", "--control-planes", "1", "--workers", "0");
        var file = Path.Combine(cluster.DataDirectory, "cluster.yaml");

        foreach (var (period, hasFlag) in new[] { ("3s", true), ("null", true), ("700ms", false) })
        {
            await File.WriteAllTextAsync(file, $"virtualAddressGracePeriod: {period}", TestContext.Current.CancellationToken);
            await cluster.UpAgainAsync("-f", file);

            await TestCluster.EventuallyAsync(
                () => Task.FromResult(HaveFlag().SequenceEqual([hasFlag, hasFlag])),
                TimeSpan.FromSeconds(10),
                period
            );
        }

        IEnumerable<bool> HaveFlag() =>
            from host in Directory.GetDirectories(cluster.HostsFolder)
            from process in new HostProcesses(new(host)).List()
            where process.Component == HostBalancer.VirtualAddressHolder
            select process.Command().Contains("--vip-grace-period=3s");
    }
}
