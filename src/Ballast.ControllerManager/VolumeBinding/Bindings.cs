using Ballast.ApiMachinery.Quantities;
using Ballast.Client;
using Ballast.Client.Volumes;
using Ballast.ControllerManager.Expectations;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeBinding;

/// <summary>Writes the bindings between volumes and claims. Writes take effect immediately, ahead of the caches.</summary>
internal sealed class Bindings(ControllerContext context)
{
    private readonly ResourceClient<V1PersistentVolumeClaim> _claimClient = context.Client.Resources<V1PersistentVolumeClaim>();
    private readonly ResourceClient<V1PersistentVolume> _volumeClient = context.Client.Resources<V1PersistentVolume>();

    public NewestVersions<V1PersistentVolumeClaim> Claims { get; } = new(context.Informers.For<V1PersistentVolumeClaim>());

    public NewestVersions<V1PersistentVolume> Volumes { get; } = new(context.Informers.For<V1PersistentVolume>());

    /// <summary>Completes the binding from wherever it is. The volume is first: once it names the claim, no other can have it.</summary>
    public async Task BindAsync(V1PersistentVolume volume, V1PersistentVolumeClaim claim, CancellationToken cancel)
    {
        if (volume.Spec.ClaimRef?.Uid != claim.Metadata.Uid)
            volume = await UpdateAsync(volume.ReservedFor(claim), cancel);
        volume = await SetPhaseAsync(volume, "Bound", "", cancel);
        if (claim.Spec.VolumeName != volume.Metadata.Name || claim.Metadata.Annotation(StorageAnnotations.BindCompleted) is null)
            claim = await UpdateAsync(Bound(claim, volume.Metadata.Name), cancel);
        await ReportAsync(claim, BoundStatus(claim, volume), cancel);
    }

    /// <summary>Undoes a binding to a claim that has another volume. A manual reservation stays.</summary>
    public async Task UnbindAsync(V1PersistentVolume volume, CancellationToken cancel)
    {
        var isOurs = volume.Metadata.Annotation(StorageAnnotations.BoundByController) is not null;
        var free = volume with
        {
            Metadata = volume.Metadata.Without(StorageAnnotations.BoundByController),
            Spec = volume.Spec with { ClaimRef = isOurs ? null : volume.Spec.ClaimRef with { Uid = null } },
        };
        await SetPhaseAsync(await UpdateAsync(free, cancel), "Available", "", cancel);
    }

    public async Task<V1PersistentVolume> SetPhaseAsync(V1PersistentVolume volume, string phase, string message, CancellationToken cancel)
    {
        if (volume.Status?.Phase == phase)
            return volume;
        var status = (volume.Status ?? new()) with { Phase = phase, Message = message };
        return Volumes.Wrote(await _volumeClient.UpdateStatusAsync(volume with { Status = status }, cancel));
    }

    /// <summary>Marks a claim as unbound and clears its volume-derived fields.</summary>
    /// <returns>True if anything changed.</returns>
    public Task<bool> SetUnboundAsync(V1PersistentVolumeClaim claim, string phase, CancellationToken cancel) =>
        ReportAsync(
            claim,
            (claim.Status ?? new()) with
            {
                Phase = phase,
                AccessModes = null,
                Capacity = null,
                CurrentVolumeAttributesClassName = null,
            },
            cancel
        );

    public async Task<V1PersistentVolumeClaim> UpdateAsync(V1PersistentVolumeClaim claim, CancellationToken cancel) =>
        Claims.Wrote(await _claimClient.UpdateAsync(claim, cancel));

    private async Task<V1PersistentVolume> UpdateAsync(V1PersistentVolume volume, CancellationToken cancel) =>
        Volumes.Wrote(await _volumeClient.UpdateAsync(volume, cancel));

    private async Task<bool> ReportAsync(V1PersistentVolumeClaim claim, V1PersistentVolumeClaimStatus status, CancellationToken cancel)
    {
        if (Json.Same(claim.Status, status))
            return false;
        Claims.Wrote(await _claimClient.UpdateStatusAsync(claim with { Status = status }, cancel));
        return true;
    }

    private static V1PersistentVolumeClaim Bound(V1PersistentVolumeClaim claim, string volume)
    {
        var metadata = claim.Metadata.With(StorageAnnotations.BindCompleted, "yes");
        return claim with
        {
            Metadata = claim.Spec.VolumeName == volume ? metadata : metadata.With(StorageAnnotations.BoundByController, "yes"),
            Spec = claim.Spec with { VolumeName = volume },
        };
    }

    /// <remarks>
    /// Capacity and attributes are the volume's at the moment of binding; later whoever resizes or modifies it reports them.
    /// </remarks>
    private static V1PersistentVolumeClaimStatus BoundStatus(V1PersistentVolumeClaim claim, V1PersistentVolume volume)
    {
        var status = (claim.Status ?? new()) with { AccessModes = volume.Spec.AccessModes };
        if (status.Phase == "Bound")
            return status;
        var formerSize = volume.Metadata.Annotation(StorageAnnotations.PreResizeCapacity);
        return status with
        {
            Phase = "Bound",
            Capacity = Quantity.TryParse(formerSize, out _)
                ? new Dictionary<string, ResourceQuantity> { ["storage"] = new(formerSize) }
                : volume.Spec.Capacity,
            CurrentVolumeAttributesClassName =
                status.Phase == "Lost" ? status.CurrentVolumeAttributesClassName : volume.Spec.VolumeAttributesClassName,
        };
    }
}
