using System.Collections.Concurrent;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Serving;
using Ballast.Kubelet.Stats;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>A volume that is ready, at this path of the machine.</summary>
internal sealed record MountedVolume(string Path, bool ReadOnly = false)
{
    /// <summary>It is a block device, not a file system.</summary>
    public bool IsDevice { get; init; }

    /// <summary>SELinux may give its files the pod's label. Never so for a path of the host, which others use too.</summary>
    public bool Relabel { get; init; }

    /// <summary>A group that the pod's processes must be in to use it.</summary>
    public long? Group { get; init; }

    /// <summary>Its content or size can change, so it is set up again now and then.</summary>
    public bool NeedsRefresh { get; init; }

    /// <summary>The bytes of the node's own disk that a <c>local-path</c> volume was promised; null for other volumes.</summary>
    public long? LocalPathSize { get; init; }

    /// <summary>Null unless it has a size of its own. It may block.</summary>
    public Func<Task<VolumeFigures>>? Measure { get; init; }

    /// <summary>The name of its claim, and the kind of volume that is bound to it; null if it has no claim.</summary>
    public (string Name, string Kind)? Claim { get; init; }

    /// <summary>Null unless it is a CSI volume.</summary>
    public string? CsiDriver { get; init; }
}

/// <summary>The volumes of one pod: sets them up, keeps them up to date, and says where containers see them.</summary>
/// <remarks>Called by the pod's worker only. <see cref="VolumeManager"/> releases the volumes when the pod has ended.</remarks>
internal sealed class PodVolumes(PodEnvironment environment, IRuntime runtime)
{
    /// <summary>How long a change of a ConfigMap or a Secret may take to be seen; upstream's period.</summary>
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    /// <summary>As upstream. A rejected pod never starts, and a volume that is being detached may soon make room.</summary>
    private static readonly TimeSpan AttachPatience = TimeSpan.FromMinutes(2);

    private const UnixFileMode ForEveryone = (UnixFileMode)0b111_111_111;

    private readonly VolumeContent _content = new(environment.Objects, environment.Time, environment.Admission?.Allocatable)
    {
        NewCertificate = () => new(environment),
    };
    private readonly ILogger _logger = environment.Logs.CreateLogger<PodWorker>();
    private readonly ConcurrentDictionary<string, MountedVolume> _mounted = [];
    private ImagePuller? _puller;
    private (long At, string? Pod) _refreshed;
    private long _readAt;
    private long? _atAttachLimitSince;

    /// <summary>The volumes that are ready, by name. Safe to read from any thread.</summary>
    public IReadOnlyDictionary<string, MountedVolume> Mounted => _mounted;

    /// <summary>Upstream's name for the kind of a volume, for metrics. That of a claim is only known once it is mounted.</summary>
    public static string PluginOf(V1Volume volume, MountedVolume? mounted) =>
        "kubernetes.io/"
        + volume switch
        {
            { HostPath: not null } => "host-path",
            { EmptyDir: not null } => "empty-dir",
            { ConfigMap: not null } => "configmap",
            { Secret: not null } => "secret",
            { DownwardAPI: not null } => "downward-api",
            { Projected: not null } => "projected",
            { Image: not null } => PodFolders.Image,
            { Nfs: not null } => NfsVolumes.Kind,
            { Csi: { } inline } => $"{PodFolders.Csi}:{inline.Driver}",
            _ when mounted?.CsiDriver is { } driver => $"{PodFolders.Csi}:{driver}",
            _ => mounted?.Claim?.Kind ?? "unknown",
        };

    /// <summary>The others are never set up. Charts often declare a volume for a Secret that only one of their options makes.</summary>
    public static IEnumerable<V1Volume> UsedBy(V1Pod pod) =>
        (pod.Spec.Volumes ?? []).IntersectBy(
            pod.AllContainers.SelectMany(c =>
                (c.VolumeMounts ?? []).Select(m => m.Name).Concat((c.VolumeDevices ?? []).Select(d => d.Name))
            ),
            volume => volume.Name
        );

