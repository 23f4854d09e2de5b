using System.Globalization;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.CpuManager;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Pods;
using k8s.Models;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Creates a container's configuration from what the pod's spec says of it, with upstream's defaults.</summary>
internal sealed class CriContainers(CriSettings settings)
{
    private static readonly string[] MaskedPaths =
    [
        "/proc/asound",
        "/proc/acpi",
        "/proc/interrupts",
        "/proc/kcore",
        "/proc/keys",
        "/proc/latency_stats",
        "/proc/timer_list",
        "/proc/timer_stats",
        "/proc/sched_debug",
        "/proc/scsi",
        "/sys/firmware",
        "/sys/devices/virtual/powercap",
        .. Directory.GetDirectories("/sys/devices/system/cpu", "cpu*").Select(cpu => $"{cpu}/thermal_throttle").Where(Directory.Exists),
    ];

    private static readonly string[] ReadonlyPaths = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];

    public Wire.ContainerConfig Describe(ContainerConfig config)
    {
        var (pod, spec, image, target) = config.Source!;
        // The spec's command replaces the image's entrypoint; with arguments alone, the entrypoint gets them.
        var words = spec.Command?.Count ?? 0;
        var result = new Wire.ContainerConfig
        {
            Metadata = new() { Name = config.Name, Attempt = (uint)config.Attempt },
            // CRI-O checks signatures by the name that the pod gives.
            Image = new() { Image = image.Id, UserSpecifiedImage = config.Image },
            WorkingDir = config.WorkingDirectory ?? "",
            LogPath = LogPath(config.Name, config.Attempt),
            Stdin = spec.Stdin == true,
            StdinOnce = spec.StdinOnce == true,
            Tty = spec.Tty == true,
            Linux = new() { Resources = Resources(pod, spec), SecurityContext = Security(pod, spec, image) },
        };
        if (target is not null && result.Linux.SecurityContext.NamespaceOptions is { Pid: Wire.NamespaceMode.Container } namespaces)
        {
            namespaces.Pid = Wire.NamespaceMode.Target;
            namespaces.TargetId = target;
        }
        result.Linux.SecurityContext.SupplementalGroups.AddRange(config.Source.Groups.Except(CriSandboxes.Groups(pod)));
        result.Linux.Resources.CpusetCpus = config.Source.Edits.Cpus;
        result.Command.AddRange(config.Command.Take(words));
        result.Args.AddRange(config.Command.Skip(words));
        result.Envs.AddRange(config.Environment.Select(e => new Wire.KeyValue { Key = e.Key, Value = e.Value }));
        result.Mounts.AddRange(config.Mounts.Where(m => !m.IsDevice).Select(Mount));
        if (CriSandboxes.UserNamespace(config.Source.Users) is { } users)
            Enter(users, result);
        result.Devices.AddRange(config.Mounts.Where(m => m.IsDevice).Select(Device));
        result.CDIDevices.AddRange(config.Source.Edits.CdiDevices.Select(name => new Wire.CDIDevice { Name = name }));
        // Before the kubelet's own, which must win.
        result.Annotations.Add(config.Source.Edits.Annotations.ToDictionary());
        result.Labels[CriLabels.ContainerName] = config.Name;
        result.Labels[CriLabels.PodName] = pod.Metadata.Name;
        result.Labels[CriLabels.PodNamespace] = pod.Metadata.NamespaceProperty;
        result.Labels[CriLabels.PodUid] = pod.Metadata.Uid;
        result.Annotations[CriLabels.Hash] = settings.Containers.UpstreamHashes ? ContainerConfigs.UpstreamHash(spec) : config.Hash;
        result.Annotations[CriLabels.Round] = config.Round.ToString(CultureInfo.InvariantCulture);
        result.Annotations[CriLabels.RestartCount] = config.Attempt.ToString(CultureInfo.InvariantCulture);
        result.Annotations[CriLabels.TerminationMessagePolicy] = spec.TerminationMessagePolicy ?? "File";
        return result;
    }

    /// <summary>Below the pod's folder of logs.</summary>
    public static string LogPath(string container, int attempt) => $"{container}/{attempt}.log";

    /// <summary>Its mounts are mapped too, so that files have the same owners whichever range the pod gets.</summary>
    private static void Enter(Wire.UserNamespace users, Wire.ContainerConfig container)
    {
        container.Linux.SecurityContext.NamespaceOptions.UsernsOptions = users;
        foreach (var mount in container.Mounts)
        {
            mount.UidMappings.Add(users.Uids);
            mount.GidMappings.Add(users.Gids);
        }
    }

    private static Wire.Device Device(VolumeMount device) =>
        new()
        {
            HostPath = device.HostPath,
            ContainerPath = device.ContainerPath,
            Permissions = device.Permissions ?? (device.ReadOnly ? "r" : "mrw"),
        };

    private Wire.Mount Mount(VolumeMount mount) =>
        new()
        {
            HostPath = mount.HostPath,
            ContainerPath = mount.ContainerPath,
            Readonly = mount.ReadOnly,
            RecursiveReadOnly = mount.RecursiveReadOnly,
            SelinuxRelabel = mount.Relabel && settings.HasSELinux,
            Propagation = mount.Propagation switch
            {
                "HostToContainer" => Wire.MountPropagation.PropagationHostToContainer,
                "Bidirectional" => Wire.MountPropagation.PropagationBidirectional,
                _ => Wire.MountPropagation.PropagationPrivate,
            },
        };

    public Wire.LinuxContainerResources Resources(V1Pod pod, V1Container spec)
    {
        // A program that sizes itself by its cgroup must see the pod's limit, if it has none of its own.
        var own = PodResources.Cgroup(spec.Resources);
        var shared = PodResources.Cgroup(pod.Spec.Resources);
        // A quota would only throttle a container that cannot leave its own CPUs.
        var hasOwnCpus = settings.Containers.StaticCpus is not null && StaticCpuPolicy.CountFor(pod, spec) > 0;
        var resources = Resources(
            own with
            {
                CpuLimit = settings.Containers.CpuQuota && !hasOwnCpus ? own.CpuLimit ?? shared.CpuLimit : null,
                Memory = own.Memory ?? shared.Memory,
            }
        );
        resources.OomScoreAdj = OomScores.Of(pod, spec, settings.Memory);
        resources.HugepageLimits.AddRange(HugePageLimits(pod, spec));
        resources.Unified.Add(Unified(settings.Cgroups.All, SwapLimit(pod, spec)));
        return resources;
    }

    public static Wire.LinuxContainerResources Resources(CgroupLimits limits) =>
        new()
        {
            CpuShares = limits.CpuShares,
            CpuPeriod = CgroupLimits.CpuPeriod,
            CpuQuota = limits.CpuQuota ?? 0,
            MemoryLimitInBytes = limits.Memory ?? 0,
        };

    /// <summary>A container gets none of the node's huge pages unless it asks, or its pod does as a whole.</summary>
    private IEnumerable<Wire.HugepageLimit> HugePageLimits(V1Pod pod, V1Container spec) =>
        from resource in settings.HugePages.Where(pool => pool.Value > 0).Select(pool => pool.Key).Union(HugePages.Of(pod))
        let limit = PodResources.Limit(spec.Resources, resource) ?? PodResources.Limit(pod.Spec.Resources, resource) ?? 0
        select new Wire.HugepageLimit { PageSize = HugePages.CgroupSize(resource), Limit = (ulong)limit };

    /// <summary>KEP-2400: a container that may use more memory than it requests gets the same share of the swap as it requests.</summary>
    private long SwapLimit(V1Pod pod, V1Container spec) =>
        settings.Containers.LimitedSwap
        && !pod.IsCritical
        && QualityOfService.ClassOf(pod) == "Burstable"
        && PodResources.Request(spec.Resources, PodResources.Memory) is { } request
        && request != PodResources.Limit(spec.Resources, PodResources.Memory)
        && request <= settings.Memory
            ? (long)((double)request / settings.Memory * settings.Swap)
            : 0;

    /// <summary>As upstream on cgroup v2: an OOM kill ends all processes of the container, and its swap is limited.</summary>
    /// <remarks>runc refuses a setting whose file the kernel does not have.</remarks>
    private Dictionary<string, string> Unified(Cgroup pods, long swap) =>
        new[]
        {
            (File: "memory.oom.group", Value: settings.Containers.SingleProcessOomKill ? "0" : "1"),
            (File: "memory.swap.max", Value: swap.ToString(CultureInfo.InvariantCulture)),
        }
            .Where(setting => File.Exists(Path.Combine(pods.FolderOf("memory"), setting.File)))
            .ToDictionary();

    private Wire.LinuxContainerSecurityContext Security(V1Pod pod, V1Container spec, Image image)
    {
        var own = spec.SecurityContext;
        var shared = pod.Spec.SecurityContext;
        var result = new Wire.LinuxContainerSecurityContext
        {
            Privileged = own?.Privileged == true,
            ReadonlyRootfs = own?.ReadOnlyRootFilesystem == true,
            NoNewPrivs = own?.AllowPrivilegeEscalation == false,
            NamespaceOptions = CriSandboxes.Namespaces(pod),
            SelinuxOptions = CriSandboxes.SELinux(own?.SeLinuxOptions ?? shared?.SeLinuxOptions),
            SupplementalGroupsPolicy = CriSandboxes.GroupsPolicy(pod),
            Seccomp = Profile(
                own?.SeccompProfile
                    ?? shared?.SeccompProfile
                    ?? (settings.Containers.SeccompDefault ? new() { Type = "RuntimeDefault" } : null)
            ),
            Apparmor = (own?.AppArmorProfile ?? shared?.AppArmorProfile) is { } profile
                ? new() { ProfileType = Type(profile.Type), LocalhostRef = profile.LocalhostProfile ?? "" }
                : null,
        };
        if (own?.Capabilities is { } capabilities)
        {
            result.Capabilities = new();
            result.Capabilities.AddCapabilities.AddRange(capabilities.Add ?? []);
            result.Capabilities.DropCapabilities.AddRange(capabilities.Drop ?? []);
        }
        if ((own?.RunAsUser ?? shared?.RunAsUser ?? image.User) is { } user)
            result.RunAsUser = new() { Value = user };
        else
            result.RunAsUsername = image.UserName;
        if ((own?.RunAsGroup ?? shared?.RunAsGroup) is { } group)
            result.RunAsGroup = new() { Value = group };
        result.SupplementalGroups.AddRange(CriSandboxes.Groups(pod));
        if (own?.ProcMount != "Unmasked")
        {
            result.MaskedPaths.AddRange(MaskedPaths);
            result.ReadonlyPaths.AddRange(ReadonlyPaths);
        }
        return result;
    }

    private Wire.SecurityProfile? Profile(V1SeccompProfile? profile) =>
        profile is null
            ? null
            : new()
            {
                ProfileType = Type(profile.Type),
                LocalhostRef = profile.LocalhostProfile is { Length: > 0 } name ? SeccompFile(name) : "",
            };

    // The runtime reads the whole file, as root.
    private string SeccompFile(string name) =>
        Path.IsPathRooted(name) || name.Split('/').Contains("..")
            ? throw new RuntimeException($"the seccomp profile \"{name}\" is not below {settings.SeccompFolder}")
            : Path.Combine(settings.SeccompFolder, name);

    private static Wire.SecurityProfile.Types.ProfileType Type(string type) =>
        type switch
        {
            "Localhost" => Wire.SecurityProfile.Types.ProfileType.Localhost,
            "Unconfined" => Wire.SecurityProfile.Types.ProfileType.Unconfined,
            _ => Wire.SecurityProfile.Types.ProfileType.RuntimeDefault,
        };
}
