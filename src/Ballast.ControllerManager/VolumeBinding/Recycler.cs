using Ballast.Client;
using Ballast.Client.Volumes;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeBinding;

/// <summary>Empties released NFS and hostPath volumes that have the deprecated policy <c>Recycle</c>, each with a pod.</summary>
internal sealed class Recycler(ApiClient client)
{
    private const string Namespace = "default";
    private const string ClaimAnnotation = "ballast.dev/recycled-claim";
    private const string Image = "registry.k8s.io/build-image/debian-base:bookworm-v1.0.4";

    private readonly ResourceClient<V1Pod> _pods = client.Resources<V1Pod>();

    public static bool Handles(V1PersistentVolume volume) => volume.Spec is { Nfs: not null } or { HostPath: not null };

    /// <summary>Starts the pod. One that has failed, or is from an earlier release, is deleted: the next call starts another.</summary>
    /// <returns>The status that the pod ended with; null if it has not.</returns>
    public async Task<V1PodStatus?> RunAsync(V1PersistentVolume volume, CancellationToken cancel)
    {
        var wanted = PodFor(volume);
        if (await _pods.FindAsync(Namespace, wanted.Name(), cancel) is not { } pod)
        {
            // Never destroy data based on the cache: the volume may have a new claim by now.
            var newest = await client.Resources<V1PersistentVolume>().FindAsync(null, volume.Name(), cancel);
            if (newest?.Metadata.ResourceVersion == volume.Metadata.ResourceVersion)
                await _pods.CreateAsync(wanted, cancel);
            return null;
        }
        var isCurrent = !pod.IsTerminating && pod.GetAnnotation(ClaimAnnotation) == volume.Spec.ClaimRef.Uid;
        if (!isCurrent || pod.Status?.Phase == "Failed")
            await _pods.TryDeleteAsync(pod, cancel);
        return isCurrent && pod.IsTerminal ? pod.Status : null;
    }

    /// <summary>The volume is free or in use again: its pod must go, finished or not.</summary>
    public async Task DismissAsync(V1PersistentVolume volume, CancellationToken cancel)
    {
        if (volume.Spec.PersistentVolumeReclaimPolicy == "Recycle" && await _pods.FindAsync(Namespace, NameFor(volume), cancel) is { } pod)
            await _pods.TryDeleteAsync(pod, cancel);
    }

    private static string NameFor(V1PersistentVolume volume) => "recycler-for-" + volume.Name();

    private static V1Pod PodFor(V1PersistentVolume volume) =>
        new()
        {
            Metadata = new()
            {
                Name = NameFor(volume),
                Annotations = new Dictionary<string, string> { [ClaimAnnotation] = volume.Spec.ClaimRef.Uid },
                NamespaceProperty = Namespace,
                OwnerReferences = [volume.NewControllerReference() with { BlockOwnerDeletion = null }],
            },
            Spec = new()
            {
                RestartPolicy = "Never",
                ActiveDeadlineSeconds = Math.Clamp(30 * (volume.Size.Value >> 30), 300, int.MaxValue),
                Affinity = new()
                {
                    NodeAffinity = new() { RequiredDuringSchedulingIgnoredDuringExecution = volume.Spec.NodeAffinity?.Required },
                },
                Volumes =
                [
                    new()
                    {
                        Name = "vol",
                        Nfs = volume.Spec.Nfs,
                        HostPath = volume.Spec.HostPath,
                    },
                ],
                Containers =
                [
                    new()
                    {
                        Name = "pv-recycler",
                        Image = Image,
                        Command = ["find", "/scrub", "-mindepth", "1", "-delete"],
                        VolumeMounts = [new() { Name = "vol", MountPath = "/scrub" }],
                    },
                ],
            },
        };
}
