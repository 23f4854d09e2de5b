using Ballast.ComponentBase;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class MachineTests
{
    [Fact]
    public void A_node_of_137_says_whether_it_runs_in_a_user_namespace()
    {
        // The kernel gives the first user namespace a fixed number.
        var isInOwn = new FileInfo("/proc/self/ns/user").LinkTarget is not (null or "user:[4026531837]");

        Assert.Null(Machine.Info("", KubernetesVersion.Find(36)!).RunningInUserNamespace);
        Assert.Equal(isInOwn, Machine.Info("", KubernetesVersion.Find(37)!).RunningInUserNamespace);
    }
}
