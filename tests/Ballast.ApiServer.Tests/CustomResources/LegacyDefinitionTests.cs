using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.CustomResources;

namespace Ballast.ApiServer.Tests.CustomResources;

/// <summary>An adopted cluster may have CRDs that were created through <c>v1beta1</c>.</summary>
public sealed class LegacyDefinitionTests
{
    private const string Partial = """ "validation":{"openAPIV3Schema":{"properties":{"spec":{"type":"object"}}}}, """;

    [Theory]
    [InlineData("", false)]
    [InlineData("\"preserveUnknownFields\":true," + Partial, false)]
    [InlineData("\"preserveUnknownFields\":false," + Partial, true)]
    public void Its_objects_are_pruned_only_if_it_says_so(string spec, bool prunes)
    {
        var stored = $$"""
            {"kind":"CustomResourceDefinition","apiVersion":"apiextensions.k8s.io/v1beta1","spec":{ {{spec}} "versions":[{"name":"v1"}] } }

            """;
        var crd = StoredCrd.Read(StoredJson.Of(Encoding.UTF8.GetBytes(stored)));

        Assert.Equal(prunes, UnknownFields.Prune(JsonNode.Parse("""{"spec":{"size":1}}""")!.AsObject(), crd.Schemas["v1"].Value));
    }
}
