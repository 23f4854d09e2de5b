using Ballast.ApiMachinery.Objects;
using Ballast.Apply.AddOns;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Autorest;

namespace Ballast.Apply.Charts;

/// <summary>A cluster as Helm and its caller reach it from this machine.</summary>
internal sealed class ChartCluster(string kubeconfig) : IDisposable
{
    public string Kubeconfig => kubeconfig;

    public ApiClient Api { get; } = ClientFactory.Create(kubeconfig, "ballast");

    public ResourceDiscovery Kinds => field ??= new(Api) { RemembersMisses = true };

    /// <summary>The object as it is now, and its kind's client and namespace; null if it does not exist.</summary>
    public async Task<(DiscoveredResource Kind, string? Namespace, PartialObjectMetadata Live)?> FindAsync(
        ClusterObject item,
        CancellationToken cancel
    )
    {
        if (await Kinds.FindAsync(item.Kind, cancel) is not { } served)
            return null;
        var space = served.IsNamespaced ? item.Namespace : null;
        return await served.Client.FindAsync(space, item.Name, cancel) is { } live ? (served, space, live) : null;
    }

    /// <summary>As Helm's <c>.Capabilities.APIVersions</c> has them.</summary>
    public async Task<HashSet<string>> ApiVersionsAsync(CancellationToken cancel)
    {
        return [.. (await Task.WhenAll((await Kinds.VersionsAsync(cancel)).Select(WithKindsAsync))).SelectMany(names => names)];

        async Task<IEnumerable<string>> WithKindsAsync(GroupVersion version)
        {
            try
            {
                return [$"{version}", .. (await Kinds.ResourcesOfAsync(version, cancel)).Select(served => $"{version}/{served.Kind}")];
            }
            catch (HttpOperationException)
            {
                return [$"{version}"]; // An extension server is down, which Helm puts up with too.
            }
        }
    }

    public void Dispose() => Api.Dispose();
}
