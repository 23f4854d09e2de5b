using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>Writes documents of any kind that the API serves, or is about to.</summary>
internal sealed class AnyKind(ApiClient api)
{
    private readonly ResourceDiscovery _discovery = new(api);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static GroupVersionKind KindOf(JsonObject document) =>
        GroupVersion.Parse((string)document["apiVersion"]!).WithKind(document.Kind);

    /// <summary>Those that are kept in etcd.</summary>
    public async Task<List<DiscoveredResource>> StoredAsync() =>
        [.. (await _discovery.DiscoverAsync(Cancel)).Resources.Where(r => r.Can("watch"))];

    public async Task CreateAsync(JsonObject document, bool dryRun = false) =>
        await (await ResourceOfAsync(document)).Client.CreateDocumentAsync(document, document.Name, Cancel, dryRun);

    public async Task ApplyAsync(JsonObject document) =>
        await (await ResourceOfAsync(document)).Client.ApplyAsync(document.Namespace, document.Name, document, "test", false, Cancel);

    /// <summary>False if it was gone.</summary>
    public async Task<bool> DeleteAsync(JsonObject document) =>
        await (await ResourceOfAsync(document)).Client.DeleteIfExistsAsync(document.Namespace, document.Name, Cancel);

    private async Task<DiscoveredResource> ResourceOfAsync(JsonObject document)
    {
        var resource = await TestCluster.EventuallyAsync(
            () => _discovery.FindAsync(KindOf(document), Cancel),
            TimeSpan.FromSeconds(30),
            $"{document.Kind} is served"
        );
        if (!resource.IsNamespaced)
            document.Metadata.Remove("namespace");
        return resource;
    }
}
