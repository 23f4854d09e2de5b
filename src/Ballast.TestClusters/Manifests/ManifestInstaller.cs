using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.TestClusters.Hosting;

namespace Ballast.TestClusters.Manifests;

/// <summary>Applies objects in an order that works, with their webhooks pointed at the test.</summary>
internal sealed class ManifestInstaller(ClusterEnvironment environment, ApiServerHost server)
{
    private const string Crds = "customresourcedefinitions";

    public async Task InstallAsync(IReadOnlyList<Manifest> manifests, CancellationToken cancel)
    {
        foreach (var stage in manifests.GroupBy(StageOf).OrderBy(stage => stage.Key))
        {
            foreach (var manifest in stage)
                await NamingAsync(manifest, () => ApplyAsync(manifest, cancel));
            foreach (var crd in stage.Where(manifest => manifest.IsCrd))
                await NamingAsync(crd, () => environment.WaitAsync("it", () => NotServedBecauseAsync(crd.Document, cancel), cancel));
            await server.CatchUpAsync();
        }
    }

    /// <summary>Webhooks come last, because the test serves them only once the cluster has started.</summary>
    private static int StageOf(Manifest manifest) =>
        manifest.IsCrd || manifest.Document is { ApiVersion: "v1", Kind: "Namespace" } ? 0
        : manifest.Document is { ApiVersion: "v1", Kind: "ServiceAccount" } ? 1
        : manifest.IsWebhookConfiguration ? 3
        : 2;

    private static async Task NamingAsync(Manifest manifest, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (TestClusterException failure)
        {
            var what = $"{manifest.Document.Kind} {manifest.Document.Name}".Trim();
            throw new TestClusterException($"{manifest.Source}: {(what.Length > 0 ? what + ": " : "")}{failure.Message}", failure);
        }
    }

    private async Task ApplyAsync(Manifest manifest, CancellationToken cancel)
    {
        var document = manifest.Document;
        if (document is { ApiVersion: "" } or { Kind: "" } or { Name: "" })
            throw new TestClusterException("an object needs apiVersion, kind and metadata.name");
        var discovery = await server.Admin.FindAsync(AdminClient.PathOf(document.ApiVersion), cancel);
        var resource = ObjectsIn(discovery?["resources"])
            .FirstOrDefault(r => r.StringAt("kind") == document.Kind && !r.StringAt("name")!.Contains('/', StringComparison.Ordinal))
            ?? throw new TestClusterException($"no such kind is served in {document.ApiVersion}: install its CRD first");
        var ns = resource.BoolAt("namespaced") == true ? (document.Namespace is { Length: > 0 } given ? given : "default") : null;
        foreach (var webhook in WebhooksOf(manifest))
            PointAtTest(webhook["clientConfig"] as JsonObject);
        await server.Admin.ApplyAsync(
            AdminClient.PathOf(document.ApiVersion, resource.StringAt("name")!, ns, document.Name),
            document,
            cancel
        );
    }

    private static IEnumerable<JsonObject> WebhooksOf(Manifest manifest) =>
        manifest.IsWebhookConfiguration ? ObjectsIn(manifest.Document["webhooks"])
        : manifest.IsCrd && ((manifest.Document["spec"] as JsonObject)?["conversion"] as JsonObject)?["webhook"] is JsonObject conversion
            ? [conversion]
        : [];

    /// <summary>A webhook that has a URL is left as it is.</summary>
    private void PointAtTest(JsonObject? clientConfig)
    {
        if (clientConfig?["service"] is not JsonObject service)
            return;
        clientConfig.Remove("service");
        clientConfig["url"] = environment.Webhooks.Address + service.StringAt("path")?.TrimStart('/');
        clientConfig["caBundle"] = Convert.ToBase64String(Encoding.ASCII.GetBytes(environment.Webhooks.CaBundle));
    }

    private async Task<string?> NotServedBecauseAsync(JsonObject crd, CancellationToken cancel)
    {
        var stored = await server.Admin.FindAsync(AdminClient.PathOf(crd.ApiVersion, Crds, null, crd.Name), cancel);
        var conditions = ObjectsIn(stored?["status"]?["conditions"]).ToDictionary(condition => condition.StringAt("type")!);
        if (conditions.GetValueOrDefault("NamesAccepted") is { } names && names.StringAt("status") == "False")
            throw new TestClusterException($"its names are not accepted: {names.StringAt("message")}");
        return conditions.GetValueOrDefault("Established")?.StringAt("status") == "True" ? null : "it is not established";
    }

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? list) => (list as JsonArray)?.OfType<JsonObject>() ?? [];
}
