using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>The cgroups of a node's pods: each is below <c>kubepods</c>, with those of the same QoS class.</summary>
/// <param name="root"><c>--cgroup-root</c>.</param>
internal sealed class PodCgroups(Cgroup root)
{
    private static readonly string[] Classes = ["Guaranteed", "Burstable", "BestEffort"];

    public Cgroup Of(V1Pod pod) => OfClass(pod.Status?.QosClass ?? QualityOfService.ClassOf(pod)).Child("pod" + pod.Metadata.Uid);

    /// <summary>Removes what is left of a pod's once its containers are gone.</summary>
    public void Remove(string podUid)
    {
        foreach (var quality in Classes)
            OfClass(quality).Child("pod" + podUid).Remove();
    }

    private Cgroup OfClass(string quality) => root.Child("kubepods").Child(quality == "Guaranteed" ? "" : quality.ToLowerInvariant());
}
