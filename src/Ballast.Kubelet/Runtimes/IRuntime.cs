using System.Text.Json.Serialization;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.UserNamespaces;
using k8s.Models;

namespace Ballast.Kubelet.Runtimes;

/// <summary>
/// What runs containers, in the shape of CRI's RuntimeService. Calls for one pod come from one pod worker at a time;
/// calls for different pods come at once. Every call may be repeated: stopping what is stopped and removing what is
/// gone succeed.
/// </summary>
internal interface IRuntime : IAsyncDisposable
{
    /// <summary>The scheme of container ids and of <c>containerRuntimeVersion</c>: <c>process</c>, <c>hollow</c>.</summary>
    string Name { get; }

    /// <summary>A runtime that is a part of the kubelet has the kubelet's release.</summary>
    string Version => typeof(IRuntime).Assembly.GetName().Version!.ToString(3);

    /// <summary>Gives a pod's worker the steps that are this runtime's own.</summary>
    /// <param name="changed">To be called, from any thread, when the pod needs a sync.</param>
    IRuntimePod Open(PodEnvironment environment, IProbeRunner prober, Action changed);

    /// <summary>Null if no images are used.</summary>
    IImageService? Images => null;

    /// <summary>Null if there is no container to connect to.</summary>
    IStreamingRuntime? Streams => null;

    /// <summary>Null if nothing runs that could be measured.</summary>
    IRuntimeStats? Stats => null;

    /// <summary>Null if it cannot mount images as volumes.</summary>
    IImageMounts? ImageMounts => null;

    /// <summary>Null if it runs no containers, or has not answered yet.</summary>
    RuntimeFeatures? Features => null;

    /// <summary>Whether it is known to run containers without their SELinux labels.</summary>
    bool IgnoresSELinux => false;

    /// <summary>Null if pods have no cgroups.</summary>
    Cri.PodCgroups? Cgroups => null;

    /// <summary>Returns once the runtime can tell what runs: what it lists before that is not complete.</summary>
    Task ReadyAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Why the node is not ready for pods: what the Node's Ready condition says. Null if it is.</summary>
    string? Error => null;

    /// <summary>Raised after <see cref="Error"/> has changed.</summary>
    event Action? ErrorChanged
    {
        add { }
        remove { }
    }

    /// <summary>The node's range of pod addresses is known now. False if the runtime's addresses do not depend on it.</summary>
    Task<bool> UsePodCidrAsync(string range, int? statedMtu, CancellationToken cancel) => Task.FromResult(false);

    /// <summary>
    /// Raised with the pod's uid after something about its containers changed on its own. A hint: the receiver reads the state again, and
    /// hints may be repeated, but never lost.
    /// </summary>
    event Action<string>? PodChanged;

    /// <exception cref="RuntimeException">The sandbox cannot be made; the message is for the pod's events.</exception>
    Task<PodSandbox> RunPodSandboxAsync(PodSandboxConfig config, CancellationToken cancel);

    /// <summary>Ends what still runs in the sandbox, without grace.</summary>
    Task StopPodSandboxAsync(string sandboxId, CancellationToken cancel);

    Task RemovePodSandboxAsync(string sandboxId, CancellationToken cancel);

    /// <summary>Removes what was made for a pod besides its sandboxes, even if none of them ever ran.</summary>
    void ForgetPod(string podUid, string logDirectory) { }

    /// <returns>The new container's id.</returns>
    Task<string> CreateContainerAsync(string sandboxId, ContainerConfig config, CancellationToken cancel);

    /// <exception cref="RuntimeException">The container does not start; it is then in the exited state.</exception>
    Task StartContainerAsync(string containerId, CancellationToken cancel);

    /// <summary>
    /// Asks the container to stop and kills it after <paramref name="grace"/>. Returns when it has exited. Cancelling leaves the first
    /// request standing; a second call may then have a shorter grace.
    /// </summary>
    Task StopContainerAsync(string containerId, TimeSpan grace, CancellationToken cancel);

    /// <summary>Gives the pod as a whole, and these running containers, the CPU and memory that their specs say.</summary>
    /// <exception cref="RuntimeException">It cannot be completed now, and may be partly applied.</exception>
    Task ResizeAsync(V1Pod pod, IReadOnlyList<(string Id, V1Container Spec)> containers, CancellationToken cancel) => Task.CompletedTask;

