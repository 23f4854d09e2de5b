using Ballast.Client.Volumes;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeBinding;

/// <summary>Provisioners create and delete volumes. They are always external drivers, never this process.</summary>
internal static class Provisioners
{
    private const string BuiltIn = "kubernetes.io/";

    /// <summary>Former in-tree drivers and their CSI replacements.</summary>
    private static readonly Dictionary<string, string> Successors = new()
    {
        [BuiltIn + "aws-ebs"] = "ebs.csi.aws.com",
        [BuiltIn + "azure-disk"] = "disk.csi.azure.com",
        [BuiltIn + "azure-file"] = "file.csi.azure.com",
        [BuiltIn + "cinder"] = "cinder.csi.openstack.org",
        [BuiltIn + "gce-pd"] = "pd.csi.storage.gke.io",
        [BuiltIn + "portworx-volume"] = "pxd.portworx.com",
        [BuiltIn + "vsphere-volume"] = "csi.vsphere.vmware.com",
    };

    /// <summary>The driver that a StorageClass's provisioner means today; null if there is none.</summary>
    public static string? External(string provisioner) =>
        Successors.TryGetValue(provisioner, out var successor) ? successor
        : provisioner.StartsWith(BuiltIn, StringComparison.Ordinal) ? null
        : provisioner;

    /// <summary>
    /// The removed in-tree driver that the volume was created for, as <see cref="External"/> knows it; null for every other volume.
    /// </summary>
    public static string? FormerlyBuiltIn(V1PersistentVolume volume) =>
        volume.Spec switch
        {
            { AwsElasticBlockStore: not null } => BuiltIn + "aws-ebs",
            { AzureDisk: not null } => BuiltIn + "azure-disk",
            { AzureFile: not null } => BuiltIn + "azure-file",
            { Cinder: not null } => BuiltIn + "cinder",
            { GcePersistentDisk: not null } => BuiltIn + "gce-pd",
            { PortworxVolume: not null } => BuiltIn + "portworx-volume",
            { VsphereVolume: not null } => BuiltIn + "vsphere-volume",
            _ => null,
        };

    /// <summary>True if a driver deletes the volume once it is released.</summary>
    public static bool Deletes(V1PersistentVolume volume) =>
        volume.Metadata.Annotation(StorageAnnotations.ProvisionedBy) is { Length: > 0 } provisioner
            ? External(provisioner) is not null
            : volume.Spec.Csi is not null || volume.Metadata.Annotation(StorageAnnotations.MigratedTo) is not null;
}