    /// <summary>Makes what is not there yet.</summary>
    /// <returns>A rejection if the node has no room for a volume, so that the pod's successor can go to another node.</returns>
    /// <exception cref="RuntimeException">A volume cannot be made; the message names it.</exception>
    public async Task<PodFailure?> PrepareAsync(V1Pod pod, CancellationToken cancel)
    {
        // The runtime would make an empty folder in the place of one that has vanished.
        foreach (var lost in _mounted.Where(v => v.Value.Claim?.Kind == LocalVolumes.Kind && !Path.Exists(v.Value.Path)))
            _mounted.TryRemove(lost);
        var missing = UsedBy(pod).Where(v => !_mounted.ContainsKey(v.Name)).ToList();
        if (missing.Count > 0 && _mounted.IsEmpty)
            _refreshed = (environment.Time.GetTimestamp(), VersionOf(pod));
        try
        {
            await PrepareAllAsync(pod, missing, cancel);
            _atAttachLimitSince = null;
            return null;
        }
        catch (RuntimeException e)
        {
            var isAtLimit = e.InnerException is RuntimeException { IsAttachLimit: true };
            _atAttachLimitSince = isAtLimit ? _atAttachLimitSince ?? environment.Time.GetTimestamp() : null;
            if (_atAttachLimitSince is { } since && environment.Time.GetElapsedTime(since) >= AttachPatience)
                return new PodFailure("VolumeAttachmentLimitExceeded", e.Message).AsRejection();
            environment.Events.Record(pod, null, EventType.Warning, "FailedMount", e.Message);
            // Only a folder that the node has lost is the node's to answer for.
            throw e.InnerException is DirectoryNotFoundException ? e : e.AsPodsOwn();
        }
    }

    /// <summary>Updates what may have changed, if that is due. A volume for which that fails keeps its content.</summary>
    /// <returns>When to call again; null for never.</returns>
    public async Task<TimeSpan?> RefreshAsync(V1Pod pod, CancellationToken cancel)
    {
        var changing = (pod.Spec.Volumes ?? []).Where(v => _mounted.GetValueOrDefault(v.Name) is { NeedsRefresh: true }).ToList();
        if (changing.Count == 0)
            return null;
        var version = VersionOf(pod);
        var hasPodChanged = version != _refreshed.Pod;
        if (!hasPodChanged && UntilRegularRefresh() is { Ticks: > 0 } wait)
            return wait;
        _content.Sharing = hasPodChanged ? null : (environment.SharedReads, _readAt);
        await PrepareAllAsync(pod, changing, cancel);
        _refreshed = (environment.Time.GetTimestamp(), version);
        return UntilRegularRefresh();
    }

