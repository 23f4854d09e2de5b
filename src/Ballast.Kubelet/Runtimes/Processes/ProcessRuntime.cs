using System.Collections.Concurrent;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Runtimes.Logs;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes.Processes;

/// <summary>
/// Runs containers as processes of this machine, for the control plane's static pods. A process outlives the kubelet that
/// started it and is adopted by the next one; there is never a second copy, because a container is on record before its
/// process starts and the process carries the container's id in its environment.
/// </summary>
/// <remarks>Nothing isolates these processes: they use the node's network, files and user.</remarks>
internal sealed class ProcessRuntime : IRuntime
{
    private const string ContainerIdVariable = "BALLAST_CONTAINER_ID";
    private const string LeaderIdentityVariable = "LEADER_ELECTION_IDENTITY";

    private readonly ConcurrentDictionary<string, PodSandbox> _sandboxes = new();
    private readonly ConcurrentDictionary<string, Entry> _containers = new();
    private readonly ExitWatcher _exits = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Records _records;
    private readonly ListenSockets _sockets;
    private readonly string _nodeName;
    private readonly string _nodeIP;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogRotation _rotation;
    private readonly Task _rotating;
    private readonly ProcessScopes? _scopes;
    private readonly Task _protecting;

    /// <param name="folder">Where the runtime keeps its records; one runtime per folder.</param>
    /// <param name="scopes">Null where the kubelet is no unit of systemd.</param>
    public ProcessRuntime(
        string folder,
        string nodeName,
        string nodeIP,
        TimeProvider time,
        ILogger<ProcessRuntime> logger,
        ProcessScopes? scopes = null
    )
    {
        _nodeName = nodeName;
        _nodeIP = nodeIP;
        _time = time;
        _logger = logger;
        _records = new Records(folder, logger);
        _sockets = new ListenSockets(time, logger);
        Adopt();
        _rotation = new LogRotation(time, logger);
        _rotating = _rotation.RunAsync(RunningLogs, _stopping.Token);
        _scopes = scopes;
        _protecting = scopes?.RunAsync(RunningProcesses, time, _stopping.Token) ?? Task.CompletedTask;
    }

    /// <inheritdoc cref="OomKiller.Kills"/>
    internal Func<long> OomKills { get; set; } = OomKiller.Kills;

    /// <summary>A container as it is now, and what to wait for to see it ended.</summary>
    private sealed class Entry(ContainerRecord record)
    {
        public volatile ContainerRecord Record = record;

        /// <summary>Ends after the process has, or when this runtime stops watching.</summary>
        public volatile Task Watching = Task.CompletedTask;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>False only where the kubelet has no other runtime: every static pod then runs its command, whatever its image.</summary>
    public bool OwnComponentsOnly { get; init; }

    /// <summary>The <c>oom_score_adj</c> of its processes: upstream's for critical pods.</summary>
    public int OomScore { get; init; } = -997;

    public ComponentKeeper? Keeper { get; init; }

    public string Name => "process";

    public IRuntimeStats Stats => new ProcessStats(_containers.Select(c => c.Value.Record), _time);

    public event Action<string>? PodChanged;

    /// <summary>
    /// Raised after a container was seen to end: every process that could act for it is gone. Not raised for a container
    /// that ended while no kubelet watched.
    /// </summary>
    public event Action<Container>? Reaped;

    /// <summary>The holder identity that a container's leader election uses; no other process ever has it.</summary>
    public string LeaderIdentity(Container container) => LeaderIdentity(container.Id);

    private string LeaderIdentity(string containerId) => $"{_nodeName}_{containerId}";

    /// <summary>Whether a static pod runs here, and not in containers.</summary>
    public bool Takes(V1Pod pod) => !OwnComponentsOnly || OwnComponents.AreIn(pod) || FindPodSandbox(pod.Metadata.Uid) is not null;

