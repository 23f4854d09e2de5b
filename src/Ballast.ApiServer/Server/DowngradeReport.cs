using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Flags;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Server;

/// <summary>
/// <c>/debug/downgrade?to=1.36</c>: the objects that use what this server, with the same flags, would not have at that version.
/// </summary>
internal sealed class DowngradeReport(ApiServerOptions options, IResourceCatalog catalog, TimeProvider time)
{
    public const string Path = "/debug/downgrade";

    private const string PublishedSigner = "kubernetes.io/kube-apiserver-serving";

    public async Task ServeAsync(ApiRequest request)
    {
        var target = EmulatedVersionFlag.Parse(request.Http.Request.Query["to"].ToString())
            ?? throw StatusException.BadRequest($"the parameter \"to\" must be {KubernetesVersion.Choices}");
        var now = ServedAt(catalog.Version);
        var then = ServedAt(target);
        var items = new JsonArray();
        foreach (var resource in catalog.Definitions.Where(d => d.Virtual is null && d.Versions[0].CustomSchema is null))
        {
            var isLost = now.Optional.Contains(resource.GroupResource) && !then.Optional.Contains(resource.GroupResource);
            var lost = KnownFeatures
                .Of(resource.Resource)
                .Where(f => now.Gates.IsEnabled(f.Gate) && !then.Gates.IsEnabled(f.Gate))
                .ToList();
            if (!isLost && lost.Count == 0)
                continue;
            var stored = await catalog.Find(resource.GroupResource)!.Objects.ListAsync(new ListQuery(""), request.Cancel);
            foreach (var document in stored.Objects.Select(o => o.ToDocument()))
            {
                request.Cancel.ThrowIfCancellationRequested();
                var uses = isLost ? WholeOf(document) : lost.SelectMany(feature => UsesOf(feature, document));
                foreach (var use in uses.Take(1))
                    items.Add(
                        (JsonNode)
                            new JsonObject
                            {
                                ["resource"] = resource.GroupResource.ToString(),
                                ["namespace"] = document.Namespace,
                                ["name"] = document.Name,
                                ["uses"] = use,
                            }
                    );
            }
        }
        await Answer.DocumentAsync(request, 200, new JsonObject { ["items"] = items });
    }

    private (HashSet<GroupResource> Optional, FeatureGates Gates) ServedAt(KubernetesVersion version)
    {
        var optional = OptionalApis.Select(options.RuntimeConfig, version, time, NullLogger.Instance);
        return (
            [.. optional.Select(d => d.GroupResource)],
            KnownFeatures.Parse(options.FeatureGates, optional, version, NullLogger.Instance)
        );
    }

    /// <summary>Nobody misses what the cluster makes by itself, or a migration that is over.</summary>
    private static string[] WholeOf(JsonObject document) =>
        document.Kind switch
        {
            "ClusterTrustBundle" when document.Text("spec", "signerName") == PublishedSigner => [],
            "PodCertificateRequest" => [],
            "StorageVersionMigration" when document.Condition("Running").Text("status") == "False" => [],
            var kind => [$"the kind {kind}"],
        };

    /// <summary>A status only reports, and a default means the same as no value.</summary>
    private static IEnumerable<string> UsesOf(GatedFeature feature, JsonObject document) =>
        from field in feature.Fields
        where field.Path[0] != "status" && field.IsUsedIn(document)
        from use in field.UsesIn(document, FieldErrors.Collect([]))
        where use.Value!.ToJsonString() != feature.Default
        select use.Path.ToString();
}
