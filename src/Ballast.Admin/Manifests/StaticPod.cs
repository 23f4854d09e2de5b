using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Yaml;
using k8s.Models;

namespace Ballast.Admin.Manifests;

/// <summary>A component as the static pod that a kubelet runs; laid out as kubeadm's.</summary>
/// <param name="Component"><c>kube-apiserver</c>: the pod's, container's and file's name.</param>
/// <param name="Image">No image has this name: it tells our kubelet to run a program of the host.</param>
/// <param name="Command">The program and its flags.</param>
/// <param name="CpuRequest">As a quantity.</param>
public sealed record StaticPod(string Component, string Image, IReadOnlyList<string> Command, string CpuRequest)
{
    public IReadOnlyDictionary<string, string> Annotations { get; init; } = new Dictionary<string, string>();

    /// <summary>The executable that has the component in it; null for the one that its kubelet runs.</summary>
    public string? Program { get; init; }

    /// <summary>The pod's label <c>tier</c>: <c>node</c> for pods that run on every host.</summary>
    public string Tier { get; init; } = "control-plane";

    public string? WorkingDirectory { get; init; }

    /// <summary>How long it may take to shut down; null for Kubernetes' 30 s.</summary>
    public long? TerminationGracePeriodSeconds { get; init; }

    /// <summary>The liveness probe. A failure restarts the container.</summary>
    public required V1Probe? Liveness { get; init; }

    /// <summary>The readiness probe. A failure affects only the pod's Ready condition.</summary>
    public V1Probe? Readiness { get; init; }

    /// <summary>The startup probe. The other two wait until it succeeds.</summary>
    public V1Probe? Startup { get; init; }

    /// <summary>Files and folders of the host that it uses, by volume name; mounted at the same path.</summary>
    public required IReadOnlyDictionary<string, string> HostPaths { get; init; }

    /// <summary>
    /// The <c>hostPath</c> type of its kubeconfig; by default kubeadm's. A component that can be removed needs <c>File</c>, or a kubelet
    /// that is just starting it would leave an empty kubeconfig behind.
    /// </summary>
    public string KubeconfigType { get; init; } = "FileOrCreate";

    /// <summary>One with the name or path of a volume in <see cref="HostPaths"/> replaces that. Each is mounted at its host path.</summary>
    public IReadOnlyList<ExtraVolume> Volumes { get; init; } = [];

    public IReadOnlyList<ExtraVariable> Variables { get; init; } = [];

    public HostPatches? Patches { get; init; }

    private IEnumerable<ExtraVolume> AllVolumes =>
        HostPaths
            .Where(own => !Volumes.Any(extra => extra.Name == own.Key || extra.HostPath.TrimEnd('/') == own.Value))
            .Select(own => new ExtraVolume(
                Component,
                own.Key,
                own.Value,
                own.Value,
                !Written.Contains(own.Key),
                own.Value.EndsWith(".conf", StringComparison.Ordinal) ? KubeconfigType : "DirectoryOrCreate"
            ))
            .Concat(Volumes.DistinctBy(extra => extra.HostPath.TrimEnd('/')));

    /// <summary>The volumes that a component writes to.</summary>
    private static readonly string[] Written = ["etcd-data", "backups", "backup-scratch", "load-balancer-state", "bird-state"];

    /// <summary>With extra flags; one that is already present gets the new value, and the probes follow.</summary>
    public StaticPod With(IReadOnlyList<KeyValuePair<string, string>> arguments) =>
        arguments.Count == 0
            ? this
            : this with
            {
                Command =
                [
                    .. Command.Where(c => !arguments.Any(a => Replaces(a.Key, c))),
                    .. arguments.Select(a => $"--{a.Key}={ExtraVolume.OnHost(a.Value, Volumes)}"),
                ],
                Liveness = Liveness.Following(arguments),
                Readiness = Readiness.Following(arguments),
                Startup = Startup.Following(arguments),
            };

    // The API server refuses to start with both a mode and a configuration of authorization.
    private static bool Replaces(string name, string flag) =>
        flag.StartsWith($"--{name}=", StringComparison.Ordinal) || (name == "authorization-config" && Replaces("authorization-mode", flag));