    /// <summary>Earlier builds ran every static pod here. Ends those that are containers now.</summary>
    public async Task RemoveForeignPodsAsync(CancellationToken cancel)
    {
        if (!OwnComponentsOnly)
            return;
        foreach (var sandbox in _sandboxes.Values)
        {
            var containers = InSandbox(sandbox.Id).Select(entry => entry.Record.Container).ToList();
            if (containers.Any(container => OwnComponents.IsOne(container.Config.Image)))
                continue;
            _logger.LogInformation("Ending the processes of a static pod that is not one of Ballast's {Pod}", sandbox.Config.Name);
            await Task.WhenAll(containers.Select(c => StopContainerAsync(c.Id, sandbox.Config.TerminationGracePeriod, cancel)));
            await RemovePodSandboxAsync(sandbox.Id, cancel);
        }
    }

    public IRuntimePod Open(PodEnvironment environment, IProbeRunner prober, Action changed) =>
        new ProcessPod(this, environment, prober, changed);

    public Task<PodSandbox> RunPodSandboxAsync(PodSandboxConfig config, CancellationToken cancel)
    {
        // Its processes run as the kubelet's user, usually root, with full access to the machine.
        if (!config.Static)
            throw new RuntimeException("the process runtime runs static pods only, and this one does not come from the node's manifests");
        var sandbox = new PodSandbox(NewId(), config, _nodeIP, _time.GetUtcNow(), Ready: true);
        _records.Write(sandbox);
        _sandboxes[sandbox.Id] = sandbox;
        return Task.FromResult(sandbox);
    }

    public async Task StopPodSandboxAsync(string sandboxId, CancellationToken cancel)
    {
        foreach (var entry in InSandbox(sandboxId))
            await StopContainerAsync(entry.Record.Container.Id, TimeSpan.Zero, cancel);
        if (_sandboxes.TryGetValue(sandboxId, out var sandbox) && sandbox.Ready)
        {
            _sandboxes[sandboxId] = sandbox = sandbox with { Ready = false };
            _records.Write(sandbox);
        }
    }

    public async Task RemovePodSandboxAsync(string sandboxId, CancellationToken cancel)
    {
        foreach (var entry in InSandbox(sandboxId))
            await RemoveContainerAsync(entry.Record.Container.Id, cancel);
        if (!_sandboxes.TryRemove(sandboxId, out var sandbox))
            return;
        _records.RemoveSandbox(sandboxId);
        if (_sandboxes.Values.Any(other => other.Config.Uid == sandbox.Config.Uid))
            return;
        _sockets.Release(sandbox.Config.Uid);
        if (Directory.Exists(sandbox.Config.LogDirectory))
            Directory.Delete(sandbox.Config.LogDirectory, recursive: true);
    }

    public Task<string> CreateContainerAsync(string sandboxId, ContainerConfig config, CancellationToken cancel)
    {
        if (!_sandboxes.TryGetValue(sandboxId, out var sandbox))
            throw new RuntimeException($"there is no sandbox {sandboxId}");
        if (OwnComponentsOnly && !OwnComponents.IsOne(config.Image))
            throw new RuntimeException(
                $"the image {config.Image} cannot run beside a component of Ballast, which is a process: give it a static pod of its own"
            );
        if (
            config.Mounts.FirstOrDefault(m =>
                Path.TrimEndingDirectorySeparator(m.HostPath) != Path.TrimEndingDirectorySeparator(m.ContainerPath)
            ) is
            { } moved
        )
            throw new RuntimeException(
                $"the process runtime cannot show {moved.HostPath} as {moved.ContainerPath}: a process sees the node's paths as they are"
            );
        if (Keeper?.ObstacleTo(config.Command) is { } obstacle)
            throw new RuntimeException(obstacle);
        var container = new Container(NewId(), sandboxId, sandbox.Config.Uid, config, ContainerState.Created, _time.GetUtcNow());
        var record = new ContainerRecord(container, Process: null);
        _records.Write(record);
        _containers[container.Id] = new Entry(record);
        return Task.FromResult(container.Id);
    }

