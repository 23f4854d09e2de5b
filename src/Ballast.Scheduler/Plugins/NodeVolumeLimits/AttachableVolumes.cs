using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.NodeVolumeLimits;

/// <summary>A volume that a CSI driver attaches to nodes.</summary>
internal sealed record AttachableVolume(string Driver, string Handle);

/// <summary>
/// Which volumes of a pod CSI drivers attach. Those of drivers that were once part of Kubernetes count for their successors.
/// </summary>
internal sealed class AttachableVolumes(SharedInformerFactory informers)
{
    private static readonly Dictionary<string, string> Successors = new()
    {
        ["kubernetes.io/aws-ebs"] = "ebs.csi.aws.com",
        ["kubernetes.io/azure-disk"] = "disk.csi.azure.com",
        ["kubernetes.io/cinder"] = "cinder.csi.openstack.org",
        ["kubernetes.io/gce-pd"] = "pd.csi.storage.gke.io",
        ["kubernetes.io/portworx-volume"] = "pxd.portworx.com",
    };

    private readonly Store<V1PersistentVolume> _volumes = informers.For<V1PersistentVolume>().Store;
    private readonly Store<V1StorageClass> _classes = informers.For<V1StorageClass>().Store;

    public Store<V1PersistentVolumeClaim> Claims { get; } = informers.For<V1PersistentVolumeClaim>().Store;

    /// <summary>An upper bound, computed without reading any claim.</summary>
    public static int MostOf(PodInfo pod)
    {
        var count = pod.Claims.Count;
        foreach (var volume in pod.Pod.Spec.Volumes ?? [])
            if (Inline(volume) is not null)
                count++;
        return count;
    }

    public IEnumerable<AttachableVolume> Of(PodInfo pod)
    {
        foreach (var wanted in pod.Claims)
            if (Claims.Get(pod.Namespace, wanted.Name) is { } claim && (!wanted.IsEphemeral || pod.Owns(claim)) && Of(claim) is { } volume)
                yield return volume;
        foreach (var volume in pod.Pod.Spec.Volumes ?? [])
            if (Inline(volume) is { } inline)
                yield return inline;
    }

    public AttachableVolume? Of(V1VolumeAttachment attachment) =>
        attachment.Spec.Source.PersistentVolumeName is { } name && _volumes.Get("", name)?.Spec.Csi is { } source
            ? new(attachment.Spec.Attacher, source.VolumeHandle)
            : null;

    private AttachableVolume? Of(V1PersistentVolumeClaim claim)
    {
        if (!string.IsNullOrEmpty(claim.Spec.VolumeName) && _volumes.Get("", claim.Spec.VolumeName) is { } volume)
            return Of(volume.Spec);
        // There is no volume yet; the class names its provisioner.
        return _classes.Get("", claim.ClassName)?.Provisioner is { Length: > 0 } provisioner
            ? new(Successors.GetValueOrDefault(provisioner, provisioner), $"claim {claim.Metadata.NamespaceProperty}/{claim.Metadata.Name}")
            : null;
    }

    private static AttachableVolume? Of(V1PersistentVolumeSpec volume) =>
        volume switch
        {
            { Csi: { } csi } => new(csi.Driver, csi.VolumeHandle),
            { AwsElasticBlockStore: { } disk } => Former("kubernetes.io/aws-ebs", disk.VolumeID),
            { AzureDisk: { } disk } => Former("kubernetes.io/azure-disk", disk.DiskURI),
            { Cinder: { } disk } => Former("kubernetes.io/cinder", disk.VolumeID),
            { GcePersistentDisk: { } disk } => Former("kubernetes.io/gce-pd", disk.PdName),
            { PortworxVolume: { } disk } => Former("kubernetes.io/portworx-volume", disk.VolumeID),
            _ => null,
        };

    private static AttachableVolume? Inline(V1Volume volume) =>
        volume switch
        {
            { AwsElasticBlockStore: { } disk } => Former("kubernetes.io/aws-ebs", disk.VolumeID),
            { AzureDisk: { } disk } => Former("kubernetes.io/azure-disk", disk.DiskURI),
            { Cinder: { } disk } => Former("kubernetes.io/cinder", disk.VolumeID),
            { GcePersistentDisk: { } disk } => Former("kubernetes.io/gce-pd", disk.PdName),
            { PortworxVolume: { } disk } => Former("kubernetes.io/portworx-volume", disk.VolumeID),
            _ => null,
        };

    private static AttachableVolume Former(string plugin, string handle) => new(Successors[plugin], handle);
}
