using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Volumes;
using Ballast.ControllerManager.VolumeBinding;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeExpansion;

/// <summary>Hands claims that ask for more than they have over to the resizer of their volume's driver.</summary>
public sealed class VolumeExpansionController(ControllerContext context)
    : ObjectController<V1PersistentVolumeClaim>(context, "volume_expand", workers: 10)
{
    private readonly ResourceClient<V1PersistentVolume> _volumes = context.Client.Resources<V1PersistentVolume>();

    private protected override bool Concerns(V1PersistentVolumeClaim? old, V1PersistentVolumeClaim now) =>
        WantsMore(now) && (old is null || !WantsMore(old) || now.Size > old.Size);

    private protected override async Task SyncAsync(V1PersistentVolumeClaim claim, CancellationToken cancel)
    {
        if (!WantsMore(claim))
            return;
        var volume = await _volumes.GetAsync(null, claim.Spec.VolumeName, cancel);
        if (volume.Spec.ClaimRef?.Uid != claim.Metadata.Uid)
            throw new InvalidOperationException($"persistent Volume is not bound to PVC being updated : {ObjectKey.Of(claim)}");
        if (Provisioners.FormerlyBuiltIn(volume) is not { } former)
        {
            Emit(claim, "waiting for an external controller to expand this PVC");
            return;
        }
        Emit(claim, $"CSI migration enabled for {former}; waiting for external resizer to expand the pvc");
        var resizer = Provisioners.External(former)!;
        if (claim.Metadata.Annotation(StorageAnnotations.Resizer) != resizer)
            await Client.MergePatchAsync(
                claim.Metadata.NamespaceProperty,
                claim.Metadata.Name,
                new V1PersistentVolumeClaim
                {
                    Metadata = new()
                    {
                        Uid = claim.Metadata.Uid,
                        Annotations = new Dictionary<string, string> { [StorageAnnotations.Resizer] = resizer },
                    },
                },
                cancel,
                "status"
            );
    }

    /// <summary>It has a volume, and asks for a larger one.</summary>
    private static bool WantsMore(V1PersistentVolumeClaim claim) =>
        claim.Status?.Phase == "Bound" && claim.Size > VolumeClaims.Storage(claim.Status.Capacity);

    private void Emit(V1PersistentVolumeClaim claim, string message) =>
        Context.Events.Event(claim, EventType.Normal, "ExternalExpanding", message);
}