    /// <summary>All pods of a node refresh at the full minutes of its monotonic clock, so that they can share their reads.</summary>
    private TimeSpan UntilRegularRefresh()
    {
        var lastMinute = Math.Floor(environment.Time.GetElapsedTime(0, _refreshed.At) / RefreshInterval);
        var left = RefreshInterval * (lastMinute + 1) - environment.Time.GetElapsedTime(0);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <param name="variables">The container's, for <c>subPathExpr</c>.</param>
    public IReadOnlyList<VolumeMount> MountsOf(V1Pod pod, V1Container container, IReadOnlyDictionary<string, string> variables)
    {
        var mounts = (container.VolumeMounts ?? []).Select(Mount).ToList();
        AddNestedMountPoints(pod, mounts);
        return [.. mounts, .. (container.VolumeDevices ?? []).Select(Device)];

        VolumeMount Mount(V1VolumeMount mount, int index)
        {
            var volume = Find(mount.Name, isDevice: false);
            var (source, readOnly) = volume;
            var subPath = mount.SubPathExpr is { Length: > 0 } expression ? ContainerConfigs.Expand(expression, variables) : mount.SubPath;
            if (subPath is { Length: > 0 } path)
            {
                try
                {
                    source = ShowPart(
                        source,
                        path,
                        Path.Combine(environment.Folders.SubPaths(pod.Uid()), mount.Name, container.Name, $"{index}")
                    );
                }
                catch (Exception e) when (IsFailure(e))
                {
                    throw new RuntimeException(
                        $"failed to prepare subPath for volumeMount \"{mount.Name}\" of container \"{container.Name}\": {e.Message}",
                        e
                    );
                }
            }
            return new(
                source,
                mount.MountPath,
                readOnly || mount.ReadOnlyProperty == true,
                mount.MountPropagation is "None" ? null : mount.MountPropagation
            )
            {
                RecursiveReadOnly = IsRecursivelyReadOnly(pod, mount),
                Relabel = volume.Relabel,
            };
        }

        VolumeMount Device(V1VolumeDevice device)
        {
            var (source, readOnly) = Find(device.Name, isDevice: true);
            return new(source, device.DevicePath, readOnly, IsDevice: true);
        }

        MountedVolume Find(string name, bool isDevice) =>
            _mounted.GetValueOrDefault(name) switch
            {
                null => throw new RuntimeException($"container {container.Name} mounts the volume {name}, which the pod does not have"),
                var volume when volume.IsDevice == isDevice => volume,
                { IsDevice: true } => throw new RuntimeException($"volume {name} has volumeMode Block, but is specified in volumeMounts"),
                _ => throw new RuntimeException($"volume {name} has volumeMode Filesystem, but is specified in volumeDevices"),
            };
    }

    /// <inheritdoc cref="EnvFile.ValueOf"/>
    public string? ReadVariable(V1FileKeySelector selector) =>
        _mounted.GetValueOrDefault(selector.VolumeName) is { } volume
            ? EnvFile.ValueOf(volume.Path, selector)
            : throw new RuntimeException($"cannot find the volume \"{selector.VolumeName}\" referenced by FileKeyRef");

    private bool IsRecursivelyReadOnly(V1Pod pod, V1VolumeMount mount)
    {
        if (mount.RecursiveReadOnly is null or "Disabled")
            return false;
        var handler = runtime.FindPodSandbox(pod.Uid())?.Config.RuntimeHandler ?? "";
        var isPossible = runtime.Features?.HasRecursiveReadOnlyMounts(handler) == true;
        return isPossible || mount.RecursiveReadOnly == "IfPossible"
            ? isPossible
            : throw new RuntimeException(
                $"volume \"{mount.Name}\" requested recursive read-only mode, but it is not supported by the runtime"
            );
    }

    /// <summary>A volume may be mounted inside a ConfigMap or the like. That is read-only, so the runtime cannot make the folder.</summary>
    private void AddNestedMountPoints(V1Pod pod, List<VolumeMount> mounts)
    {
        const int MostLevels = 8;
        var written = (pod.Spec.Volumes ?? [])
            .Where(v => v is not { ConfigMap: null, Secret: null, DownwardAPI: null, Projected: null })
            .Select(v => _mounted.GetValueOrDefault(v.Name)?.Path)
            .ToHashSet();
        try
        {
            var sources = mounts.ToLookup(m => Path.GetFullPath(m.ContainerPath, "/").TrimEnd('/'), m => m.HostPath);
            foreach (var inner in sources.Select(mount => mount.Key))
            {
                var outer = Path.GetDirectoryName(inner);
                for (var level = 1; level < MostLevels && outer is not null && !sources.Contains(outer); level++)
                    outer = Path.GetDirectoryName(outer);
                if (outer is not null && sources[outer].LastOrDefault() is { } folder && written.Contains(folder))
                    new AtomicFolder(folder, environment.Time).AddMountPoint(Path.GetRelativePath(outer, inner));
            }
        }
        catch (Exception e) when (e is ArgumentException || IsFailure(e))
        {
            throw new RuntimeException($"unable to create nested volume mountpoints: {e.Message}", e);
        }
    }

    /// <summary>As upstream, a change to the pod refreshes its volumes at once. So does the end of its tokens.</summary>
    private string VersionOf(V1Pod pod) =>
        JsonCodec.Api.Serialize(
            new V1ObjectMeta
            {
                Generation = pod.Generation(),
                Labels = pod.Labels(),
                Annotations = pod.Annotations(),
            }
        ) + environment.Objects.OwnRevocations;

    private static bool IsFailure(Exception e) => e.IsHttpFailure || e is RuntimeException or IOException or UnauthorizedAccessException;

    private async Task PrepareAllAsync(V1Pod pod, List<V1Volume> volumes, CancellationToken cancel)
    {
        try
        {
            foreach (var volume in volumes)
                await PrepareAsync(pod, volume, cancel);
        }
        finally
        {
            _content.ForgetObjects();
            _content.Sharing = null;
            if (volumes.Count > 0)
                _readAt = environment.Time.GetTimestamp();
        }
    }

    private async Task PrepareAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        var started = environment.Time.GetTimestamp();
        try
        {
            _mounted[volume.Name] = await SetUpAsync(pod, volume, cancel);
            Record("success");
        }
        catch (Exception e) when (IsFailure(e))
        {
            Record("fail-unknown");
            var message = $"MountVolume.SetUp failed for volume \"{volume.Name}\" : {e.ApiMessage}";
            if (!_mounted.ContainsKey(volume.Name))
                throw new RuntimeException(message, e);
            // Its containers keep the old content, even across restarts.
            environment.Events.Record(pod, null, EventType.Warning, "FailedMount", message);
            _logger.LogWarning("Failed to refresh volume {Volume} of pod {Pod}: {Error}", volume.Name, pod.Metadata.Name, e.ApiMessage);
        }

        void Record(string status) =>
            KubeletMetrics
                .StorageOperations.WithLabels(PluginOf(volume, _mounted.GetValueOrDefault(volume.Name)), "volume_mount", status)
                .Observe(environment.Time.GetElapsedTime(started).TotalSeconds);
    }

