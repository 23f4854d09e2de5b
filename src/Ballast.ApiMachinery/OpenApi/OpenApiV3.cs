using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiMachinery.OpenApi;

/// <summary>OpenAPI v3: one document per group version, and the index of them. Pure functions of what is served.</summary>
public static class OpenApiV3
{
    /// <summary>The document of <paramref name="version"/>: its paths, and every schema they lead to.</summary>
    public static JsonObject Document(
        GroupVersion version,
        IReadOnlyList<ServedResource> resources,
        string serverVersion,
        SchemaCatalog? catalog = null
    )
    {
        var schemas = new ComponentSchemas(catalog ?? SchemaCatalog.BuiltIn);
        var paths = new JsonObject();
        foreach (var resource in resources)
        {
            foreach (var (path, item) in new ResourcePaths(version, resource, schemas).All())
                paths[path] = item;
        }
        return new JsonObject
        {
            ["openapi"] = "3.0.0",
            ["info"] = new JsonObject { ["title"] = "Kubernetes", ["version"] = serverVersion },
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["schemas"] = schemas.ToJson(),
                ["securitySchemes"] = new JsonObject
                {
                    ["BearerToken"] = new JsonObject
                    {
                        ["type"] = "apiKey",
                        ["description"] = "Bearer Token authentication",
                        ["name"] = "authorization",
                        ["in"] = "header",
                    },
                },
            },
        };
    }

    /// <summary>The <c>/openapi/v3</c> index of document URLs. The hash lets clients cache them.</summary>
    public static JsonObject Index(IEnumerable<(GroupVersion Version, string Hash)> documents)
    {
        var paths = new JsonObject();
        foreach (var (version, hash) in documents)
        {
            var path = Root(version)[1..];
            paths[path] = new JsonObject { ["serverRelativeURL"] = $"/openapi/v3/{path}?hash={hash}" };
        }
        return new JsonObject { ["paths"] = paths };
    }

    /// <summary>What identifies a document, from all that it is made of: its ETag, and the <c>hash</c> in the index.</summary>
    public static string Hash(ReadOnlySpan<byte> sources) => Convert.ToHexString(SHA512.HashData(sources));

    internal static string Root(GroupVersion version) =>
        version.Group.Length == 0 ? "/api/" + version.Version : $"/apis/{version.Group}/{version.Version}";
}