    /// <summary>The manifest, as YAML.</summary>
    /// <exception cref="ClusterException">A patch does not fit.</exception>
    public string Render()
    {
        // A static pod's UID is a hash of this text, so even a line break at its end would restart etcd.
        if (Patches?.Has(Component) != true && Variables.Count + Volumes.Count == 0)
            return ApiYaml.Serialize(Pod());
        var pod = Document();
        return YamlWriter.Write(Patches?.Apply(Component, pod) ?? pod);
    }

    /// <summary>Whether <see cref="Command"/> is what runs after these patches too.</summary>
    public bool KeepsCommandWith(HostPatches? patches)
    {
        try
        {
            return patches is null || Invocation(Document()).SequenceEqual(Invocation(patches.Apply(Component, Document())));
        }
        catch (ClusterException)
        {
            return false; // they may fit another host's manifest
        }

        static IEnumerable<string?> Invocation(JsonObject pod) =>
            from name in (string[])["image", "command", "args", "env"]
            select pod["spec"]!["containers"]![0]![name]?.ToJsonString();
    }

    private JsonObject Document() => JsonCodec.Api.SerializeToNode(Pod())!.AsObject();

    private V1Pod Pod() =>
        new V1Pod
        {
            ApiVersion = "v1",
            Kind = "Pod",
            Metadata = new V1ObjectMeta
            {
                Name = Component,
                NamespaceProperty = "kube-system",
                Annotations = Annotations.Count == 0 ? null : new Dictionary<string, string>(Annotations),
                Labels = new Dictionary<string, string> { ["component"] = Component, ["tier"] = Tier },
            },
            Spec = new V1PodSpec
            {
                HostNetwork = true,
                Priority = 2000001000,
                PriorityClassName = "system-node-critical",
                TerminationGracePeriodSeconds = TerminationGracePeriodSeconds,
                SecurityContext = new V1PodSecurityContext { SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" } },
                Containers =
                [
                    new V1Container
                    {
                        Name = Component,
                        Image = Image,
                        // To any kubelet but ours the name means an image of Docker Hub, where it belongs to somebody else.
                        ImagePullPolicy = "Never",
                        Command = Program is null ? [.. Command] : [Program, .. Command],
                        WorkingDir = WorkingDirectory,
                        Env =
                            Variables.Count == 0
                                ? null
                                : [.. Variables.Select(v => new V1EnvVar { Name = v.Name, Value = ExtraVolume.OnHost(v.Value, Volumes) })],
                        LivenessProbe = Liveness,
                        ReadinessProbe = Readiness,
                        StartupProbe = Startup,
                        Resources = new V1ResourceRequirements
                        {
                            Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new(CpuRequest) },
                        },
                        VolumeMounts =
                        [
                            .. AllVolumes.Select(v => new V1VolumeMount
                            {
                                Name = v.Name,
                                MountPath = v.HostPath,
                                ReadOnlyProperty = v.ReadOnly ? true : null,
                            }),
                        ],
                    },
                ],
                Volumes =
                [
                    .. AllVolumes.Select(v => new V1Volume
                    {
                        Name = v.Name,
                        HostPath = new V1HostPathVolumeSource { Path = v.HostPath, Type = v.PathType },
                    }),
                ],
            },
        };

    /// <summary>For a process that has no standby and is cheap to restart. While it hangs, its host has no names or no API.</summary>
    public static V1Probe QuickLiveness(string host, int port) =>
        HttpProbe("HTTP", host, port, "/livez", 5, 4) with
        {
            TimeoutSeconds = 5,
            TerminationGracePeriodSeconds = 1,
        };

    /// <summary>A probe by HTTPS or HTTP, every <paramref name="periodSeconds"/>.</summary>
    public static V1Probe HttpProbe(string scheme, string host, int port, string path, int periodSeconds, int failureThreshold) =>
        new()
        {
            HttpGet = new V1HTTPGetAction
            {
                Scheme = scheme,
                Host = host,
                Port = port,
                Path = path,
            },
            PeriodSeconds = periodSeconds,
            FailureThreshold = failureThreshold,
            TimeoutSeconds = 15,
        };
}
