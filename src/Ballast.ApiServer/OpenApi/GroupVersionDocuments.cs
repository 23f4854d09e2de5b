using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.OpenApi;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.OpenApi;

/// <summary>What OpenAPI says about one group version: its v3 document, and its part of the v2 document. Both are kept encoded.</summary>
internal sealed class GroupVersionDocuments
{
    // They change with the code that writes the documents, and with the built-in schemas.
    private static readonly string Build =
        $"{typeof(OpenApiV3).Module.ModuleVersionId} {typeof(GroupVersionDocuments).Module.ModuleVersionId}";

    private readonly Lazy<OpenApiV2Part> _v2Json;
    private readonly Lazy<OpenApiV2Part> _v2Protobuf;

    private GroupVersionDocuments(GroupVersion version, ReadOnlySpan<byte> sources, Func<JsonObject>? v3, Func<JsonObject> v2)
    {
        Version = version;
        Hash = OpenApiV3.Hash(sources);
        V3 = v3 is null ? null : new(Hash, new(() => [Documents.Encode(v3())]));
        _v2Json = new(() => OpenApiV2Part.Json(v2()));
        _v2Protobuf = new(() => OpenApiV2Part.Protobuf(v2()));
    }

    public GroupVersion Version { get; }

    /// <summary>Of what the documents are made from. Every <c>kubectl apply</c> asks for all hashes, and for few documents.</summary>
    public string Hash { get; }

    /// <summary>Null for an extension that has none.</summary>
    public EncodedDocument? V3 { get; }

    public OpenApiV2Part V2Json => _v2Json.Value;

    public OpenApiV2Part V2Protobuf => _v2Protobuf.Value;

    public static GroupVersionDocuments Local(
        KubernetesVersion server,
        GroupVersion version,
        IReadOnlyList<(ResourceDefinition Definition, ResourceVersion Version)> resources
    )
    {
        var served = resources.Select(r => (Resource: ServedOf(r.Definition, r.Version), Schema: r.Version.CustomSchema)).ToList();
        var sources = $"{Build} {server.GitVersion}\n{string.Join('\n', served.Select(s => $"{Describe(s.Resource)} {s.Schema?.Hash}"))}";
        return new(version, Encoding.UTF8.GetBytes(sources), V3, () => OpenApiV2.Document([V3()], server.GitVersion));

        JsonObject V3() =>
            OpenApiV3.Document(
                version,
                [.. served.Select(s => s.Resource with { CustomSchema = s.Schema?.Read() })],
                server.GitVersion,
                SchemaCatalog.Of(server.Minor)
            );
    }

    public static GroupVersionDocuments Remote(KubernetesVersion server, ExtensionApi extension) =>
        new(
            extension.Version,
            [
                .. Encoding.UTF8.GetBytes($"{extension.Version}"),
                .. Documents.Encode(extension.OpenApiV3 ?? []),
                .. Documents.Encode(extension.OpenApiV2 ?? []),
            ],
            extension.OpenApiV3 is { } v3 ? () => v3 : null,
            () => OpenApiV2.Merge(OpenApiV2.Document([], server.GitVersion), extension.OpenApiV2 ?? [], extension.Version)
        );

    private static string Describe(ServedResource resource) =>
        $"{resource.Resource} {resource.Kind} {resource.Namespaced} {resource.SchemaName} {string.Join(',', resource.Verbs)} "
        + $"{string.Join(',', resource.SelectableFields)} "
        + string.Join(' ', resource.Subresources.Select(s => $"{s.Name} {s.Kind} {s.SchemaName} {string.Join(',', s.Verbs)}"));

    private static ServedResource ServedOf(ResourceDefinition definition, ResourceVersion version)
    {
        var groupVersion = new GroupVersion(definition.Group, version.Name);
        return new()
        {
            Resource = definition.Resource,
            Kind = groupVersion.WithKind(definition.Kind),
            Namespaced = definition.Namespaced,
            Verbs = definition.Verbs,
            SchemaName = version.SchemaName,
            SelectableFields = [.. definition.SelectableFields.Keys],
            Subresources = [.. definition.Subresources.Values.Select(s => SubresourceOf(s, groupVersion, definition, version))],
        };
    }

    private static ServedSubresource SubresourceOf(
        Subresource subresource,
        GroupVersion groupVersion,
        ResourceDefinition definition,
        ResourceVersion version
    ) =>
        subresource.Handler is FieldSubresource
            ? new(subresource.Name, groupVersion.WithKind(definition.Kind), version.SchemaName, subresource.Verbs)
            : new(subresource.Name, subresource.Kind, SchemaCatalog.BuiltIn.NameOf(subresource.Kind), subresource.Verbs);
}