    private async Task<MountedVolume> SetUpAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        return volume switch
        {
            { HostPath: { } host } => environment.HostPaths.SetUp(host),
            { EmptyDir: { } empty } => SetUpEmptyDir(pod, empty, Folder("empty-dir")),
            { ConfigMap: not null } => await WriteAsync(pod, volume, Folder("configmap"), cancel),
            { Secret: not null } => await WriteAsync(pod, volume, Folder("secret"), cancel),
            { DownwardAPI: not null } => await WriteAsync(pod, volume, Folder("downward-api"), cancel),
            { Projected: not null } => await WriteAsync(pod, volume, Folder("projected"), cancel),
            { Nfs: { } nfs } => await environment.Nfs.SetUpAsync(Folder(NfsVolumes.Kind), nfs, [], readOnly: false, cancel),
            { Image: not null } => await MountImageAsync(pod, volume, Folder(PodFolders.Image), cancel),
            { PersistentVolumeClaim: not null } or { Ephemeral: not null } or { Csi: not null } => environment.Volumes is { } manager
            && !pod.IsStatic
                ? await manager.SetUpAsync(pod, volume, cancel)
                : throw new RuntimeException("static pods cannot use claims or CSI volumes"),
            _ => throw new RuntimeException("volumes of this type are not supported: use a CSI driver for it"),
        };