    public Task StartContainerAsync(string containerId, CancellationToken cancel)
    {
        var entry = _containers[containerId];
        var container = entry.Record.Container;
        HostProcess process;
        try
        {
            var environment = EnvironmentOf(container);
            var (executable, arguments) = CommandLine.Resolve(container.Config.Command, environment.GetValueOrDefault("PATH"));
            var log = CreateLog(container).Path;
            var sockets = _sockets.For(_sandboxes[container.SandboxId].Config, container.Config);
            environment.Remove(SocketActivation.CountVariable);
            if (sockets.Count > 0)
                environment[SocketActivation.CountVariable] = $"{sockets.Count}";
            var program = ComponentLink.Find(executable, arguments) ?? executable;
            process = HostProcess.Start(program, arguments, environment, container.Config.WorkingDirectory, log, sockets);
        }
        catch (RuntimeException e)
        {
            End(entry, new(ExitCode: 128, Signal: 0), reason: "StartError", e.Message);
            throw;
        }
        // Like the runtime's containers, it does without where the kubelet may not lower scores.
        if (!process.TrySetOomScore(OomScore))
            _logger.LogDebug("Cannot set oom_score_adj {Container}", containerId);
        if (_scopes is null && (container.Config.Limits?.CpuLimit ?? container.Config.Limits?.Memory) is not null)
            _logger.LogWarning(
                "The limits of {Name} are not enforced: this kubelet is not systemd's kubelet.service",
                container.Config.Name
            );
        Run(entry, process);
        _scopes?.SyncSoon();
        return Task.CompletedTask;
    }

    public async Task StopContainerAsync(string containerId, TimeSpan grace, CancellationToken cancel)
    {
        if (
            !_containers.TryGetValue(containerId, out var entry)
            || entry.Record is not { Container.State: ContainerState.Running, Process: { } process }
        )
            return;
        if (grace > TimeSpan.Zero)
        {
            process.SignalGroup(Libc.SIGTERM);
            if (await EndsWithinAsync(entry, grace, cancel))
                return;
            _logger.LogInformation(
                "Killing container that did not exit within its grace period {Container} {GracePeriod}",
                containerId,
                grace
            );
        }
        process.SignalGroup(Libc.SIGKILL);
        await entry.Ended.Task.WaitAsync(cancel);
    }

    public Task RemoveContainerAsync(string containerId, CancellationToken cancel)
    {
        if (!_containers.TryGetValue(containerId, out var entry))
            return Task.CompletedTask;
        if (entry.Record.Container.State == ContainerState.Running)
            throw new RuntimeException($"container {containerId} runs and cannot be removed");
        _containers.TryRemove(containerId, out _);
        _records.RemoveContainer(containerId);
        LogOf(entry.Record.Container)?.Delete();
        return Task.CompletedTask;
    }

    public IReadOnlyList<PodSandbox> ListPodSandboxes() => [.. _sandboxes.Values];

    public PodSandbox? FindPodSandbox(string podUid) => _sandboxes.Values.Where(s => s.Config.Uid == podUid).MaxBy(s => s.CreatedAt);

    public IReadOnlyList<Container> ListContainers(string podUid) =>
        [.. _containers.Values.Select(e => e.Record.Container).Where(c => c.PodUid == podUid)];

    public async Task<ExecResult> ExecAsync(string containerId, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancel)
    {
        if (!_containers.TryGetValue(containerId, out var entry) || entry.Record.Container.State != ContainerState.Running)
            throw new RuntimeException($"container {containerId} is not running");
        var container = entry.Record.Container;
        var environment = EnvironmentOf(container);
        var (executable, arguments) = CommandLine.Resolve(command, environment.GetValueOrDefault("PATH"));
        var spec = new ProcessSpec(executable, arguments)
        {
            Timeout = timeout,
            WorkingDirectory = container.Config.WorkingDirectory ?? "",
            Environment = variables =>
            {
                variables.Clear();
                foreach (var (name, value) in environment)
                    variables[name] = value;
            },
        };
        try
        {
            var result = await spec.RunAsync(cancel);
            return new ExecResult(result.ExitCode, result.Output + result.Error, result.Error);
        }
        catch (ProcessException e)
        {
            throw e.TimedOut ? RuntimeException.CommandTimeout(command, timeout) : new RuntimeException(e.Message);
        }
    }

