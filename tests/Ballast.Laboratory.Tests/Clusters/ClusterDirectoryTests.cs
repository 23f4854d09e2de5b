using System.Diagnostics;
using System.Net.Sockets;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.Waiting;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Tests.Clusters;

public sealed class ClusterDirectoryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_saved_cluster_is_found_as_it_was()
    {
        var directory = new ClusterDirectory(_folder.Path, "one");
        var spec = ClusterSpec.Create(new ClusterOptions { Name = "one" }, 20);
        directory.Save(spec);
        var found = new ClusterDirectory(_folder.Path, "one").Load();
        Assert.Equal(spec.Hosts, found.Hosts);
        Assert.Equal(spec with { Hosts = found.Hosts }, found);
    }

    [Fact]
    public void A_cluster_that_is_not_there_is_named_with_those_that_are()
    {
        new ClusterDirectory(_folder.Path, "one").Save(ClusterSpec.Create(new ClusterOptions { Name = "one" }, 20));
        var error = Assert.Throws<ClusterException>(() => new ClusterDirectory(_folder.Path, "two").Load());
        Assert.Contains("there is no cluster \"two\"", error.Message, StringComparison.Ordinal);
        Assert.Contains("one", error.Hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commands_go_past_a_frozen_control_plane_whose_port_is_still_open()
    {
        var directory = new ClusterDirectory(_folder.Path, "one");
        var spec = ClusterSpec.Create(new ClusterOptions { Name = "one" }, 7); // No cluster gets this range.
        var (first, second) = (spec.ControlPlaneHosts.First(), spec.ControlPlaneHosts.ElementAt(1));
        using TcpListener one = new(first.IPAddress, HostBalancer.Port),
            two = new(second.IPAddress, HostBalancer.Port);
        one.Start();
        two.Start();
        var balancer = File.CreateSymbolicLink(Path.Combine(_folder.Path, HostBalancer.Component), "/bin/sh").FullName;
        using var frozen = Process.Start(
            new ProcessStartInfo(balancer, ["-c", "kill -STOP $$"])
            {
                Environment = { [HostProcesses.Marker] = directory.Paths(first).Root },
            }
        )!;
        try
        {
            var wanted = directory.Paths(second).Kubeconfig("super-admin.conf");
            var poll = new Poll(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(30), TimeProvider.System);
            Assert.True(await poll.UntilAsync(() => directory.OperatorKubeconfig(spec) == wanted, TestContext.Current.CancellationToken));
        }
        finally
        {
            frozen.Kill();
        }
    }

    [Fact]
    public void A_damaged_file_is_named()
    {
        var directory = new ClusterDirectory(_folder.Path, "one");
        directory.Save(ClusterSpec.Create(new ClusterOptions { Name = "one" }, 20));
        File.WriteAllText(Path.Combine(directory.Path, "cluster.json"), "{\"name\":");
        Assert.Contains("cluster.json is damaged", Assert.Throws<ClusterException>(directory.Load).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void One_command_at_a_time()
    {
        var directory = new ClusterDirectory(_folder.Path, "one");
        using (directory.Lock())
            Assert.Contains(
                "another ballast command",
                Assert.Throws<ClusterException>(() => directory.Lock()).Message,
                StringComparison.Ordinal
            );
        directory.Lock().Dispose();
    }

    [Fact]
    public void Clusters_that_start_at_the_same_moment_get_different_subnets()
    {
        var claims = new SubnetClaims(Path.Combine(_folder.Path, "claims"));
        var clusters = Enumerable.Range(0, 100).Select(i => Directory.CreateDirectory(Path.Combine(_folder.Path, $"{i}")).FullName);
        Assert.Distinct(clusters.AsParallel().WithDegreeOfParallelism(8).Select(claims.Claim).ToList());
    }

    [Fact]
    public void Two_clusters_get_two_subnets_and_a_claim_dies_with_its_folder()
    {
        var claims = new SubnetClaims(Path.Combine(_folder.Path, "claims"));
        var (one, two) = (
            Directory.CreateDirectory(Path.Combine(_folder.Path, "one")).FullName,
            Directory.CreateDirectory(Path.Combine(_folder.Path, "two")).FullName
        );
        var first = claims.Claim(one);
        var second = claims.Claim(two);
        Assert.NotEqual(first, second);
        Assert.Throws<ClusterException>(() => claims.Renew(first, two));
        claims.Release(one);
        claims.Renew(first, two);
    }
}
