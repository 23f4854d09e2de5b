using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiServer.CustomResources;
using Ballast.ApiServer.OpenApi;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Tests.CustomResources;

/// <summary>What keeps hundreds of large CRDs cheap.</summary>
public sealed class ManyDefinitionsTests
{
    [Fact]
    public void A_definition_is_served_and_listed_in_openapi_without_reading_its_schema()
    {
        var large = Crd("a", string.Join(',', Enumerable.Range(0, 5000).Select(i => $$"""  "f{{i}}": {"type": "string"} """)));
        _ = Published(null, Define(Crd("a", ""))).Index.Pieces.Value;

        var before = GC.GetAllocatedBytesForCurrentThread();
        _ = Published(null, Define(large)).Index.Pieces.Value;

        // The pool lends the parser its table; a tree of the schema would be twenty times its text.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 6 * large.Length);
    }

    [Fact]
    public void A_changed_schema_renews_the_documents_of_its_group_version_alone()
    {
        var before = Published(null, Define(Crd("a", "")), Define(Crd("b", "")));
        var after = Published(before, Define(Crd("a", "")), Define(Crd("b", """ "brandNew": {"type": "string"} """)));

        Assert.Same(before.V3(new("a.example.com", "v1")), after.V3(new("a.example.com", "v1")));
        foreach (
            var document in (Func<OpenApiDocuments, EncodedDocument>[])
                [d => d.V3(new("b.example.com", "v1"))!, d => d.V2, d => d.V2Protobuf]
        )
        {
            Assert.NotEqual(document(before).Hash, document(after).Hash);
            Assert.DoesNotContain("brandNew", TextOf(document(before)), StringComparison.Ordinal);
            Assert.Contains("brandNew", TextOf(document(after)), StringComparison.Ordinal);
        }
        Assert.Contains(after.V3(new("b.example.com", "v1"))!.Hash, TextOf(after.Index), StringComparison.Ordinal);
    }

    [Fact]
    public void Hashes_are_the_same_on_every_server_and_follow_what_is_not_in_the_schema()
    {
        var definition = Define(Crd("a", ""));
        Assert.Equal(Published(null, definition).V2.Hash, Published(null, Define(Crd("a", ""))).V2.Hash);
        foreach (var other in (ResourceDefinition[])[definition with { Namespaced = true }, definition with { Verbs = ["get"] }])
            Assert.NotEqual(Published(null, definition).V2.Hash, Published(null, other).V2.Hash);
    }

    [Fact]
    public void The_outline_has_all_but_the_large_parts() =>
        Assert.True(
            JsonNode.DeepEquals(
                JsonNode.Parse("""{"metadata": {"name": "a"}, "spec": {"group": "b", "versions": [{"name": "v1"}]}, "status": {"c": 1}}"""),
                StoredCrd
                    .Read(
                        """
                        {"metadata": {"name": "a", "annotations": {}, "managedFields": []},
                         "spec": {"group": "b", "versions": [{"name": "v1", "schema": {}}]}, "status": {"c": 1}}
                        """u8.ToArray()
                    )
                    .Outline
            )
        );

    private static string TextOf(EncodedDocument document) =>
        string.Concat(document.Pieces.Value.Select(p => Encoding.Latin1.GetString(p.Span)));

    private static OpenApiDocuments Published(OpenApiDocuments? before, params ResourceDefinition[] definitions) =>
        new(KubernetesVersion.Latest, definitions, [], before);

    private static ResourceDefinition Define(byte[] crd) =>
        CustomResourceKind.Definitions(StoredCrd.Read(crd), webhooks: null!, TimeProvider.System).Single();

    private static byte[] Crd(string group, string fields) =>
        Encoding.UTF8.GetBytes(
            $$"""
            {"metadata": {"name": "things.{{group}}.example.com"},
             "spec": {"group": "{{group}}.example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
               "versions": [{"name": "v1", "served": true, "storage": true,
                 "schema": {"openAPIV3Schema": {"type": "object", "properties": { {{fields}} } } } }]},
             "status": {"acceptedNames": {"plural": "things", "kind": "Thing"} } }
            """
        );
}
