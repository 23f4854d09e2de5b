using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.ApiMachinery.ResourceQuotas;

/// <summary>The quota usage of a ResourceClaim: the most devices of each class that it can get.</summary>
public static class DeviceUsage
{
    private const string OfClass = ".deviceclass.resource.k8s.io/devices";
    private const string Number = "count/resourceclaims.resource.k8s.io";
    private const long MaxDevicesPerClaim = 32;

    public static bool Tracks(string name) => name == Number || name.EndsWith(OfClass, StringComparison.Ordinal);

    public static Dictionary<string, Quantity> Of(Resourcev1ResourceClaim claim) =>
        (claim.Spec?.Devices?.Requests ?? []).Aggregate(new Dictionary<string, Quantity> { [Number] = Quantity.Of(1) }, (sum, request) =>
            sum.Plus(Of(request))
        );

    internal static IEnumerable<(string Class, Quantity Count)> ByClass(Resourcev1ResourceClaim claim) =>
        Of(claim).Where(usage => usage.Key != Number).Select(usage => (usage.Key[..^OfClass.Length], usage.Value));

    private static Dictionary<string, Quantity> Of(V1DeviceRequest request) =>
        request.Exactly is { } exact
            ? Devices(exact.DeviceClassName, exact.AllocationMode, exact.Count)
            : (request.FirstAvailable ?? []).Aggregate(new Dictionary<string, Quantity>(), (most, one) =>
                most.Or(Devices(one.DeviceClassName, one.AllocationMode, one.Count))
            );

    private static Dictionary<string, Quantity> Devices(string className, string? mode, long? count) =>
        new() { [className + OfClass] = Quantity.Of(mode == "All" ? MaxDevicesPerClaim : count ?? 1) };
}
