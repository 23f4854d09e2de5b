using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;

namespace Ballast.TestClusters.Manifests;

/// <summary>An object to install.</summary>
/// <param name="Document">As it was written.</param>
/// <param name="Source">Its file and line, for messages.</param>
internal sealed record Manifest(JsonObject Document, string Source)
{
    public bool IsCrd => Is("apiextensions.k8s.io", "CustomResourceDefinition");

    public bool IsWebhookConfiguration =>
        Is("admissionregistration.k8s.io", "MutatingWebhookConfiguration")
        || Is("admissionregistration.k8s.io", "ValidatingWebhookConfiguration");

    /// <summary>The objects of all documents, those in a <c>List</c> included.</summary>
    public static IReadOnlyList<Manifest> Parse(string yaml, string name)
    {
        try
        {
            return [.. YamlDocument.ParseAll(yaml).SelectMany(document => ObjectsIn(document.Value, $"{name}:{document.Source.Line}"))];
        }
        catch (YamlSyntaxException wrong)
        {
            throw new TestClusterException($"{name}:{wrong.Line}: {wrong.Message}", wrong);
        }
    }

    private static IEnumerable<Manifest> ObjectsIn(JsonNode? document, string source) =>
        document switch
        {
            null => [],
            JsonObject { Kind: "List" } list when list["items"] is JsonArray items => items.SelectMany(item => ObjectsIn(item, source)),
            JsonObject one => [new(one, source)],
            _ => throw new TestClusterException($"{source}: this is not an object with apiVersion, kind and metadata"),
        };

    private bool Is(string group, string kind) => Document.Kind == kind && Document.ApiVersion.Split('/')[0] == group;
}
