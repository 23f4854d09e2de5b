using Ballast.Client.Informers;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>The extended resources that stand for devices of a DeviceClass (KEP-5004). Thread-safe.</summary>
internal sealed class ExtendedResources(Store<V1DeviceClass> classes)
{
    private readonly IIndex<V1DeviceClass> _byResource = classes.AddIndex("extendedResource", c =>
        new[] { "deviceclass.resource.kubernetes.io/" + c.Metadata.Name, c.Spec?.ExtendedResourceName }.OfType<string>()
    );

    public bool AreRequestedBy(PodInfo pod) => pod.Requests.Scalars?.Any(r => r.Value > 0 && _byResource.Count(r.Key) > 0) == true;

    /// <summary>The newest class that supplies the resource on a node. Null if none does, or a device plugin does.</summary>
    public string? ClassOf(string resource, Resources allocatable) =>
        allocatable[resource] > 0 || _byResource.Count(resource) == 0
            ? null
            : _byResource[resource]
                .Select(c => c.Metadata)
                .OrderByDescending(c => c.CreationTimestamp)
                .ThenBy(c => c.Name, StringComparer.Ordinal)
                .FirstOrDefault()
                ?.Name;
}
