using Ballast.Admin.Hosts;
using Ballast.Admin.Upgrades;

namespace Ballast.Admin.Tests.Upgrades;

public sealed class OwnStaticPodsTests
{
    [Theory]
    [InlineData("v0.1.0", true, true)]
    [InlineData("v0.1.0", false, false)]
    [InlineData("v0.3.0-g1a2b3c4d", true, false)]
    public void Those_that_ran_as_processes_are_named(string version, bool hasOne, bool warns)
    {
        using var folder = new TemporaryFolder();
        var paths = new HostPaths(folder.Path);
        Directory.CreateDirectory(paths.Manifests);
        File.WriteAllText(
            paths.Manifest("load-balancer"),
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: load-balancer}
            spec:
              containers:
              - {name: load-balancer, image: "ballast/load-balancer:{{version}}", command: [load-balancer]}
            """
        );
        File.WriteAllText(paths.Manifest("etcd"), "");
        File.WriteAllText(paths.Manifest(hasOne ? "agent" : ".agent"), "");

        Assert.Equal(warns ? "agent.yaml" : null, OwnStaticPods.Warning("worker-1", paths)?.Split(": ")[^1]);
    }
}
