using Ballast.ComponentBase;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class MachineTests
{
    [Fact]
    public void It_has_the_CPUs_that_are_online()
    {
        using var folder = new TempFolder();
        File.WriteAllText(folder["online"], "0-59,62-65\n");

        Assert.Equal(64, Machine.Cpus(folder["online"]));
        Assert.Equal(Environment.ProcessorCount, Machine.Cpus(folder["absent"]));
    }

    [Fact]
    public void A_node_of_137_says_whether_it_runs_in_a_user_namespace()
    {
        // The kernel gives the first user namespace a fixed number.
        var isInOwn = new FileInfo("/proc/self/ns/user").LinkTarget is not (null or "user:[4026531837]");

        Assert.Null(Machine.Info("", KubernetesVersion.Find(36)!).RunningInUserNamespace);
        Assert.Equal(isInOwn, Machine.Info("", KubernetesVersion.Find(37)!).RunningInUserNamespace);
    }
}
