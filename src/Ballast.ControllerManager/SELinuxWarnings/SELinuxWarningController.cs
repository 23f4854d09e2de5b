using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.VolumeBinding;
using k8s.Models;

namespace Ballast.ControllerManager.SELinuxWarnings;

/// <summary>Warns pods that share a volume but could not share a node, because they need it mounted differently (KEP-1710).</summary>
public sealed class SELinuxWarningController : ObjectController<V1PersistentVolume>
{
    /// <summary>A pod is compared with one pod of each setting, and with at most so many: all pairs would be quadratic.</summary>
    private const int MaxSettings = 10;

    private static readonly TimeSpan Batch = TimeSpan.FromMilliseconds(100);

    private readonly IIndex<V1PersistentVolume> _byDisk;
    private readonly IIndex<V1Pod> _podsByClaim;
    private readonly Store<V1CSIDriver> _drivers;

    public SELinuxWarningController(ControllerContext context)
        : base(context, "selinux_warning", workers: 1)
    {
        var byClaim = context.Informers.For<V1PersistentVolume>().ByClaimRef;
        _byDisk = Items.AddIndex("disk", v => [DiskOf(v)]);
        _podsByClaim = WakeOn<V1Pod>(
            pod => pod.ClaimNames.SelectMany(claim => byClaim[$"{pod.Namespace()}/{claim}"]).Select(v => ObjectKey.Of(v)),
            (_, _) => false,
            Batch
        ).ByClaim;
        _drivers = WakeOn<V1CSIDriver>(driver =>
            Items.List().Where(v => v.Spec.Csi?.Driver == driver.Name()).Select(v => ObjectKey.Of(v))
        ).Store;
        context.Metrics.Gauge(
            "selinux_warning_controller_selinux_volume_conflict",
            "Two pods that need the same volume mounted differently.",
            ["property", "pod1_namespace", "pod1_name", "pod1_value", "pod2_namespace", "pod2_name", "pod2_value"],
            () => Items.List().DistinctBy(DiskOf).SelectMany(ConflictsOn).Select(SampleOf)
        );
    }

    private protected override Task SyncAsync(V1PersistentVolume volume, CancellationToken cancel)
    {
        foreach (var conflict in ConflictsOn(volume))
        {
            if (ReferenceEquals(conflict.Pod, conflict.Other))
                Context.Events.Event(
                    conflict.Pod,
                    EventType.Warning,
                    "MultipleSELinuxLabels",
                    $"Volume \"{volume.Name()}\" is mounted twice with different SELinux labels inside this pod"
                );
            else
                Context.Events.Event(conflict.Pod, EventType.Normal, conflict.Property + "Conflict", conflict.Message);
        }
        return Task.CompletedTask;
    }

    private IEnumerable<Conflict> ConflictsOn(V1PersistentVolume volume)
    {
        var takesLabel = volume.Spec.Csi is { } csi
            ? _drivers.Get("", csi.Driver)?.Spec.SeLinuxMount == true
            : volume.Spec is { Iscsi: not null } or { Fc: not null };
        var uses = (
            from claim in _byDisk[DiskOf(volume)].Select(v => v.Spec.ClaimRef).OfType<V1ObjectReference>()
            from pod in _podsByClaim[$"{claim.NamespaceProperty}/{claim.Name}"]
            where !pod.IsTerminal
            from use in VolumeUse.Of(pod, claim.Name, takesLabel)
            select use
        ).ToList();
        var settings = uses.DistinctBy(u => (u.Policy, u.Label)).Take(MaxSettings).ToList();
        return uses.SelectMany(use => settings.SelectMany(use.ConflictsWith));
    }

    private static Sample SampleOf(Conflict c) =>
        new(1, c.Property, c.Pod.Namespace(), c.Pod.Name(), c.Value, c.Other.Namespace(), c.Other.Name(), c.OtherValue);

    /// <summary>Several PersistentVolumes may stand for one disk.</summary>
    private static string DiskOf(V1PersistentVolume volume) =>
        volume.Spec.Csi is { } csi ? $"{csi.Driver}^{csi.VolumeHandle}" : volume.Name();
}
