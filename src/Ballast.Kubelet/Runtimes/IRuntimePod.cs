using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes;

/// <summary>
/// The steps of a pod's sync that differ between runtimes, in the order in which they come. Each pod's worker has one of these. The
/// defaults are those of a runtime that needs nothing.
/// </summary>
internal interface IRuntimePod
{
    IPodProbes Probes { get; }

    /// <summary>Null if hooks are taken as passed.</summary>
    LifecycleHooks? Hooks { get; }

    /// <inheritdoc cref="PodVolumes.Mounted"/>
    IReadOnlyDictionary<string, MountedVolume> Volumes { get; }

    /// <summary>They are real ones, with mounts and a history. Network policies need their address before they start.</summary>
    bool RunsContainers => false;

    /// <summary>How long the images of its containers have been pulled so far.</summary>
    TimeSpan PullTime => TimeSpan.Zero;

    /// <summary>Whether a pod that must not run twice has run, and its containers are gone without a trace.</summary>
    bool IsLost(V1Pod pod) => false;

    /// <summary>Reserves the CPU and memory that the spec asks for now, or returns why the node cannot.</summary>
    WaitingReason? Reserve(V1Pod pod) => null;

    /// <summary>Asked before every sandbox: the runtime may have been replaced since the last. Null if the pod can run.</summary>
    Task<PodFailure?> RefusalAsync(V1Pod pod, CancellationToken cancel) => Task.FromResult<PodFailure?>(null);

    /// <summary>Makes what the pod needs of the node and does not have yet, such as volumes.</summary>
    /// <returns>Why the node gives the pod up; otherwise null.</returns>
    /// <exception cref="RuntimeException">It cannot yet; an event has said why.</exception>
    Task<PodFailure?> PrepareAsync(V1Pod pod, CancellationToken cancel) => Task.FromResult<PodFailure?>(null);

    /// <summary>Before every sandbox: gives the pod what it gets for itself, such as devices.</summary>
    /// <inheritdoc cref="Allocations.IResourceManager.AllocateAsync"/>
    Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel) => Task.FromResult<PodFailure?>(null);

    /// <summary>Waits until the pod may have a sandbox, and completes its configuration.</summary>
    Task<PodSandboxConfig> ConfigureAsync(V1Pod pod, PodSandboxConfig sandbox, CancellationToken cancel);

    /// <summary>Both are null if the runtime has no images.</summary>
    Task<(Image? Image, WaitingReason? Missing)> GetImageAsync(V1Pod pod, V1Container spec, CancellationToken cancel) =>
        Task.FromResult<(Image?, WaitingReason?)>(default);

    /// <summary>Completes the configuration of a container: its environment, mounts and so on.</summary>
    /// <exception cref="RuntimeException">The spec asks for what it cannot have; the message names it.</exception>
    Task<ContainerConfig> ConfigureAsync(NewContainer container, CancellationToken cancel) => Task.FromResult(container.Config);

    /// <summary>Completes when a container that was created may start.</summary>
    Task WaitToStartAsync(V1Pod pod, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Adds to a new status what only this runtime has.</summary>
    void Complete(V1Pod pod, V1PodStatus status) { }

    /// <inheritdoc cref="PodVolumes.RefreshAsync"/>
    Task<TimeSpan?> RefreshAsync(V1Pod pod, CancellationToken cancel) => Task.FromResult<TimeSpan?>(null);
}

/// <summary>A container that is about to be created.</summary>
/// <param name="Config">What every runtime gets.</param>
internal sealed record NewContainer(V1Pod Pod, V1Container Spec, ContainerConfig Config, PodState State, Image? Image);
