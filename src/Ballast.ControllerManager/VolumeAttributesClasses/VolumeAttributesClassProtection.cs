using Ballast.Client.Informers;
using Ballast.ControllerManager.Protection;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeAttributesClasses;

/// <summary>Holds a VolumeAttributesClass that is being deleted as long as a volume or a claim uses or requests it.</summary>
public sealed class VolumeAttributesClassProtection : ProtectionController<V1VolumeAttributesClass>
{
    private readonly IIndex<V1PersistentVolumeClaim> _claims;
    private readonly IIndex<V1PersistentVolume> _volumes;

    public VolumeAttributesClassProtection(ControllerContext context)
        : base(context, "volumeattributesclass_protection", "kubernetes.io/vac-protection")
    {
        var claims = context.Informers.For<V1PersistentVolumeClaim>();
        var volumes = context.Informers.For<V1PersistentVolume>();
        _claims = claims.Store.AddIndex("volumeAttributesClass", ClassesOf);
        _volumes = volumes.Store.AddIndex("volumeAttributesClass", v => [v.Spec.VolumeAttributesClassName ?? ""]);
        claims.AddHandler(null, (old, _) => OnLeft(ClassesOf(old)), gone => OnLeft(ClassesOf(gone)));
        volumes.AddHandler(
            null,
            (old, _) => OnLeft([old.Spec.VolumeAttributesClassName]),
            gone => OnLeft([gone.Spec.VolumeAttributesClassName])
        );
    }

    private void OnLeft(IEnumerable<string?> names)
    {
        foreach (var name in names)
        {
            if (Items.Get("", name ?? "") is { Metadata.DeletionTimestamp: not null } item)
                Released(item);
        }
    }

    private protected override Func<V1VolumeAttributesClass, Task<bool>> UsageIn(string ns, CancellationToken cancel) =>
        item => Task.FromResult(_claims.Count(item.Metadata.Name) > 0 || _volumes.Count(item.Metadata.Name) > 0);

    private protected override V1VolumeAttributesClass With(V1VolumeAttributesClass item, V1ObjectMeta metadata) =>
        item with
        {
            Metadata = metadata,
        };

    private static IEnumerable<string> ClassesOf(V1PersistentVolumeClaim claim) =>
        new[]
        {
            claim.Spec.VolumeAttributesClassName,
            claim.Status?.CurrentVolumeAttributesClassName,
            claim.Status?.ModifyVolumeStatus?.TargetVolumeAttributesClassName,
        }
            .OfType<string>()
            .Distinct();
}