    Task RemoveContainerAsync(string containerId, CancellationToken cancel);

    IReadOnlyList<PodSandbox> ListPodSandboxes();

    /// <summary>The pod's newest sandbox, or null.</summary>
    PodSandbox? FindPodSandbox(string podUid);

    IReadOnlyList<Container> ListContainers(string podUid);

    /// <summary>Why the lists may be wrong about this pod; null if they are not.</summary>
    string? StatusErrorOf(string podUid) => null;

    Task<ExecResult> ExecAsync(string containerId, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancel);

    /// <summary>Writes the container's log to <paramref name="output"/>; with <see cref="LogOptions.Follow"/> until it has ended.</summary>
    Task WriteLogAsync(string containerId, LogOptions options, Stream output, CancellationToken cancel);
}

/// <summary>A runtime's refusal, worded for the user.</summary>
internal sealed class RuntimeException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The message of a call that has run into <c>runtimeRequestTimeout</c>.</summary>
    public const string NoAnswer = "context deadline exceeded: the container runtime did not answer in time";

    /// <summary>The runtime itself is down. Its containers may well be running.</summary>
    public bool IsOutage { get; init; }

    /// <summary>It comes from what the pod asks for, and says nothing about the node's health.</summary>
    public bool IsPodsOwn { get; private init; }

    /// <summary>The node has no room to attach a volume of a pod that does not run yet.</summary>
    public bool IsAttachLimit { get; init; }

    /// <summary>A command was run, and did not end in time.</summary>
    public bool IsCommandTimeout { get; private init; }

    public static RuntimeException CommandTimeout(IEnumerable<string> command, TimeSpan timeout) =>
        new($"command timed out: {GoText.Quote(string.Join(' ', command))} timed out after {GoDuration.Format(timeout)}")
        {
            IsCommandTimeout = true,
        };

    /// <summary>The same, as the pod's own.</summary>
    public RuntimeException AsPodsOwn() => new(Message, InnerException) { IsOutage = IsOutage, IsPodsOwn = true };
}

/// <param name="Static">The pod comes from a manifest file, and is removed with that file.</param>
/// <param name="PreferredIP">The address the pod had before, if it had one.</param>
internal sealed record PodSandboxConfig(
    string Uid,
    string Namespace,
    string Name,
    string LogDirectory,
    TimeSpan TerminationGracePeriod,
    bool Static,
    bool HostNetwork,
    string? PreferredIP
)
{
    /// <summary>The pod that it is created for; null when listed by a runtime.</summary>
    [JsonIgnore]
    public V1Pod? Pod { get; init; }

    /// <summary>The handler of the pod's RuntimeClass; empty for the runtime's default.</summary>
    [JsonIgnore]
    public string RuntimeHandler { get; init; } = "";

    /// <summary>Null if the pod uses the machine's users.</summary>
    [JsonIgnore]
    public IdMapping? Users { get; init; }

    /// <summary>0 for a pod's first sandbox. A runtime that counts them sets it.</summary>
    [JsonIgnore]
    public int Attempt { get; init; }
}

internal sealed record PodSandbox(string Id, PodSandboxConfig Config, string PodIP, DateTimeOffset CreatedAt, bool Ready)
{
    /// <summary>Its address of the other IP family, on a dual-stack network.</summary>
    public string? SecondaryIP { get; init; }

    /// <summary>All its addresses, on a node that has these.</summary>
    public IReadOnlyList<string> AddressesOn(IReadOnlyList<string> hostIPs) =>
        Config.HostNetwork ? hostIPs
        : SecondaryIP is null ? [PodIP]
        : [PodIP, SecondaryIP];
}

