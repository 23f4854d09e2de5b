using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.Client.Volumes;

/// <summary>The rules for pairing volumes with claims on which binder and scheduler must agree. No I/O.</summary>
public static class VolumePairing
{
    extension(V1PersistentVolume volume)
    {
        public string ClassName => volume.Metadata.Annotation(StorageAnnotations.BetaClass) ?? volume.Spec.StorageClassName ?? "";

        public Quantity Size => VolumeClaims.Storage(volume.Spec.Capacity);

        public bool HasModeOf(V1PersistentVolumeClaim claim) =>
            (volume.Spec.VolumeMode ?? "Filesystem") == (claim.Spec.VolumeMode ?? "Filesystem");

        public bool HasClassesOf(V1PersistentVolumeClaim claim) =>
            volume.ClassName == claim.ClassName
            && (volume.Spec.VolumeAttributesClassName ?? "") == (claim.Spec.VolumeAttributesClassName ?? "");

        public bool HasAccessModesOf(V1PersistentVolumeClaim claim) =>
            !(claim.Spec.AccessModes ?? []).Except(volume.Spec.AccessModes ?? []).Any();

        /// <summary>The volume is reserved for the claim, or bound to it.</summary>
        public bool IsFor(V1PersistentVolumeClaim claim) =>
            volume.Spec.ClaimRef is { } owner
            && owner.Name == claim.Metadata.Name
            && owner.NamespaceProperty == claim.Metadata.NamespaceProperty
            && (string.IsNullOrEmpty(owner.Uid) || owner.Uid == claim.Metadata.Uid);

        /// <summary>Reserved for this claim and no other. The controller manager completes the binding.</summary>
        public V1PersistentVolume ReservedFor(V1PersistentVolumeClaim claim)
        {
            if (volume.Spec.ClaimRef?.Uid == claim.Metadata.Uid)
                return volume;
            return volume with
            {
                // A manually reserved volume stays under the user's control.
                Metadata = volume.IsFor(claim) ? volume.Metadata : volume.Metadata.With(StorageAnnotations.BoundByController, "yes"),
                Spec = volume.Spec with
                {
                    ClaimRef = new()
                    {
                        ApiVersion = "v1",
                        Kind = "PersistentVolumeClaim",
                        Name = claim.Metadata.Name,
                        NamespaceProperty = claim.Metadata.NamespaceProperty,
                        Uid = claim.Metadata.Uid,
                        ResourceVersion = claim.Metadata.ResourceVersion,
                    },
                },
            };
        }
    }
}
