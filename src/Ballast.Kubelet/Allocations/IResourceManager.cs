using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Allocations;

/// <summary>
/// Hands out something of the node that pods get for themselves, such as devices. What it has handed out is on disk before anybody uses it.
/// Every call can be repeated, and costs nothing for a pod that asks for none. Safe for concurrent use.
/// </summary>
internal interface IResourceManager
{
    /// <summary>The uids of the pods that hold something.</summary>
    IReadOnlyCollection<string> Pods { get; }

    /// <summary>Called before each sandbox.</summary>
    /// <returns>Why the node rejects the pod; null if it has all that it asks for.</returns>
    /// <exception cref="RuntimeException">It cannot have it yet.</exception>
    Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel);

    /// <summary>Called before each container is created.</summary>
    /// <exception cref="RuntimeException">It cannot have what it asks for.</exception>
    Task<ContainerEdits> EditAsync(V1Pod pod, V1Container container, ContainerEdits edits, CancellationToken cancel);

    /// <summary>Nothing of the pod runs any more.</summary>
    Task ReleaseAsync(string podUid, CancellationToken cancel);
}
