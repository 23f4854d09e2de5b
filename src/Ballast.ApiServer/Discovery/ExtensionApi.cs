using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Discovery;

/// <summary>What an extension API server has said about one group version. It hides what this server has under the same name.</summary>
/// <param name="Version">As its APIService names it.</param>
/// <param name="GroupPriority">Higher comes first in discovery.</param>
/// <param name="VersionPriority">Likewise, within the group.</param>
public sealed record ExtensionApi(GroupVersion Version, long GroupPriority, long VersionPriority)
{
    /// <summary>Its APIResourceList, or its entry in aggregated discovery; null while the server is unavailable.</summary>
    public JsonObject? Resources { get; init; }

    /// <summary>The server's whole document; null if it has none.</summary>
    public JsonObject? OpenApiV2 { get; init; }

    /// <summary>The document of this group version; null if it has none.</summary>
    public JsonObject? OpenApiV3 { get; init; }

    /// <summary>Its entry in aggregated discovery. <c>Stale</c> tells clients that resources may be missing.</summary>
    public JsonObject Aggregated()
    {
        var version = new JsonObject { ["version"] = Version.Version };
        if (Resources is not null)
            version["resources"] = new JsonArray([
                .. Resources.Objects("resources").All(r => r.Has("resource"))
                    ? Resources.Objects("resources").Select(Checked)
                    : Resources.Objects("resources").GroupBy(r => r.Text("name").Split('/')[0]).Select(Aggregated),
            ]);
        version["freshness"] = Resources is null ? "Stale" : "Current";
        return version;
    }

    /// <summary>Some APIs, such as custom metrics, list subresources without the resource itself.</summary>
    private JsonObject Aggregated(IGrouping<string, JsonObject> entries)
    {
        var own = entries.FirstOrDefault(entry => entry.Text("name") == entries.Key);
        var resource = Describe("resource", entries.Key, own);
        resource["scope"] = (own ?? entries.First()).Bool("namespaced") == true ? "Namespaced" : "Cluster";
        resource["singularResource"] = own.Text("singularName");
        foreach (var names in (string[])["shortNames", "categories"])
            if (own.Count(names) > 0)
                resource[names] = new JsonArray([.. own.Strings(names)]);
        var subresources = entries
            .Where(e => e.Text("name") != entries.Key)
            .Select(e => Describe("subresource", e.Text("name").Split('/', 2)[1], e));
        if (new JsonArray([.. subresources]) is { Count: > 0 } list)
            resource["subresources"] = list;
        return resource;
    }

    private JsonObject Describe(string field, string name, JsonObject? entry)
    {
        var version = entry is null || entry.Text("version").Length > 0 ? new(entry.Text("group"), entry.Text("version")) : Version;
        return new()
        {
            [field] = name,
            ["responseKind"] = DiscoveryDocuments.KindDocument(version.WithKind(entry.Text("kind"))),
            ["verbs"] = new JsonArray([.. entry.Strings("verbs")]),
        };
    }

    /// <summary>Only known fields of the right types: one malformed entry would break discovery for every client.</summary>
    private static JsonObject Checked(JsonObject entry)
    {
        var kind = entry.Object("responseKind");
        var copy = new JsonObject
        {
            ["responseKind"] = DiscoveryDocuments.KindDocument(new(kind.Text("group"), kind.Text("version"), kind.Text("kind"))),
        };
        foreach (var field in (string[])["resource", "subresource", "scope", "singularResource"])
            if (entry.Has(field))
                copy[field] = entry.Text(field);
        foreach (var field in (string[])["verbs", "shortNames", "categories"])
            if (entry.Has(field))
                copy[field] = new JsonArray([.. entry.Strings(field)]);
        if (entry.Has("subresources"))
            copy["subresources"] = new JsonArray([.. entry.Objects("subresources").Select(Checked)]);
        return copy;
    }
}
