using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Autorest;

namespace Ballast.Backups.Proofs;

/// <summary>Reads objects through an API server and compares them with what a snapshot holds.</summary>
/// <param name="api">An administrator's client.</param>
/// <param name="snapshotRevision">Any later change was made by the server itself.</param>
internal sealed class ObjectComparison(ApiClient api, long snapshotRevision)
{
    private const string Definitions = "apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    private readonly ResourceDiscovery _discovery = new(api) { RemembersMisses = true };

    /// <summary>The custom resources that only their operator's webhook could convert, and the kinds that are not served.</summary>
    public int Skipped { get; private set; }

    /// <summary>Of those, the ones without a definition: an alpha API of upstream's, or what a deleted CRD has left.</summary>
    public SortedSet<string> NotServed { get; } = new(StringComparer.Ordinal);

    /// <param name="key">Its key in etcd.</param>
    /// <param name="stored">The object as it was stored.</param>
    /// <param name="modRevision">The revision of its last change.</param>
    /// <returns>Null if they are the same; else the difference, in one clause.</returns>
    public async Task<string?> DifferenceAsync(string key, JsonObject stored, long modRevision, CancellationToken cancel)
    {
        var apiVersion = (string?)stored["apiVersion"] ?? "";
        var kind = (string?)stored["kind"] ?? "";
        var ns = (string?)stored["metadata"]?["namespace"];
        var name = (string?)stored["metadata"]?["name"] ?? "";
        var called = ns is null ? $"{kind} {name}" : $"{kind} {ns}/{name}";

        var version = GroupVersion.Parse(apiVersion);
        var definition = await DefinitionOfAsync(key, version.Group, cancel);
        var readable = definition is null ? version.Version : ReadableVersion(definition["spec"]!, version.Version);
        if (readable is null)
        {
            Skipped++;
            return null;
        }
        if (await PathAsync(new(version.Group, readable), kind, ns, name, cancel) is not { } path)
        {
            if (definition is not null)
                return $"{called} is stored, but its kind is not served in {apiVersion}";
            Skipped++;
            NotServed.Add($"{kind} of {apiVersion}");
            return null;
        }
        JsonObject? served;
        try
        {
            served = JsonObject.Create(await api.GetAsync<JsonElement>(path, cancel));
        }
        catch (HttpOperationException refused) when (!cancel.IsCancellationRequested)
        {
            return $"{called} is not served: {refused.StatusMessage}";
        }
        return Compare(called, stored, served, modRevision, isCustom: definition is not null);
    }

    private string? Compare(string called, JsonObject stored, JsonObject? served, long modRevision, bool isCustom)
    {
        if ((string?)served?["metadata"]?["uid"] != (string?)stored["metadata"]?["uid"])
            return $"{called} has the uid {served?["metadata"]?["uid"]}, but was stored with {stored["metadata"]?["uid"]}";
        var revision = long.TryParse((string?)served?["metadata"]?["resourceVersion"], out var number) ? number : 0;
        if (revision > snapshotRevision)
            return null; // A new server reconciles its own objects.
        if (revision != modRevision)
            return $"{called} has the resourceVersion {revision}, but was stored at {modRevision}";

        // The server adds the resourceVersion, and may have served another version of a custom resource.
        served!["metadata"]!.AsObject().Remove("resourceVersion");
        (stored["metadata"] as JsonObject)?.Remove("resourceVersion");
        served["apiVersion"] = (string?)stored["apiVersion"] ?? "";
        return AreSame(stored, served, isCustom) ? null : $"{called} is served with other content than it was stored with";
    }

    private static bool AreSame(JsonObject stored, JsonObject served, bool isCustom)
    {
        if (isCustom)
            return JsonNode.DeepEquals(stored["metadata"], served["metadata"]) && Agree(stored, served);
        // It is converted to v2 and back, which rewrites the annotations that carry the fields of v2.
        if ((string?)stored["apiVersion"] == "autoscaling/v1")
            return Agree(stored["spec"], served["spec"]);
        return JsonNode.DeepEquals(stored, served);
    }

    /// <summary>
    /// Compares only the fields that both have. Each read applies today's schema, which adds its defaults and prunes the fields that it has
    /// lost.
    /// </summary>
    private static bool Agree(JsonNode? stored, JsonNode? served) =>
        (stored, served) switch
        {
            (null, _) or (_, null) => true,
            (JsonObject fields, JsonObject others) => fields.All(field => Agree(field.Value, others[field.Key])),
            (JsonArray items, JsonArray others) => items.Count == others.Count
                && items.Zip(others).All(pair => Agree(pair.First, pair.Second)),
            _ => JsonNode.DeepEquals(stored, served),
        };

    /// <summary>A version in which a custom resource can be read, if possible the stored one. Null if there is none.</summary>
    private static string? ReadableVersion(JsonNode spec, string stored)
    {
        var readable = spec["versions"]!.AsArray().Where(version => (bool?)version!["served"] == true);

        // A scratch server reaches no conversion webhook, so only a read that needs no conversion works.
        if ((string?)spec["conversion"]?["strategy"] == "Webhook")
            readable = readable.Where(version => (string?)version!["name"] == stored && (bool?)version["storage"] == true);

        var names = readable.Select(version => (string?)version!["name"]).ToList();
        return names.Contains(stored) ? stored : names.FirstOrDefault();
    }

    /// <summary>Null for a built-in kind. The key of a custom resource has its group, and then its plural.</summary>
    private async Task<JsonObject?> DefinitionOfAsync(string key, string group, CancellationToken cancel) =>
        group.Contains('.', StringComparison.Ordinal) && key.Split($"/{group}/", 2) is [_, var rest]
            ? await api.FindAsync<JsonObject>($"{Definitions}/{Uri.EscapeDataString(rest.Split('/')[0])}.{group}", cancel)
            : null;

    private async Task<string?> PathAsync(GroupVersion version, string kind, string? ns, string name, CancellationToken cancel)
    {
        if (await _discovery.FindAsync(version.WithKind(kind), cancel) is not { } served)
            return null;
        var space = served.IsNamespaced ? $"namespaces/{ns}/" : "";
        return $"{ResourceDiscovery.PathOf(version)}/{space}{served.Resource.Resource}/{Uri.EscapeDataString(name)}";
    }
}
