using Ballast.ApiMachinery.Objects;
using k8s.Models;

namespace Ballast.Client.Discovery;

/// <summary>A resource that the API serves, in one version.</summary>
/// <param name="Description">Its entry in discovery, with its names and categories.</param>
/// <param name="Subresources">Such as <c>status</c> and <c>scale</c>.</param>
public sealed record DiscoveredResource(
    ResourceClient<PartialObjectMetadata> Client,
    V1APIResource Description,
    IReadOnlyList<string> Subresources
)
{
    public GroupVersionResource Resource => Client.Resource;

    public string Kind => Description.Kind;

    public bool IsNamespaced => Description.Namespaced;

    public bool Can(params ReadOnlySpan<string> verbs)
    {
        foreach (var verb in verbs)
        {
            if (Description.Verbs?.Contains(verb) != true)
                return false;
        }
        return true;
    }
}

/// <summary>What discovery found, and the group versions that did not answer (an aggregated API that is down, for instance).</summary>
public sealed record Discovered(IReadOnlyList<DiscoveredResource> Resources, IReadOnlyDictionary<string, string> Failures);
