using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>A node comes back without the runtime's records of a pod that the API still shows as running.</summary>
public sealed class LostContainerTests : KubeletOnFakeCri
{
    [Theory]
    [InlineData("Never", "Failed", 0)]
    [InlineData("OnFailure", "Running", 1)]
    public async Task The_pod_runs_again_only_if_its_restart_policy_allows_it(string policy, string phase, int containers)
    {
        await CreateAsync(p => p.Spec.RestartPolicy = policy);
        await Pods.MergePatchAsync("default", "pod", new { status = new { phase = "Running" } }, Cancel, "status");

        Run(Runtime);

        var pod = await Until("default", "pod", p => IsReady(p) || p!.Status.Phase == "Failed", "the kubelet's report");
        Assert.Equal((phase, containers), (pod!.Status.Phase, Fake.Containers.Count));
    }
}
