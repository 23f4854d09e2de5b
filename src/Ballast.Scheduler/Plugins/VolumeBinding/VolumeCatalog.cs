using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using Ballast.Scheduler.Plugins.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.VolumeBinding;

/// <summary>Which volumes there are for a claim, and whether there is room for a new one.</summary>
internal sealed class VolumeCatalog
{
    private readonly AssumedObjects<V1PersistentVolume> _volumes;
    private readonly IIndex<V1PersistentVolume> _free;
    private readonly IIndex<V1PersistentVolume> _reserved;
    private readonly Store<V1StorageClass> _classes;
    private readonly Store<V1CSIDriver> _drivers;
    private readonly IIndex<V1CSIStorageCapacity> _capacities;

    public VolumeCatalog(SharedInformerFactory informers, AssumedObjects<V1PersistentVolume> volumes)
    {
        _volumes = volumes;
        var store = informers.For<V1PersistentVolume>().Store;
        _free = store.AddIndex("freeOfClass", v => v.Spec.ClaimRef is null ? [v.ClassName] : []);
        _reserved = store.AddIndex("spec.claimRef", v => v.Spec.ClaimRef is { } owner ? [$"{owner.NamespaceProperty}/{owner.Name}"] : []);
        _classes = informers.For<V1StorageClass>().Store;
        _drivers = informers.For<V1CSIDriver>().Store;
        _capacities = informers.For<V1CSIStorageCapacity>().Store.AddIndex("storageClassName", c => [c.StorageClassName]);
    }

    /// <summary>Null for a claim that the controller manager binds without waiting for a pod.</summary>
    public WaitingClaim? Find(V1PersistentVolumeClaim claim)
    {
        if (
            !string.IsNullOrEmpty(claim.Spec.VolumeName)
            || _classes.Get("", claim.ClassName) is not { VolumeBindingMode: StorageExtensions.WaitForFirstConsumer } storageClass
        )
            return null;
        return new(claim, new(claim.SelectedNode is null ? Candidates(claim) : []), storageClass, RoomFor(claim, storageClass));
    }

    private List<V1PersistentVolume> Candidates(V1PersistentVolumeClaim claim)
    {
        var size = claim.Size;
        var volumes = _reserved[ObjectKey.Of(claim).ToString()]
            .Concat(_free[claim.ClassName])
            .Select(_volumes.Newest)
            .Where(v => v.Spec.ClaimRef is null || v.IsFor(claim))
            .Where(v => v.HasClassesOf(claim) && v.HasModeOf(claim) && v.Metadata.DeletionTimestamp is null)
            .Select(v => (Volume: v, v.Size))
            .Where(v => v.Size >= size)
            .ToList();
        // One that is reserved for the claim is the only one.
        if (volumes.Find(v => v.Volume.Spec.ClaimRef is not null).Volume is { } own)
            return [own];
        var selector = claim.Spec.Selector is null ? null : LabelSelector.From(claim.Spec.Selector);
        return
        [
            .. volumes
                .Where(v => v.Volume.Status?.Phase == "Available" && selector?.Matches(v.Volume.Metadata.Labels) != false)
                .Where(v => v.Volume.HasAccessModesOf(claim))
                .OrderBy(v => v.Size)
                .ThenBy(v => v.Volume.Metadata.Name, StringComparer.Ordinal)
                .Select(v => v.Volume),
        ];
    }

    private List<(LabelSelector, double)>? RoomFor(V1PersistentVolumeClaim claim, V1StorageClass storageClass)
    {
        if (claim.Size.IsZero || _drivers.Get("", storageClass.Provisioner ?? "")?.Spec.StorageCapacity != true)
            return null;
        return
        [
            .. _capacities[storageClass.Metadata.Name]
                .Where(c => c.NodeTopology is not null && LargestVolume(c) >= claim.Size)
                .Select(c => (LabelSelector.From(c.NodeTopology), (c.Capacity ?? c.MaximumVolumeSize).ToDouble())),
        ];
    }

    /// <summary>Null if the driver does not say.</summary>
    public static Quantity? LargestVolume(V1CSIStorageCapacity capacity) =>
        (capacity.MaximumVolumeSize ?? capacity.Capacity) is { } limit ? Quantity.Parse(limit.ToString()) : null;
}
