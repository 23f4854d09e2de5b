using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using k8s.Models;
using Prometheus;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>
/// Runs pods with whatever speaks CRI v1 on a Unix socket. What runs is the runtime's: a kubelet that starts finds it there, and one that
/// stops leaves it alone. This class makes the calls; <see cref="CriMonitor"/> notices what changes without one.
/// </summary>
internal sealed class CriRuntime : IRuntime
{
    private readonly CriConnection _connection;
    private readonly CriSettings _settings;
    private readonly CriSandboxes _describeSandbox;
    private readonly CriContainers _describeContainer;
    private readonly CriCache _cache;
    private readonly CriRelister _relister;
    private readonly CriHealth _health;
    private readonly CriMonitor _monitor;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <param name="prepare">What has to be done as soon as the runtime answers, and again after it was down.</param>
    public CriRuntime(
        CriConnection connection,
        CriSettings settings,
        Func<CancellationToken, Task> prepare,
        TimeProvider time,
        ILogger<CriRuntime> logger
    )
    {
        _connection = connection;
        _settings = settings;
        _time = time;
        _logger = logger;
        _describeSandbox = new CriSandboxes(settings);
        _describeContainer = new CriContainers(settings);
        Images = new CriImageService(connection, settings.Pull);
        _cache = new(connection, settings);
        _relister = new(connection, _cache, uid => PodChanged?.Invoke(uid));
        _health = new(() => ErrorChanged?.Invoke(), time, logger);
        _monitor = new(connection, settings, _cache, _relister, _health, prepare, time, logger);
    }

    public string Name => _monitor.Name;

    public string Version => _monitor.Version;

    public IImageService? Images { get; }

    public IStreamingRuntime Streams => new CriStreams(_connection);

    public IRuntimeStats Stats => new CriStats(_connection, _settings.Cgroups);

    public IImageMounts? ImageMounts => Name == "containerd" ? new Containerd.ContainerdImageMounts(new(_connection)) : null;

    public RuntimeFeatures? Features => _monitor.Features;

    public bool IgnoresSELinux => _monitor.IgnoresSELinux;

    public PodCgroups Cgroups => _settings.Cgroups;

    public string? Error => _health.Error;

    /// <inheritdoc cref="CriHealth.NetworkError"/>
    public string? NetworkError => _health.NetworkError;

    public PodDns Dns => _settings.Dns;

    public event Action? ErrorChanged;

    public event Action<string>? PodChanged;

    public Task ReadyAsync(CancellationToken cancel) => _relister.Listed.WaitAsync(cancel);

    public async Task<bool> UsePodCidrAsync(string range, int? statedMtu, CancellationToken cancel)
    {
        var mtu = (statedMtu ?? NodeMtu.Detect(System.Net.IPAddress.Parse(_settings.NodeIP)), IsStated: statedMtu is not null);
        var request = new Wire.UpdateRuntimeConfigRequest { RuntimeConfig = new() { NetworkConfig = new() { PodCidr = range } } };
        await _connection.Runtime.UpdateRuntimeConfigAsync(request, cancellationToken: cancel).Answer(cancel);
        await Containerd.DefaultNetwork.UpdateAsync(_connection, range.Split(','), mtu, cancel);
        _monitor.RelistSoon();
        return true;
    }

    public IRuntimePod Open(PodEnvironment environment, IProbeRunner prober, Action changed) =>
        new CriPod(this, environment, prober, changed);

    public async Task<PodSandbox> RunPodSandboxAsync(PodSandboxConfig config, CancellationToken cancel)
    {
        await ReadyAsync(cancel); // Until then, its cgroup driver is not known.
        // The name of a sandbox is taken until it is removed, so the next one has the next number.
        var earlier = FindPodSandbox(config.Uid);
        var attempt = earlier is null ? 0 : earlier.Config.Attempt + 1;
        foreach (
            var unused in _cache.Sandboxes.Where(s => s.Config.Uid == config.Uid && s.Id != earlier?.Id && !_cache.InSandbox(s.Id).Any())
        )
            await RemovePodSandboxAsync(unused.Id, cancel);
        _settings.Cgroups.Limit(config.Pod!, PodResources.Cgroup(config.Pod!));
        Directory.CreateDirectory(config.LogDirectory);
        using var start = LetStartFinish(cancel);
        using var timer = CriMetrics.SandboxStarts.WithLabels(config.RuntimeHandler).NewTimer();
        var answer = await _connection
            .Runtime.RunPodSandboxAsync(
                new() { Config = _describeSandbox.Describe(config.Pod!, attempt, config.Users), RuntimeHandler = config.RuntimeHandler },
                cancellationToken: start.Token
            )
            .Answer(start.Token);
        return await _cache.ReadSandboxAsync(answer.PodSandboxId, start.Token)
            ?? throw new RuntimeException($"sandbox {answer.PodSandboxId} was removed as soon as it ran");
    }

