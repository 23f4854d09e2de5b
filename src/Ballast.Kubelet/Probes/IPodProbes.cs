using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Probes;

/// <summary>The probes of one pod, as its worker sees them.</summary>
internal interface IPodProbes : IProbeResults
{
    /// <summary>Starts probing running containers and stops probing the others.</summary>
    void Follow(V1Pod pod, PodState state);

    /// <summary>Stops all probes of a terminating pod, since nothing may be restarted.</summary>
    void Stop();
}
