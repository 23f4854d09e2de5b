using Ballast.Client.Volumes;
using k8s.Models;

namespace Ballast.ControllerManager.VolumeBinding;

/// <summary>How many volumes and claims there are.</summary>
internal static class VolumeMetrics
{
    public static void Register(ControllerContext context)
    {
        var volumes = context.Informers.For<V1PersistentVolume>().Store;
        var claims = context.Informers.For<V1PersistentVolumeClaim>().Store;
        foreach (var (state, isBound) in new[] { ("bound", true), ("unbound", false) })
        {
            context.Metrics.Gauge($"pv_collector_{state}_pv_count", $"Number of {state} volumes.", ["storage_class"], () =>
                volumes.List().Where(v => v.Status?.Phase == "Bound" == isBound).Select(v => new Sample(1, v.ClassName))
            );
            context.Metrics.Gauge(
                $"pv_collector_{state}_pvc_count",
                $"Number of {state} claims.",
                ["namespace", "storage_class", "volume_attributes_class"],
                () =>
                    claims
                        .List()
                        .Where(c => c.Status?.Phase == "Bound" == isBound)
                        .Select(c => new Sample(1, c.Namespace(), c.ClassName, c.Spec.VolumeAttributesClassName ?? ""))
            );
        }
        context.Metrics.Gauge("pv_collector_total_pv_count", "Number of volumes.", ["plugin_name", "volume_mode"], () =>
            volumes.List().Select(v => new Sample(1, PluginOf(v), v.Spec.VolumeMode ?? "Filesystem"))
        );
    }

    public static string PluginOf(V1PersistentVolume volume) =>
        volume.Spec switch
        {
            { Csi: { } csi } => "kubernetes.io/csi:" + csi.Driver,
            { HostPath: not null } => "kubernetes.io/host-path",
            { Local: not null } => "kubernetes.io/local-volume",
            { Nfs: not null } => "kubernetes.io/nfs",
            _ => "N/A",
        };
}
