using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>
/// The volumes of one pod: makes them, keeps those up to date that show objects of the API, and says where containers see them.
/// </summary>
/// <remarks>Called by the pod's worker only.</remarks>
internal sealed class PodVolumes(string podFolder, IClusterObjects objects, TimeProvider time, ILogger logger)
{
    /// <summary>How long a change of a ConfigMap or a Secret may take to be seen; upstream's period.</summary>
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    private readonly VolumeContent _content = new(objects, time);
    private long? _written;

    /// <summary>Makes what is not there yet, and refreshes what may have changed.</summary>
    /// <returns>When to call again; null for never.</returns>
    /// <exception cref="RuntimeException">A volume cannot be made; the message names it.</exception>
    public async Task<TimeSpan?> PrepareAsync(V1Pod pod, CancellationToken cancel)
    {
        var volumes = pod.Spec.Volumes ?? [];
        if (_written is { } since && time.GetElapsedTime(since) < RefreshInterval)
            return volumes.Any(VolumeContent.Has) ? RefreshInterval - time.GetElapsedTime(since) : null;
        foreach (var volume in volumes)
        {
            try
            {
                await PrepareAsync(pod, volume, cancel);
            }
            catch (RuntimeException e) when (IsWritten(volume))
            {
                // Its containers go on with what they have, and start again with it.
                logger.LogWarning("Volume {Volume} of pod {Pod} is not refreshed: {Error}", volume.Name, pod.Metadata.Name, e.Message);
            }
            catch (Exception e) when (e is RuntimeException or IOException or UnauthorizedAccessException)
            {
                throw new RuntimeException($"MountVolume.SetUp failed for volume \"{volume.Name}\" : {e.Message}", e);
            }
        }
        _written = time.GetTimestamp();
        return volumes.Any(VolumeContent.Has) ? RefreshInterval : null;
    }

    /// <param name="expand">Replaces <c>$(NAME)</c> by the container's variables.</param>
    public IReadOnlyList<VolumeMount> MountsOf(V1Pod pod, V1Container container, Func<string, string> expand)
    {
        List<VolumeMount> mounts = [];
        foreach (var (index, mount) in (container.VolumeMounts ?? []).Index())
        {
            var volume = pod.Spec.Volumes?.FirstOrDefault(v => v.Name == mount.Name)
                ?? throw new RuntimeException($"container {container.Name} mounts the volume {mount.Name}, which the pod does not have");
            var source = volume.HostPath?.Path ?? FolderOf(volume);
            var path = mount.SubPathExpr is { Length: > 0 } expression ? expand(expression) : mount.SubPath;
            if (!string.IsNullOrEmpty(path))
            {
                var target = Path.Combine(podFolder, "volume-subpaths", volume.Name, container.Name, $"{index}");
                try
                {
                    ShowPart(source, path, target);
                }
                catch (Exception e) when (e is RuntimeException or IOException or UnauthorizedAccessException)
                {
                    throw new RuntimeException(
                        $"failed to prepare subPath for volumeMount \"{mount.Name}\" of container \"{container.Name}\": {e.Message}",
                        e
                    );
                }
                source = target;
            }
            mounts.Add(
                new(
                    source,
                    mount.MountPath,
                    mount.ReadOnlyProperty == true || VolumeContent.Has(volume),
                    mount.MountPropagation is "None" ? null : mount.MountPropagation
                )
            );
        }
        return mounts;
    }

    private bool IsWritten(V1Volume volume) => VolumeContent.Has(volume) && AtomicFolder.IsWritten(FolderOf(volume));

    /// <summary>Upstream's: <c>volumes/kubernetes.io~KIND/NAME</c>.</summary>
    private string FolderOf(V1Volume volume)
    {
        var kind =
            volume.EmptyDir is not null ? "empty-dir"
            : volume.ConfigMap is not null ? "configmap"
            : volume.Secret is not null ? "secret"
            : volume.DownwardAPI is not null ? "downward-api"
            : volume.Projected is not null ? "projected"
            : throw new RuntimeException("volumes of this type are not supported");
        return PodFolders.Volume(podFolder, kind, volume.Name);
    }

    private async Task PrepareAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        if (volume.HostPath is { } host)
        {
            HostPaths.Prepare(host);
            return;
        }
        var folder = FolderOf(volume);
        var isNew = !Directory.Exists(folder);
        Directory.CreateDirectory(folder);
        var group = pod.Spec.SecurityContext?.FsGroup;
        if (volume.EmptyDir is not { } empty)
        {
            // Secrets and tokens are on no disk.
            Mounts.Memory(folder, size: null);
            new AtomicFolder(folder, time).Write(await _content.ReadAsync(pod, volume, cancel), group);
            return;
        }
        if (empty.Medium == "Memory")
            Mounts.Memory(folder, (long?)empty.SizeLimit?.ToDecimal());
        else if (!string.IsNullOrEmpty(empty.Medium))
            throw new RuntimeException($"the medium {empty.Medium} is not supported");
        if (!isNew)
            return;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        if (group is { } id)
            VolumeOwner.Give(folder, id, writable: true);
    }

    /// <summary>Shows the part of a volume at a place where nobody but the kubelet can change what it is.</summary>
    private static void ShowPart(string folder, string path, string target)
    {
        if (Path.IsPathRooted(path) || path.Split('/').Contains(".."))
            throw new RuntimeException($"subPath \"{path}\" leads out of its volume");
        // A container that starts again gets what is there now.
        Mounts.RemoveBelow(target);
        if (Directory.Exists(target))
            Directory.Delete(target);
        else if (File.Exists(target))
            File.Delete(target);
        Mounts.BindBeneath(folder, path, target);
    }
}
