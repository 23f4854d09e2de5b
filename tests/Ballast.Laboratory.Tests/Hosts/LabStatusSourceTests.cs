using Ballast.Admin.Status;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Hosts;

namespace Ballast.Laboratory.Tests.Hosts;

public sealed class LabStatusSourceTests
{
    [Theory]
    [InlineData("stopped", "its host is stopped")]
    [InlineData("running", null)]
    public void The_member_on_a_stopped_host_is_known_to_be_lost(string state, string? why) =>
        Assert.Equal(why, LabStatusSource.WhyEtcdIsUnavailable(new("control-plane-1", "control-plane", "", "", state, "")));

    [Fact]
    public void A_node_that_is_gone_is_missed()
    {
        HostStatus[] hosts =
        [
            new("control-plane-1", "control-plane", "", "", "running", "Ready"),
            new("worker-1", "worker", "", "", "running", ""),
            new("load-balancer", "load-balancer", "", "", "running", ""),
        ];
        Assert.Equal(["node worker-1 is not registered"], LabStatusSource.NodeProblemsOf(hosts));
    }

    [Fact]
    public void An_interrupted_up_is_not_taken_for_lost_data()
    {
        using var folder = new TemporaryFolder();
        var directory = new ClusterDirectory(folder.Path, "one");
        directory.Save(ClusterSpec.Create(new ClusterOptions { Name = "one" }, 20));
        Assert.Equal($"ballast up{directory.Flags}", LabStatusSource.WithoutConfiguration(directory).Command);
        directory.MarkFormed();
        Assert.Equal("etcd may have lost its data", LabStatusSource.WithoutConfiguration(directory).Summary);
    }
}