/// <param name="Attempt">0 for the first container of that name in the pod; what <c>restartCount</c> shows.</param>
/// <param name="Hash">The hash of the container's spec. A different hash means that the container must be replaced.</param>
/// <param name="Annotations">The pod's annotations.</param>
/// <param name="RunsToCompletion">An init container that is not a sidecar: the pod proceeds once it has exited.</param>
internal sealed record ContainerConfig(
    string Name,
    int Attempt,
    string Image,
    IReadOnlyList<string> Command,
    IReadOnlyDictionary<string, string> Environment,
    string? WorkingDirectory,
    string Hash,
    IReadOnlyList<VolumeMount> Mounts,
    IReadOnlyDictionary<string, string> Annotations,
    bool RunsToCompletion = false
)
{
    /// <summary>How often all containers of its pod had been restarted together when it was created.</summary>
    public int Round { get; init; }

    /// <summary>Only of a process. Null for one that a kubelet before 0.11.0 has started.</summary>
    public CgroupLimits? Limits { get; init; }

    /// <summary>What it is made from; what a runtime lists has none.</summary>
    [JsonIgnore]
    public ContainerSource? Source { get; init; }
}

/// <param name="Spec">The container of <paramref name="Pod"/>.</param>
/// <param name="Image">The image that was found or pulled for it.</param>
/// <param name="TargetId">The container whose processes it sees; null for none.</param>
internal sealed record ContainerSource(V1Pod Pod, V1Container Spec, Image Image, string? TargetId = null)
{
    public ContainerEdits Edits { get; init; } = ContainerEdits.None;

    /// <summary>The supplemental groups that the pod's volumes ask for.</summary>
    public IReadOnlyList<long> Groups { get; init; } = [];

    /// <inheritdoc cref="PodSandboxConfig.Users"/>
    public IdMapping? Users { get; init; }
}

/// <param name="Propagation">As the API names it; null for none.</param>
internal sealed record VolumeMount(
    string HostPath,
    string ContainerPath,
    bool ReadOnly = false,
    string? Propagation = null,
    bool IsDevice = false
)
{
    /// <summary>What is mounted below it is read-only too.</summary>
    public bool RecursiveReadOnly { get; init; }

    /// <summary>Its files belong to the pod, so SELinux gives them the pod's label.</summary>
    public bool Relabel { get; init; }

    /// <summary>For a device: any of <c>r</c>, <c>w</c> and <c>m</c>. Null to go by <see cref="ReadOnly"/>.</summary>
    public string? Permissions { get; init; }
}

internal enum ContainerState
{
    Created,
    Running,
    Exited,
}

/// <param name="Signal">The signal that ended it, 0 for none.</param>
internal sealed record Container(
    string Id,
    string SandboxId,
    string PodUid,
    ContainerConfig Config,
    ContainerState State,
    DateTimeOffset CreatedAt,
    DateTimeOffset? StartedAt = null,
    DateTimeOffset? FinishedAt = null,
    int ExitCode = 0,
    int Signal = 0,
    string Reason = "",
    string Message = ""
)
{
    /// <summary>Upstream's reason for a container whose end nobody has seen.</summary>
    public const string StatusUnknown = "ContainerStatusUnknown";

    /// <summary>As one that has failed, with upstream's exit code: it may have run, and must not pass for a success.</summary>
    public Container AsLost() =>
        this with
        {
            State = ContainerState.Exited,
            ExitCode = 137,
            Reason = StatusUnknown,
            Message = "The runtime does not know what has become of the container",
        };

    /// <summary>The kubelet has killed it in order to start it again, so its exit code decides nothing.</summary>
    [JsonIgnore]
    public bool MustRestart { get; init; }

    /// <summary>Which image it was made from, by its content. Null if there are no images.</summary>
    public string? ImageID { get; init; }

    /// <summary>The identity of its first process. Null if the runtime does not say.</summary>
    [JsonIgnore]
    public V1LinuxContainerUser? User { get; init; }

    /// <summary>The paths in it whose mounts are recursively read-only. Null if it has no mounts of its own.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? RecursiveReadOnlyPaths { get; init; }
}

/// <param name="Output">Its standard output, and then <paramref name="Error"/>.</param>
/// <param name="Error">Its standard error.</param>
internal sealed record ExecResult(int ExitCode, string Output, string Error = "");

/// <summary>What <c>pods/log</c> can ask for.</summary>
internal sealed record LogOptions(
    bool Follow = false,
    long? TailLines = null,
    DateTimeOffset? Since = null,
    bool Timestamps = false,
    long? LimitBytes = null
);
