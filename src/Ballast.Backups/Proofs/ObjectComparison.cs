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
    private readonly ResourceDiscovery _discovery = new(api) { RemembersMisses = true };

    /// <param name="stored">The object as it was stored.</param>
    /// <param name="modRevision">The revision of its last change.</param>
    /// <returns>Null if they are the same; else the difference, in one clause.</returns>
    public async Task<string?> DifferenceAsync(JsonObject stored, long modRevision, CancellationToken cancel)
    {
        var (apiVersion, kind) = ((string?)stored["apiVersion"] ?? "", (string?)stored["kind"] ?? "");
        var (ns, name) = ((string?)stored["metadata"]?["namespace"], (string?)stored["metadata"]?["name"] ?? "");
        var called = $"{kind} {(ns is null ? "" : ns + "/")}{name}";
        if (await PathAsync(apiVersion, kind, ns, name, cancel) is not { } path)
            return $"{called} is stored, but the API has no kind {kind} in {apiVersion}";
        JsonObject? served;
        try
        {
            served = JsonObject.Create(await api.GetAsync<JsonElement>(path, cancel));
        }
        catch (HttpOperationException refused) when (!cancel.IsCancellationRequested)
        {
            return $"{called} is not served: {refused.StatusMessage}";
        }
        if ((string?)served?["metadata"]?["uid"] != (string?)stored["metadata"]?["uid"])
            return $"{called} has the uid {served?["metadata"]?["uid"]}, but was stored with {stored["metadata"]?["uid"]}";
        var revision = long.TryParse((string?)served?["metadata"]?["resourceVersion"], out var number) ? number : 0;
        if (revision > snapshotRevision)
            return null; // A new server reconciles its own objects.
        if (revision != modRevision)
            return $"{called} has the resourceVersion {revision}, but was stored at {modRevision}";
        served!["metadata"]!.AsObject().Remove("resourceVersion");
        (stored["metadata"] as JsonObject)?.Remove("resourceVersion");
        return JsonNode.DeepEquals(stored, served) ? null : $"{called} is not served as it was stored";
    }

    private async Task<string?> PathAsync(string apiVersion, string kind, string? ns, string name, CancellationToken cancel)
    {
        var version = GroupVersion.Parse(apiVersion);
        if (await _discovery.FindAsync(version.WithKind(kind), cancel) is not { } served)
            return null;
        var space = served.IsNamespaced ? $"namespaces/{ns}/" : "";
        return $"{ResourceDiscovery.PathOf(version)}/{space}{served.Resource.Resource}/{Uri.EscapeDataString(name)}";
    }
}