        string Folder(string kind) => environment.Folders.Volume(pod.Uid(), kind, volume.Name);
    }

    private async Task<MountedVolume> WriteAsync(V1Pod pod, V1Volume volume, string folder, CancellationToken cancel)
    {
        var mounted = new MountedVolume(folder, ReadOnly: true) { NeedsRefresh = true, Relabel = true };
        if (AtomicFolder.IsWritten(folder))
            _mounted[volume.Name] = mounted; // By an earlier kubelet, perhaps. It stays usable if the refresh fails.
        Directory.CreateDirectory(folder);
        // Secrets and tokens never touch a disk.
        if (volume.ConfigMap is null)
            Mounts.Memory(folder, MemorySize(pod, null, environment.Admission?.Allocatable));
        else if (!AtomicFolder.IsWritten(folder))
            File.SetUnixFileMode(folder, ForEveryone);
        new AtomicFolder(folder, environment.Time).Write(await _content.ReadAsync(pod, volume, cancel), pod.Spec.SecurityContext?.FsGroup);
        _content.Written(volume);
        return mounted;
    }

    /// <summary>The bytes of a tmpfs: the least of its own limit, the pod's, and what the node has for pods.</summary>
    internal static long? MemorySize(V1Pod pod, ResourceQuantity? sizeLimit, IDictionary<string, ResourceQuantity>? allocatable)
    {
        long?[] limits =
        [
            sizeLimit is null ? null : (long)Math.Ceiling(sizeLimit.ToDouble()),
            PodResources.Limit(pod, PodResources.Memory),
            PodResources.Amount(allocatable, PodResources.Memory),
        ];
        return limits.Where(limit => limit > 0).Min();
    }

    private MountedVolume SetUpEmptyDir(V1Pod pod, V1EmptyDirVolumeSource empty, string folder)
    {
        var isHuge = empty.Medium?.Split('-')[0] == "HugePages";
        if (empty.Medium is not (null or "" or "Memory") && !isHuge)
            throw new RuntimeException($"the medium {empty.Medium} is not supported");
        Directory.CreateDirectory(folder);
        if (empty.Medium == "Memory")
            Mounts.Memory(folder, MemorySize(pod, empty.SizeLimit, environment.Admission?.Allocatable));
        else if (isHuge)
            Mounts.HugePages(folder, Nodes.HugePages.PageSize(pod, empty.Medium!));
        // Once it is in use, its permissions are the pod's business.
        if (!Directory.EnumerateFileSystemEntries(folder).Any())
        {
            // A tmpfs is open to everyone already, and has the sticky bit.
            if (empty.Medium != "Memory")
                File.SetUnixFileMode(folder, ForEveryone);
            VolumeOwner.Give(folder, pod, environment, CancellationToken.None);
        }
        return new(folder) { Relabel = true, Measure = empty.Medium == "Memory" ? VolumeUsage.OfFileSystem(folder) : null };
    }

    private async Task<MountedVolume> MountImageAsync(V1Pod pod, V1Volume volume, string folder, CancellationToken cancel)
    {
        if (runtime is not { Images: { } images, ImageMounts: { } mounts })
            throw new RuntimeException($"image volumes need containerd, and this node uses {runtime.Name}");
        if (!MountTable.Contains(folder))
        {
            _puller ??= new(environment, images);
            var wanted = new V1Container
            {
                Name = volume.Name,
                Image = volume.Image.Reference,
                ImagePullPolicy = volume.Image.PullPolicy,
            };
            var (image, missing) = await _puller.GetAsync(pod, wanted, cancel);
            await mounts.MountAsync(image ?? throw new RuntimeException($"{missing!.Reason}: {missing.Message}"), folder, cancel);
        }
        return new(folder, ReadOnly: true);
    }

    /// <summary>Mounts a volume's subpath at a location that only the kubelet can change, and returns that location.</summary>
    private static string ShowPart(string folder, string path, string target)
    {
        if (Path.IsPathRooted(path) || path.Split('/').Contains(".."))
            throw new RuntimeException($"subPath \"{path}\" leads out of its volume");
        // A restarted container gets the path's current target.
        MountTable.Unmount(target);
        if (Directory.Exists(target))
            Directory.Delete(target);
        else if (File.Exists(target))
            File.Delete(target);
        Mounts.BindBeneath(folder, path, target);
        return target;
    }
}
