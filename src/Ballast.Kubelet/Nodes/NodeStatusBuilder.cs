using System.Net;
using Ballast.ComponentBase;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.DevicePlugins;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>Makes the Node and its status from what the machine and the options say.</summary>
internal sealed class NodeStatusBuilder(
    KubeletOptions options,
    IRuntime runtime,
    NodeState state,
    DeviceManager? devices,
    TimeProvider time
)
{
    /// <summary>Tells a cloud controller manager which of the machine's addresses to prefer.</summary>
    public const string ProvidedIPAnnotation = "alpha.kubernetes.io/provided-node-ip";

    /// <summary>Upstream's message of the condition Ready during a graceful shutdown.</summary>
    public const string ShuttingDown = "node is shutting down";

    /// <summary>The value of that annotation; null for none.</summary>
    public string? ProvidedIPs => options.Node is { HasExternalCloud: true, IsIPGiven: true } ? string.Join(',', options.NodeIPs) : null;

    /// <summary>Completes when the status has changes that should not wait for the next round.</summary>
    public Task Changed => state.Changed;

    public V1Node Node() =>
        new()
        {
            ApiVersion = "v1",
            Kind = "Node",
            Metadata = new V1ObjectMeta
            {
                Name = options.NodeName,
                Labels = Labels(),
                Annotations = Annotations(),
            },
            Spec = new V1NodeSpec
            {
                Taints = Taints() is { Count: > 0 } taints ? taints : null,
                ProviderID = options.Node.ProviderID,
                PodCIDR = options.PodCidr?.ToString(),
                PodCIDRs = options.PodCidr is null
                    ? null
                    : [.. new[] { options.PodCidr, options.SecondaryPodCidr }.OfType<IPNetwork>().Select(range => range.ToString())],
            },
            Status = Status(previous: null),
        };

    /// <summary>What the kubelet reports to be: see <see cref="ServerVersion"/>.</summary>
    public KubernetesVersion Version { get; set; } = KubernetesVersion.Unstated;

    public Dictionary<string, string> Labels()
    {
        var labels = new Dictionary<string, string>
        {
            ["beta.kubernetes.io/arch"] = Machine.Architecture,
            ["beta.kubernetes.io/os"] = "linux",
            ["kubernetes.io/arch"] = Machine.Architecture,
            ["kubernetes.io/hostname"] = options.NodeName,
            ["kubernetes.io/os"] = "linux",
        };
        foreach (var (key, value) in options.Node.Labels)
            labels[key] = value;
        return labels;
    }

    /// <param name="previous">The last status, for extended resources and the times of what did not change.</param>
    public V1NodeStatus Status(V1NodeStatus? previous)
    {
        var resources = new NodeResources(options);
        var allocatable = resources.Allocatable;
        foreach (var (name, all, healthy) in devices?.Counts ?? [])
        {
            resources.Capacity[name] = new($"{all}");
            allocatable[name] = new($"{healthy}");
        }
        // An administrator advertises an extended resource by adding it to the capacity.
        foreach (var (name, amount) in previous?.Capacity?.Where(c => c.Key.Contains('/', StringComparison.Ordinal)) ?? [])
            allocatable.TryAdd(name, amount);
        return new V1NodeStatus
        {
            Addresses = Addresses(previous),
            RuntimeHandlers = runtime.Features?.Handlers is { Count: > 0 } handlers ? [.. handlers.Select(Published)] : null,
            Features = runtime.Features is { } features ? new() { SupplementalGroupsPolicy = features.SupplementalGroupsPolicy } : null,
            DeclaredFeatures =
            [
                "InPlacePodLevelResourcesVerticalScaling",
                "InPlacePodVerticalScalingInitContainers",
                "RestartAllContainersOnContainerExits",
            ],
            Capacity = resources.Capacity,
            Allocatable = allocatable,
            Conditions = Conditions(previous),
            DaemonEndpoints = new V1NodeDaemonEndpoints { KubeletEndpoint = new V1DaemonEndpoint { Port = options.Port } },
            NodeInfo = options.Node.ClaimedInfo ?? Machine.Info($"{runtime.Name}://{runtime.Version}", Version),
        };
    }

    private Dictionary<string, string> Annotations()
    {
        Dictionary<string, string> annotations = new() { ["volumes.kubernetes.io/controller-managed-attach-detach"] = "true" };
        if (ProvidedIPs is { } addresses)
            annotations[ProvidedIPAnnotation] = addresses;
        return annotations;
    }

    private List<V1Taint> Taints()
    {
        List<V1Taint> taints = [.. options.Node.Taints];
        const string Uninitialized = "node.cloudprovider.kubernetes.io/uninitialized";
        if (options.Node.HasExternalCloud && !taints.Exists(t => t.Key == Uninitialized))
            taints.Add(
                new()
                {
                    Key = Uninitialized,
                    Value = "true",
                    Effect = "NoSchedule",
                }
            );
        return taints;
    }

    /// <summary>Null where they are left to a cloud controller manager. Until that has run, the node has those that it was given.</summary>
    private List<V1NodeAddress>? Addresses(V1NodeStatus? previous)
    {
        if (options.Node.HasExternalCloud && previous?.Addresses is { Count: > 0 })
            return null;
        var own = options.Node is { HasExternalCloud: true, IsIPGiven: false } ? [] : options.NodeIPs;
        return
        [
            .. own.Select(ip => new V1NodeAddress { Type = "InternalIP", Address = ip.ToString() }),
            new V1NodeAddress { Type = "Hostname", Address = options.NodeName },
        ];
    }

    private static V1NodeRuntimeHandler Published(RuntimeHandler handler) =>
        new()
        {
            Name = handler.Name,
            Features = new() { RecursiveReadOnlyMounts = handler.RecursiveReadOnlyMounts, UserNamespaces = handler.UserNamespaces },
        };

    private List<V1NodeCondition> Conditions(V1NodeStatus? previous) =>
        [
            Pressure(
                previous,
                NodeState.MemoryPressure,
                ("KubeletHasInsufficientMemory", "kubelet has insufficient memory available"),
                ("KubeletHasSufficientMemory", "kubelet has sufficient memory available")
            ),
            Pressure(
                previous,
                NodeState.DiskPressure,
                ("KubeletHasDiskPressure", "kubelet has disk pressure"),
                ("KubeletHasNoDiskPressure", "kubelet has no disk pressure")
            ),
            Pressure(
                previous,
                NodeState.PidPressure,
                ("KubeletHasInsufficientPID", "kubelet has insufficient PID available"),
                ("KubeletHasSufficientPID", "kubelet has sufficient PID available")
            ),
            .. Trouble(
                previous,
                "StaticPodIgnored",
                ("KubeletIgnoresManifest", state.IgnoredManifests),
                ("KubeletRunsAllManifests", "every manifest has its effect")
            ),
            .. Trouble(
                previous,
                "PodSyncFailing",
                ("KubeletCannotSyncPods", state.SyncFailures),
                ("KubeletSyncsAllPods", "no pod is held up by the node")
            ),
            .. Trouble(
                previous,
                "PodSandboxFailing",
                ("KubeletCannotStartSandboxes", state.SandboxFailure),
                ("KubeletStartsSandboxes", "no failure of the node keeps sandboxes from starting")
            ),
            (state.IsShuttingDown ? ShuttingDown : runtime.Error) is { } error
                ? Condition(previous, "Ready", false, "KubeletNotReady", error)
                : Condition(previous, "Ready", true, "KubeletReady", "kubelet is posting ready status"),
        ];

    /// <summary>Not one of upstream's conditions, so only a node that has ever had the trouble carries it.</summary>
    /// <param name="trouble">Its message is empty if there is none.</param>
    private V1NodeCondition[] Trouble(
        V1NodeStatus? previous,
        string type,
        (string Reason, string Message) trouble,
        (string Reason, string Message) isFine
    ) =>
        trouble.Message.Length > 0 ? [Condition(previous, type, true, trouble.Reason, trouble.Message)]
        : previous?.Conditions?.Any(c => c.Type == type) == true ? [Condition(previous, type, false, isFine.Reason, isFine.Message)]
        : [];

    private V1NodeCondition Pressure(
        V1NodeStatus? previous,
        string type,
        (string Reason, string Message) isShort,
        (string Reason, string Message) isFine
    ) =>
        state.Pressures.Contains(type)
            ? Condition(previous, type, true, isShort.Reason, isShort.Message)
            : Condition(previous, type, false, isFine.Reason, isFine.Message);

    private V1NodeCondition Condition(V1NodeStatus? previous, string type, bool holds, string reason, string message)
    {
        var now = time.GetUtcNow().UtcDateTime;
        now = now.AddTicks(-(now.Ticks % TimeSpan.TicksPerSecond));
        var status = holds ? "True" : "False";
        var before = previous?.Conditions?.FirstOrDefault(c => c.Type == type);
        return new V1NodeCondition
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            LastHeartbeatTime = now,
            LastTransitionTime = before?.Status == status && before.LastTransitionTime is { } since ? since : now,
        };
    }
}
