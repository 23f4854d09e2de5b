using Ballast.Client.Events;
using Ballast.Kubelet.Allocations;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>A pod of real containers: it gets images, volumes, the API's objects, and all that its spec says of isolation.</summary>
internal sealed class CriPod : IRuntimePod
{
    private readonly CriRuntime _runtime;
    private readonly PodEnvironment _environment;
    private readonly PodVolumes _volumes;
    private readonly ImagePuller _images;
    private readonly FirstStartGate? _gate;

    // As of the first check: one that could not be finished gives the pod a start time too.
    private bool? _startedBefore;

    public CriPod(CriRuntime runtime, PodEnvironment environment, IProbeRunner prober, Action changed)
    {
        var logger = environment.Logs.CreateLogger<PodWorker>();
        _runtime = runtime;
        _environment = environment with { Objects = new LastKnownObjects(environment.Objects, environment.Time, logger) };
        _volumes = new(environment, runtime);
        _images = new(_environment, runtime.Images!);
        _gate = environment.Api is { } api ? new(api.Resources<V1Pod>(), runtime, environment.Time, logger) : null;
        Probes = new PodProbes(prober, runtime, environment, changed);
        Hooks = new(prober, environment);
    }

    public IPodProbes Probes { get; }

    public LifecycleHooks Hooks { get; }

    public IReadOnlyDictionary<string, MountedVolume> Volumes => _volumes.Mounted;

    public TimeSpan PullTime => _images.PullTime;

    public bool RunsContainers => true;

    private ResourceManagers Resources => _environment.Resources!;

    public bool IsLost(V1Pod pod) =>
        pod is { Spec.RestartPolicy: RestartPolicy.Never, Status.Phase: PodPhase.Running } && _runtime.ListContainers(pod.Uid()).Count == 0;

    public WaitingReason? Reserve(V1Pod pod) => Resources.Cpus?.RefuseResize(pod) ?? _environment.Admission?.Resize(pod);

    public Task<PodFailure?> RefusalAsync(V1Pod pod, CancellationToken cancel) =>
        PodSupport.RefusalAsync(pod, _runtime, _environment.Node, _startedBefore ??= pod.Status?.StartTime is not null, cancel);

    public Task<PodFailure?> PrepareAsync(V1Pod pod, CancellationToken cancel) => _volumes.PrepareAsync(pod, cancel);

    public async Task<PodFailure?> AllocateAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            return await Resources.AllocateAsync(pod, cancel);
        }
        catch (RuntimeException e)
        {
            throw e.AsPodsOwn(); // Its claims or their drivers are not ready.
        }
    }

    public async Task<PodSandboxConfig> ConfigureAsync(V1Pod pod, PodSandboxConfig sandbox, CancellationToken cancel)
    {
        if (_environment.Network is { } network)
            await network.PassAsync(pod, _environment.Events, cancel);
        await WaitForNetworkAsync(pod, cancel);
        _runtime.Dns.For(pod, (reason, message) => _environment.Events.Record(pod, null, EventType.Warning, reason, message));
        _gate?.AskAhead(pod, cancel);
        var handler = pod.Spec.RuntimeClassName is { Length: > 0 } name ? await _environment.Objects.RuntimeHandlerAsync(name, cancel) : "";
        // A handler that has none would run the pod as the machine's users.
        if (pod.Spec.HostUsers == false && _runtime.Features?.HasUserNamespaces(handler) != true)
            throw new RuntimeException(
                $"can't set `spec.hostUsers: false`, runtime handler \"{handler}\" does not support user namespaces"
            );
        return sandbox with { Pod = pod, RuntimeHandler = handler, Users = _environment.Users!.For(pod) };
    }

    public Task<(Image? Image, WaitingReason? Missing)> GetImageAsync(V1Pod pod, V1Container spec, CancellationToken cancel) =>
        _images.GetAsync(pod, spec, cancel);

    public async Task<ContainerConfig> ConfigureAsync(NewContainer container, CancellationToken cancel)
    {
        var (pod, spec, config, state, image) = container;
        // The logs outlive containers that somebody has removed from the runtime, and must not be written twice.
        if (state.Latest(spec.Name) is null)
            config = config with { Attempt = CriLogFile.NextAttempt(Path.Combine(state.Sandbox!.Config.LogDirectory, spec.Name)) };
        var addresses = _environment.AddressesOf(state.Sandbox!);
        var inputs = await ContainerInputs.ReadAsync(_environment.Objects, pod, spec, _environment.Admission?.Allocatable, cancel);
        inputs.FromFile = _volumes.ReadVariable;
        var edits = await Resources.EditsAsync(pod, spec, cancel);
        inputs.AddDefaults(edits.Environment);
        config = ContainerConfigs.Resolve(config, pod, spec, addresses, inputs);
        var mounts = _volumes.MountsOf(pod, spec, config.Environment);
        ContainerUsers.Verify(pod, spec, image!);
        var files = new ContainerFiles(_environment.Folders.Of(pod.Uid()), _environment.ClusterDomain);
        return config with
        {
            Mounts = [.. edits.Mounts, .. mounts, .. files.Write(pod, spec, config.Attempt, addresses.PodIPs)],
            Source = new(pod, spec, image!, TargetOf(spec, state))
            {
                Edits = edits,
                Groups = [.. Volumes.Values.Select(volume => volume.Group).OfType<long>().Order()],
                Users = _environment.Users!.For(pod),
            },
        };
    }

    public Task WaitToStartAsync(V1Pod pod, CancellationToken cancel) => _gate?.PassAsync(pod, cancel) ?? Task.CompletedTask;

    public void Complete(V1Pod pod, V1PodStatus status)
    {
        // Once the pod has ended, its status keeps what its devices were like then.
        foreach (var container in status.ContainerStatuses ?? [])
            container.AllocatedResourcesStatus = Resources.Devices.HealthOf(pod, container.Name)
                ?? pod.ReportedStatus(container.Name)?.AllocatedResourcesStatus;
    }

    public Task<TimeSpan?> RefreshAsync(V1Pod pod, CancellationToken cancel) => _volumes.RefreshAsync(pod, cancel);

    private async Task WaitForNetworkAsync(V1Pod pod, CancellationToken cancel)
    {
        if (pod.Spec.HostNetwork == true || _runtime.NetworkError is not { } error)
            return;
        _environment.Events.Record(pod, null, EventType.Warning, "NetworkNotReady", $"network is not ready: {error}");
        while (_runtime.NetworkError is not null)
            await Task.Delay(RelistTimer.AfterEnd, _environment.Time, cancel);
    }

    private static string? TargetOf(V1Container spec, PodState state) =>
        spec is EphemeralContainer { Target: { Length: > 0 } target }
            ? state.Current(target)?.Id ?? throw new RuntimeException($"unable to find target container {target}")
            : null;
}
