using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.ControllerManager.Discovery;

internal static class Scales
{
    /// <summary>An object's <c>scale</c>: how many replicas it asks for and has, whatever its kind.</summary>
    public static Task<V1Scale> GetScaleAsync(
        this ApiClient client,
        GroupVersionResource resource,
        string ns,
        string name,
        CancellationToken cancel
    ) =>
        client.GetAsync<V1Scale>(
            $"{ResourceDiscovery.PathOf(resource.GroupVersion)}/namespaces/{ns}/{resource.Resource}/{Uri.EscapeDataString(name)}/scale",
            cancel
        );
}
