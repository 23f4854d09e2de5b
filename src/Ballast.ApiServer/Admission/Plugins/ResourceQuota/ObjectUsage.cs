using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.ApiServer.Admission.Plugins.ResourceQuota;

/// <summary>An object's quota usage in its namespace.</summary>
/// <param name="Tracks">Whether a name in a quota applies to objects of this kind.</param>
/// <param name="Amounts">Its usage, by resource name.</param>
/// <param name="IsIn">Whether a quota with these scopes applies to it.</param>
internal sealed record ObjectUsage(Func<string, bool> Tracks, IReadOnlyDictionary<string, Quantity> Amounts, Func<Scopes, bool> IsIn)
{
    /// <summary>Missing values that are required if a quota has these names; null if nothing is missing.</summary>
    public Func<IReadOnlyCollection<string>, string?> Missing { get; private init; } = _ => null;

    public ObjectUsage With(Dictionary<string, Quantity>? more) =>
        more is null
            ? this
            : this with
            {
                Tracks = name => Tracks(name) || more.ContainsKey(name),
                Amounts = Amounts.Concat(more).ToDictionary(),
            };

    public static ObjectUsage Of(GroupResource resource, JsonObject document, DateTime now)
    {
        if (resource == new GroupResource("", "pods"))
        {
            var pod = document.ToModel<V1Pod>()!;
            return new(PodUsage.Tracks, PodUsage.Of(pod, now), scopes => scopes.Has(pod))
            {
                Missing = names => RequiredResources.Missing(pod.Spec, names),
            };
        }
        if (resource == new GroupResource("", "persistentvolumeclaims"))
        {
            var claim = document.ToModel<V1PersistentVolumeClaim>()!;
            return new(ClaimUsage.Tracks, ClaimUsage.Of(claim), scopes => scopes.Has(claim));
        }
        if (resource == new GroupResource("", "services"))
            return new(ServiceUsage.Tracks, ServiceUsage.Of(document.ToModel<V1Service>()!), scopes => scopes.IsEmpty);
        if (resource == new GroupResource("resource.k8s.io", "resourceclaims"))
            return new(DeviceUsage.Tracks, DeviceUsage.Of(document.ToModel<Resourcev1ResourceClaim>()!), scopes => scopes.IsEmpty);
        return new(name => ObjectCount.ResourceOf(name) == resource, ObjectCount.Of(resource), scopes => scopes.IsEmpty);
    }
}