    /// <inheritdoc cref="TrialSandbox.RunAsync"/>
    public Task TrySandboxAsync(CancellationToken cancel) => new TrialSandbox(this, _connection, _settings, _logger).RunAsync(cancel);

    public async Task StopPodSandboxAsync(string sandboxId, CancellationToken cancel)
    {
        await CniResults.StopSandboxAsync(_settings.CniResults, sandboxId, () => ExitingShim.StopAsync(StopAsync, _time, cancel), _logger);
        await _cache.ReadSandboxAsync(sandboxId, cancel);
        foreach (var container in _cache.InSandbox(sandboxId))
            await _cache.ReadContainerAsync(container.Id, sandboxId, cancel);

        Task StopAsync() =>
            IgnoreGoneAsync(
                _connection.Runtime.StopPodSandboxAsync(new() { PodSandboxId = sandboxId }, cancellationToken: cancel).Answer(cancel)
            );
    }

    public async Task RemovePodSandboxAsync(string sandboxId, CancellationToken cancel)
    {
        // It must be stopped before removal.
        await StopPodSandboxAsync(sandboxId, cancel);
        await IgnoreGoneAsync(
            _connection.Runtime.RemovePodSandboxAsync(new() { PodSandboxId = sandboxId }, cancellationToken: cancel).Answer(cancel)
        );
        foreach (var container in _cache.InSandbox(sandboxId))
            _cache.RemoveContainer(container.Id);
        if (_cache.RemoveSandbox(sandboxId) is { } sandbox && FindPodSandbox(sandbox.Config.Uid) is null)
            ForgetPod(sandbox.Config.Uid, sandbox.Config.LogDirectory);
    }

    public async Task<string> CreateContainerAsync(string sandboxId, ContainerConfig config, CancellationToken cancel)
    {
        if (config.Source!.Edits.CdiDevices.Count > 0)
            await CdiSupport.DemandAsync(_connection, Name, Version, cancel);
        // One that the runtime has lost track of may still run.
        foreach (var lost in _cache.InSandbox(sandboxId).Where(c => c.Config.Name == config.Name && c.Reason == Container.StatusUnknown))
            await StopContainerAsync(lost.Id, TimeSpan.Zero, cancel);
        var attempt = _cache.FindSandbox(sandboxId)?.Config.Attempt ?? 0;
        Directory.CreateDirectory(Path.Combine(_cache.LogDirectoryOf(sandboxId), config.Name));
        var request = new Wire.CreateContainerRequest
        {
            PodSandboxId = sandboxId,
            Config = _describeContainer.Describe(config),
            SandboxConfig = _describeSandbox.Describe(config.Source.Pod, attempt, config.Source.Users),
        };
        var answer = await _connection.Runtime.CreateContainerAsync(request, cancellationToken: cancel).Answer(cancel);
        await _cache.ReadContainerAsync(answer.ContainerId, sandboxId, cancel);
        return answer.ContainerId;
    }

    public async Task StartContainerAsync(string containerId, CancellationToken cancel)
    {
        using var start = LetStartFinish(cancel);
        try
        {
            await _connection
                .Runtime.StartContainerAsync(new() { ContainerId = containerId }, cancellationToken: start.Token)
                .Answer(start.Token);
        }
        finally
        {
            await _cache.ReadContainerAsync(containerId, start.Token);
        }
        if (_cache.FindContainer(containerId) is { } started && _cache.FindSandbox(started.SandboxId) is { } sandbox)
            _settings.LogLinks?.Add(sandbox.Config, started, _cache.LogOf(started).Path);
    }

