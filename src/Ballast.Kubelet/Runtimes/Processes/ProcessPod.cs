using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes.Processes;

/// <summary>A pod whose containers are processes: they see the machine's own files and network, and read nothing from the API.</summary>
internal sealed class ProcessPod(ProcessRuntime runtime, PodEnvironment environment, IProbeRunner prober, Action changed) : IRuntimePod
{
    private readonly PodVolumes _volumes = new(environment with { HostPaths = HostPaths.OfMachine }, runtime);

    public IPodProbes Probes { get; } = new PodProbes(prober, runtime, environment, changed);

    public LifecycleHooks Hooks { get; } = new(prober, environment);

    public IReadOnlyDictionary<string, MountedVolume> Volumes => _volumes.Mounted;

    /// <summary>The runtime refuses pods of the API: nothing is made on the machine for them.</summary>
    public async Task<PodFailure?> PrepareAsync(V1Pod pod, CancellationToken cancel) =>
        pod.IsStatic ? await _volumes.PrepareAsync(pod, cancel) : null;

    public Task<PodSandboxConfig> ConfigureAsync(V1Pod pod, PodSandboxConfig sandbox, CancellationToken cancel) => Task.FromResult(sandbox);

    public Task<ContainerConfig> ConfigureAsync(NewContainer container, CancellationToken cancel)
    {
        var (pod, spec, config, state, _) = container;
        config = ContainerConfigs.Resolve(config, pod, spec, environment.AddressesOf(state.Sandbox!));
        var limits = PodResources.Cgroup(spec.Resources) with
        {
            MemoryRequest = PodResources.Request(spec.Resources, PodResources.Memory) ?? 0,
        };
        return Task.FromResult(config with { Limits = limits, Mounts = _volumes.MountsOf(pod, spec, config.Environment) });
    }

    public Task<TimeSpan?> RefreshAsync(V1Pod pod, CancellationToken cancel) => _volumes.RefreshAsync(pod, cancel);
}
