using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>The objects that Helm would leave of a small database. Its pod serves its password, and a number that it drew once.</summary>
/// <param name="node">The address of any worker.</param>
internal sealed class HelmRelease(ApiClient api, string ns, V1PodSpec pod, string node)
{
    private const string Class = "local-path";
    private const string Record = "sh.helm.release.v1.shop.v1";
    private const string Serve =
        "[ -s /data/rows ] || cat /proc/sys/kernel/random/uuid >/data/rows; echo $password $(cat /data/rows) >/tmp/index.html; "
        + "exec httpd -f -p 8080 -h /tmp";

    private static readonly GroupVersionResource Definitions = new("apiextensions.k8s.io", "v1", "customresourcedefinitions");

    private readonly GroupVersionResource _shops = new($"{ns}.drill.ballast.dev", "v1", "shops");
    private int _nodePort;

    public string Namespace => ns;

    public static async Task<bool> KeepsDeletedVolumesAsync(ApiClient api, CancellationToken cancel) =>
        (await api.Resources<V1StorageClass>().FindAsync(null, Class, cancel))?.GetAnnotation(LocalPath.KeepDeletedAnnotation) is not null;

    /// <summary>Safe to repeat, which it needs until its definition is served.</summary>
    public async Task<bool> InstallAsync(CancellationToken cancel)
    {
        var container = pod.Containers[0] with
        {
            Command = ["sh", "-c", Serve],
            EnvFrom = [new() { SecretRef = new() { Name = "shop" } }],
            VolumeMounts = [new() { Name = "data", MountPath = "/data" }],
        };
        var definition = $$"""
            "spec": { "group": "{{_shops.Group}}", "scope": "Namespaced", "names": { "kind": "Shop", "plural": "shops" },
              "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": { "type": "object" } } }] }
            """;
        var set = $$"""
            "spec": { "selector": { "matchLabels": { "app": "shop" } },
              "template": { "metadata": { "labels": { "app": "shop" } }, "spec": {{JsonCodec.Api.Serialize(
                pod with
                {
                    Containers = [container],
                }
            )}} },
              "volumeClaimTemplates": [{ "metadata": { "name": "data" },
                "spec": { "storageClassName": "{{Class}}", "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Mi" } } } }] }
            """;
        const string Service = """ "spec": { "type": "NodePort", "selector": { "app": "shop" }, "ports": [{ "port": 8080 }] } """;
        await ApplyAsync(new("", "v1", "namespaces"), "Namespace", null, ns, "");
        await ApplyAsync(Definitions, "CustomResourceDefinition", null, $"shops.{_shops.Group}", definition);
        await ApplyAsync(new("", "v1", "secrets"), "Secret", ns, Record, """ "type": "helm.sh/release.v1" """);
        await ApplyAsync(new("", "v1", "secrets"), "Secret", ns, "shop", """ "stringData": { "password": "drill" } """);
        await ApplyAsync(new("apps", "v1", "statefulsets"), "StatefulSet", ns, "shop", set);
        _nodePort = (int)(await ApplyAsync(new("", "v1", "services"), "Service", ns, "shop", Service))["spec"]!["ports"]![0]!["nodePort"]!;
        await ApplyAsync(_shops, "Shop", ns, "shop", "");
        return true;

        Task<JsonObject> ApplyAsync(GroupVersionResource resource, string kind, string? within, string name, string fields)
        {
            var document = JsonNode.Parse($"{{{fields}}}")!.AsObject();
            (document["apiVersion"], document["kind"], document.Metadata["name"]) = ($"{resource.Group}/v1".TrimStart('/'), kind, name);
            return api.MetadataOf(resource).ApplyAsync(within, name, document, "helm", dryRun: false, cancel);
        }
    }

    /// <summary>What it serves at its first node port. Fails while the custom resource or Helm's record is missing.</summary>
    public async Task<string> ReadAsync(CancellationToken cancel)
    {
        await api.MetadataOf(_shops).GetAsync(ns, "shop", cancel);
        await api.Resources<V1Secret>().GetAsync(ns, Record, cancel);
        using var http = new HttpTransport().CreateClient(TimeSpan.FromSeconds(2));
        return await http.GetStringAsync(new Uri($"http://{new IPEndPoint(IPAddress.Parse(node), _nodePort)}/"), cancel);
    }

    public async Task RemoveAsync(CancellationToken cancel)
    {
        var volumes = api.Resources<V1PersistentVolume>();
        await api.Resources<V1Namespace>().DeleteIfExistsAsync(null, ns, cancel);
        await api.MetadataOf(Definitions).DeleteIfExistsAsync(null, $"shops.{_shops.Group}", cancel);
        foreach (var volume in (await volumes.ListAsync(ListScope.All, cancel)).Items.Where(v => v.Spec.ClaimRef?.NamespaceProperty == ns))
            await volumes.DeleteIfExistsAsync(null, volume.Name(), cancel);
    }
}