    public async Task StopContainerAsync(string containerId, TimeSpan grace, CancellationToken cancel)
    {
        var request = new Wire.StopContainerRequest { ContainerId = containerId, Timeout = (long)Math.Ceiling(grace.TotalSeconds) };
        await IgnoreGoneAsync(_connection.Runtime.StopContainerAsync(request, cancellationToken: cancel).Answer(cancel));
        await _cache.ReadContainerAsync(containerId, cancel);
    }

    public Task ResizeAsync(V1Pod pod, IReadOnlyList<(string Id, V1Container Spec)> containers, CancellationToken cancel) =>
        new CriResizer(_connection, _describeContainer, _settings.Cgroups).ResizeAsync(pod, containers, cancel);

    /// <summary>Moves a running container to these CPUs, and leaves its other resources alone.</summary>
    public async Task PinAsync(string containerId, string cpus, CancellationToken cancel)
    {
        var request = new Wire.UpdateContainerResourcesRequest
        {
            ContainerId = containerId,
            Linux = new() { CpusetCpus = cpus },
        };
        await IgnoreGoneAsync(_connection.Runtime.UpdateContainerResourcesAsync(request, cancellationToken: cancel).Answer(cancel));
    }

    public void ForgetPod(string podUid, string logDirectory)
    {
        _settings.LogLinks?.Remove(logDirectory);
        if (Directory.Exists(logDirectory))
            Directory.Delete(logDirectory, recursive: true);
        _settings.Cgroups.Remove(podUid);
    }

    public async Task RemoveContainerAsync(string containerId, CancellationToken cancel)
    {
        await IgnoreGoneAsync(
            _connection.Runtime.RemoveContainerAsync(new() { ContainerId = containerId }, cancellationToken: cancel).Answer(cancel)
        );
        if (_cache.RemoveContainer(containerId) is not { } container)
            return;
        _settings.LogLinks?.Remove(_cache.LogOf(container).Path);
        _cache.LogOf(container).Delete();
    }

    public IReadOnlyList<PodSandbox> ListPodSandboxes() => [.. _cache.Sandboxes];

    public PodSandbox? FindPodSandbox(string podUid) => _cache.Sandboxes.Where(s => s.Config.Uid == podUid).MaxBy(s => s.Config.Attempt);

    public IReadOnlyList<Container> ListContainers(string podUid) => [.. _cache.Containers.Where(c => c.PodUid == podUid)];

    public string? StatusErrorOf(string podUid) => _relister.StatusErrorOf(podUid);

    public async Task<ExecResult> ExecAsync(string containerId, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancel)
    {
        var request = new Wire.ExecSyncRequest { ContainerId = containerId, Timeout = (long)Math.Ceiling(timeout.TotalSeconds) };
        request.Cmd.AddRange(command);
        try
        {
            var answer = await _connection.Runtime.ExecSyncAsync(request, cancellationToken: cancel).Answer(cancel);
            var error = answer.Stderr.ToStringUtf8();
            return new ExecResult(answer.ExitCode, answer.Stdout.ToStringUtf8() + error, error);
        }
        catch (RuntimeException e) when (e.IsTimeout)
        {
            throw RuntimeException.CommandTimeout(command, timeout);
        }
    }

    public Task WriteLogAsync(string containerId, LogOptions options, Stream output, CancellationToken cancel)
    {
        if (_cache.FindContainer(containerId) is not { } container)
            throw new RuntimeException($"container {containerId} has no log");
        return _cache
            .LogOf(container)
            .WriteAsync(
                options,
                () => _cache.FindContainer(containerId) is null or { State: ContainerState.Exited },
                output,
                _time,
                cancel
            );
    }

    /// <summary>Stops relisting. Containers keep running.</summary>
    public async ValueTask DisposeAsync()
    {
        await _monitor.DisposeAsync();
        _connection.Dispose();
    }

    private static async Task IgnoreGoneAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            // Already in the desired state.
        }
    }

    /// <summary>If a start is cancelled, containerd forgets the shim that it has started, or leaves a <c>runc init</c> waiting.</summary>
    private LateCancellation LetStartFinish(CancellationToken cancel) => new(TimeSpan.FromSeconds(30), _time, cancel);
}
