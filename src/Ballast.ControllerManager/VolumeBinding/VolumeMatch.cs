using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Volumes;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeBinding;

/// <summary>Which volume a claim gets. No I/O.</summary>
internal static class VolumeMatch
{
    /// <summary>
    /// The volume that is nearest to what the claim asks for: with the fewest extra access modes, then one that is reserved for it, then
    /// the smallest. Null if none will do.
    /// </summary>
    /// <param name="claim">Without a volume so far.</param>
    /// <param name="volumes">The candidate volumes.</param>
    /// <param name="reservedOnly">The scheduler chooses among the others, once it has a pod.</param>
    public static V1PersistentVolume? Best(V1PersistentVolumeClaim claim, IEnumerable<V1PersistentVolume> volumes, bool reservedOnly)
    {
        var selector = claim.Spec.Selector is null ? null : LabelSelector.From(claim.Spec.Selector);
        return volumes
            .Where(v => v.Size >= claim.Size && v.HasModeOf(claim) && v.HasAccessModesOf(claim) && v.Metadata.DeletionTimestamp is null)
            .Where(v =>
                v.IsFor(claim) || (!reservedOnly && IsFree(v) && selector?.Matches(v.Metadata.Labels) != false && v.HasClassesOf(claim))
            )
            .OrderBy(v => v.Spec.AccessModes.Distinct().Count())
            .ThenByDescending(v => v.IsFor(claim))
            .ThenBy(v => v.Size)
            .ThenBy(v => v.Metadata.Name, StringComparer.Ordinal)
            .FirstOrDefault();
    }

    /// <summary>Why a volume that the claim names cannot be bound to it; null if it can.</summary>
    public static string? Mismatch(V1PersistentVolume volume, V1PersistentVolumeClaim claim) =>
        volume.Metadata.DeletionTimestamp is not null ? $"the volume is marked for deletion \"{volume.Metadata.Name}\""
        : volume.Size < claim.Size ? "requested PV is too small"
        : volume.ClassName != claim.ClassName ? "storageClassName does not match"
        : !volume.HasClassesOf(claim) ? "volumeAttributesClassName does not match"
        : !volume.HasModeOf(claim) ? "incompatible volumeMode"
        : !volume.HasAccessModesOf(claim) ? "incompatible accessMode"
        : null;

    private static bool IsFree(V1PersistentVolume volume) => volume.Spec.ClaimRef is null && volume.Status?.Phase == "Available";
}
