using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.OpenApi;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.OpenApi;

/// <summary>An encoded document and what identifies it.</summary>
/// <param name="Hash">Known without making the document.</param>
/// <param name="Pieces">The document is these, one after the other.</param>
internal sealed record EncodedDocument(string Hash, Lazy<IReadOnlyList<ReadOnlyMemory<byte>>> Pieces);

/// <summary>The OpenAPI documents of a set of definitions. Each is made when it is first asked for: most never are.</summary>
internal sealed class OpenApiDocuments
{
    private readonly Dictionary<GroupVersion, GroupVersionDocuments> _groupVersions;

    /// <param name="server">Its version decides which fields built-in kinds have.</param>
    /// <param name="definitions">What this server serves.</param>
    /// <param name="extensions">What others serve in its place.</param>
    /// <param name="before">What has been made of the group versions that are still the same is taken over from it.</param>
    public OpenApiDocuments(
        KubernetesVersion server,
        IReadOnlyList<ResourceDefinition> definitions,
        IReadOnlyList<ExtensionApi> extensions,
        OpenApiDocuments? before
    )
    {
        Definitions = definitions;
        Extensions = extensions;
        var all = GroupVersions(server, definitions, extensions, before);
        _groupVersions = all.ToDictionary(g => g.Version);
        var hashes = string.Concat(all.Select(g => g.Hash));
        Index = Of("index", () => [Documents.Encode(OpenApiV3.Index(all.Where(g => g.V3 is not null).Select(g => (g.Version, g.Hash))))]);
        V2 = Of("json", () => OpenApiV2Part.JoinJson(OpenApiV2.Document([], server.GitVersion), [.. all.Select(g => g.V2Json)]));
        V2Protobuf = Of("protobuf", () =>
            OpenApiV2Part.JoinProtobuf(OpenApiV2.Document([], server.GitVersion), [.. all.Select(g => g.V2Protobuf)])
        );

        EncodedDocument Of(string form, Func<IReadOnlyList<ReadOnlyMemory<byte>>> make) =>
            new(OpenApiV3.Hash(Encoding.UTF8.GetBytes(form + hashes)), new(make));
    }

    public IReadOnlyList<ResourceDefinition> Definitions { get; }

    public IReadOnlyList<ExtensionApi> Extensions { get; }

    public EncodedDocument Index { get; }

    public EncodedDocument V2 { get; }

    public EncodedDocument V2Protobuf { get; }

    /// <summary>Null if nothing is served at that version.</summary>
    public EncodedDocument? V3(GroupVersion version) => _groupVersions.GetValueOrDefault(version)?.V3;

    /// <summary>Apart from the constructor, whose closures live on and must not hold <paramref name="before"/>.</summary>
    private static List<GroupVersionDocuments> GroupVersions(
        KubernetesVersion server,
        IReadOnlyList<ResourceDefinition> definitions,
        IReadOnlyList<ExtensionApi> extensions,
        OpenApiDocuments? before
    ) =>
        definitions
            .SelectMany(d => d.Versions.Select(v => (Definition: d, Version: v)))
            .GroupBy(p => new GroupVersion(p.Definition.Group, p.Version.Name))
            .Where(g => extensions.All(e => e.Version != g.Key))
            .Select(g => GroupVersionDocuments.Local(server, g.Key, [.. g]))
            .Concat(extensions.Select(e => GroupVersionDocuments.Remote(server, e)))
            .Select(made => before?._groupVersions.GetValueOrDefault(made.Version) is { } known && known.Hash == made.Hash ? known : made)
            .ToList();
}
