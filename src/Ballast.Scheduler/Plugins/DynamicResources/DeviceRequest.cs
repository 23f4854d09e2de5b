using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>What a claim asks for, or one of the alternatives it would take.</summary>
/// <param name="Claim">The claim's name, for messages.</param>
/// <param name="Parent">The request's name.</param>
/// <param name="Alternative">The alternative's name; null if there are none.</param>
/// <param name="Class">Which devices are eligible.</param>
/// <param name="WantsAll">All matching devices, instead of <paramref name="Count"/>.</param>
/// <param name="Count">The number of devices.</param>
/// <param name="IsAdmin">Admin access to devices that others may be using.</param>
/// <param name="Selectors">In addition to those of the class.</param>
/// <param name="Tolerations">Tolerations for device taints.</param>
/// <param name="Capacity">The requested amount of each capacity.</param>
internal sealed record DeviceRequest(
    ObjectKey Claim,
    string Parent,
    string? Alternative,
    V1DeviceClass Class,
    bool WantsAll,
    int Count,
    bool IsAdmin,
    IList<V1DeviceSelector> Selectors,
    IList<V1DeviceToleration>? Tolerations,
    IDictionary<string, ResourceQuantity>? Capacity
)
{
    /// <summary>As results and configurations say it: <c>request</c> or <c>request/alternative</c>.</summary>
    public string Name => Alternative is null ? Parent : $"{Parent}/{Alternative}";

    /// <summary>Whether a constraint or a configuration with these names applies to this request; without any, it applies to all.</summary>
    public bool IsAmong(IList<string>? requests) =>
        requests is null or { Count: 0 } || requests.Contains(Parent) || requests.Contains(Name);

    public bool Tolerates(V1DeviceTaint taint) => Tolerations?.Any(toleration => toleration.Tolerates(taint)) == true;
}