    public Task WriteLogAsync(string containerId, LogOptions options, Stream output, CancellationToken cancel)
    {
        if (!_containers.TryGetValue(containerId, out var entry) || LogOf(entry.Record.Container) is not { } log)
            throw new RuntimeException($"container {containerId} has no log");
        return log.WriteAsync(options, entry.Ended.Task, output, _time, cancel);
    }

    /// <summary>Stops watching. Processes keep running; nothing is written to the folder any more.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        await Task.WhenAll(_rotating, _protecting);
        await Task.WhenAll(_containers.Values.Select(e => e.Watching));
        _exits.Dispose();
        _sockets.Dispose();
        _stopping.Dispose();
    }

    private static string NewId() => Guid.NewGuid().ToString("N");

    private IEnumerable<Entry> InSandbox(string sandboxId) => _containers.Values.Where(e => e.Record.Container.SandboxId == sandboxId);

    private async Task<bool> EndsWithinAsync(Entry entry, TimeSpan grace, CancellationToken cancel)
    {
        try
        {
            await entry.Ended.Task.WaitAsync(grace, _time, cancel);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private void Run(Entry entry, HostProcess process)
    {
        entry.Record = new(entry.Record.Container with { State = ContainerState.Running, StartedAt = _time.GetUtcNow() }, process);
        Save(entry.Record);
        entry.Watching = WatchAsync(entry, process);
    }

    private async Task WatchAsync(Entry entry, HostProcess process)
    {
        var oomKills = OomKills();
        ProcessExit exit;
        try
        {
            exit = await _exits.WatchAsync(process).WaitAsync(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            return; // The next kubelet finds it ended.
        }
        var container = entry.Record.Container;
        KillDescendants(container.Id);
        if (exit.Signal == Libc.SIGKILL && OomKills() > oomKills)
            LogOomKill(container);
        if (exit.ExitCode is null)
            End(entry, exit, "Unknown", "the exit code is not known: the process was not this kubelet's child");
        else
            End(entry, exit, exit.ExitCode == 0 ? "Completed" : "Error", "");
        Reaped?.Invoke(entry.Record.Container);
    }

    /// <summary>Into its own log, which is all that <c>status</c> has while the API is down.</summary>
    private void LogOomKill(Container container)
    {
        try
        {
            if (LogOf(container) is { } log)
                File.AppendAllText(log.Path, $"\n{OomKiller.LogLine}\n");
        }
        catch (IOException failed)
        {
            _logger.LogWarning(
                "{Container} was {Cause}; its log cannot say so: {Reason}",
                container.Config.Name,
                OomKiller.LogLine,
                failed.Message
            );
        }
    }

    /// <summary>A container ends with its first process, as it would in a PID namespace.</summary>
    private static void KillDescendants(string containerId)
    {
        foreach (var pid in HostProcess.WithEnvironment(ContainerIdVariable, containerId))
            _ = Libc.Kill(pid, Libc.SIGKILL);
    }

    private void End(Entry entry, ProcessExit exit, string reason, string message)
    {
        const int UnknownExitCode = 255; // Same as containerd in this case.
        var now = _time.GetUtcNow();
        var container = entry.Record.Container;
        entry.Record = entry.Record with
        {
            Container = container with
            {
                State = ContainerState.Exited,
                StartedAt = container.StartedAt ?? now,
                FinishedAt = now,
                ExitCode = exit.ExitCode ?? UnknownExitCode,
                Signal = exit.Signal,
                Reason = reason,
                Message = message,
            },
        };
        Save(entry.Record);
        entry.Ended.TrySetResult();
        PodChanged?.Invoke(container.PodUid);
    }

    /// <summary>
    /// Persists the current state. A failure (a full disk) does not affect the container: the next kubelet finds its process by its
    /// environment, or finds it gone.
    /// </summary>
    private void Save(ContainerRecord record)
    {
        try
        {
            _records.Write(record);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _logger.LogError(e, "Failed to write container record {Container} {State}", record.Container.Id, record.Container.State);
        }
    }

    private void Adopt()
    {
        foreach (var sandbox in _records.ReadSandboxes())
            _sandboxes[sandbox.Id] = sandbox;
        foreach (var record in _records.ReadContainers())
        {
            var entry = new Entry(record);
            _containers[record.Container.Id] = entry;
            switch (record.Container.State)
            {
                case ContainerState.Running when record.Process is { IsAlive: true } process:
                    _logger.LogInformation(
                        "Adopted container {Container} {Name} {Pid}",
                        record.Container.Id,
                        record.Container.Config.Name,
                        process.Pid
                    );
                    entry.Watching = WatchAsync(entry, process);
                    break;
                case ContainerState.Created when FindStarted(record.Container.Id) is { } process:
                    // The kubelet ended between the start and the record of it.
                    Run(entry, process);
                    break;
                case ContainerState.Running or ContainerState.Created:
                    KillDescendants(record.Container.Id);
                    End(entry, new(null, 0), "Unknown", "the exit code is not known: the process ended while no kubelet ran");
                    break;
                default:
                    entry.Ended.TrySetResult();
                    break;
            }
            if (entry.Record is { Container.State: ContainerState.Running, Process: { } running } && PodOf(record.Container) is { } pod)
                _sockets.Adopt(pod, record.Container.Config, running);
        }
    }

    private PodSandboxConfig? PodOf(Container container) => _sandboxes.GetValueOrDefault(container.SandboxId)?.Config;

    private static HostProcess? FindStarted(string containerId) =>
        HostProcess
            .WithEnvironment(ContainerIdVariable, containerId)
            .Where(pid => HostProcess.SessionOf(pid) == pid)
            .Select(HostProcess.Find)
            .FirstOrDefault(p => p is { IsAlive: true });

    private Dictionary<string, string> EnvironmentOf(Container container)
    {
        var environment = new Dictionary<string, string>();
        foreach (System.Collections.DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (OwnComponents.Inherits(container.Config.Image, (string)variable.Key))
                environment[(string)variable.Key] = (string?)variable.Value ?? "";
        }
        environment["HOSTNAME"] = _nodeName;
        foreach (var (name, value) in container.Config.Environment)
            environment[name] = value;
        environment[ContainerIdVariable] = container.Id;
        environment[LeaderIdentityVariable] = LeaderIdentity(container.Id);
        return environment;
    }

    private LogFile CreateLog(Container container)
    {
        var log = LogOf(container) ?? throw new RuntimeException($"the sandbox of container {container.Id} is gone");
        Directory.CreateDirectory(Path.GetDirectoryName(log.Path)!);
        return log;
    }

    /// <summary>Where upstream has it: <c>&lt;namespace&gt;_&lt;name&gt;_&lt;uid&gt;/&lt;container&gt;/&lt;attempt&gt;.log</c>.</summary>
    private LogFile? LogOf(Container container) =>
        _sandboxes.TryGetValue(container.SandboxId, out var sandbox)
            ? new LogFile(Path.Combine(sandbox.Config.LogDirectory, container.Config.Name, $"{container.Config.Attempt}.log"))
            : null;

    private IEnumerable<ScopedProcess> RunningProcesses() =>
        from record in _containers.Values.Select(entry => entry.Record)
        where record is { Container.State: ContainerState.Running, Process.IsAlive: true }
        let config = record.Container.Config
        select new ScopedProcess(
            config.Name,
            record.Container.Id,
            record.Process!.Pid,
            config.Limits ?? new(0),
            record.Process.ResidentMemory()
        );

    private IEnumerable<LogFile> RunningLogs() =>
        _containers.Values.Select(e => e.Record.Container).Where(c => c.State == ContainerState.Running).Select(LogOf).OfType<LogFile>();
}
