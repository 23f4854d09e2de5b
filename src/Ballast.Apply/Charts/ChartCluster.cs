using Ballast.Apply.AddOns;
using Ballast.Client;
using Ballast.Client.Discovery;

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

    public void Dispose() => Api.Dispose();
}
