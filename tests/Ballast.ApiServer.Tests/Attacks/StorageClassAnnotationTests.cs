using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Server;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>The beta annotation wins over <c>storageClassName</c>, so changing it would take a claim out of its class's quota.</summary>
public sealed class StorageClassAnnotationTests(ApiServerFixture fixture)
{
    private const string Refused = "422 metadata.annotations.volume.beta.kubernetes.io/storage-class";

    /// <remarks>Each class is YAML: null is none.</remarks>
    [Theory]
    [InlineData("null", "gold", "free", "gold", Refused)]
    [InlineData("null", "gold", "gold", "gold", Refused)]
    [InlineData("null", "gold", "''", "gold", Refused)]
    [InlineData("gold", "null", "free", "null", Refused)]
    [InlineData("gold", "null", "null", "null", Refused)]
    [InlineData("gold", "free", "null", "free", Refused)]
    [InlineData("gold", "null", "null", "free", $"{Refused} spec")]
    [InlineData("gold", "null", "gold", "free", "422 spec")]
    [InlineData("null", "gold", "null", "free", "422 spec")]
    [InlineData("gold", "null", "gold", "gold", "200")]
    [InlineData("gold", "null", "null", "gold", "200")]
    [InlineData("null", "null", "null", "gold", "200")]
    [InlineData("null", "null", "''", "null", "200")]
    public async Task A_bound_claim_keeps_its_class(string annotated, string named, string newAnnotated, string newNamed, string verdict)
    {
        var annotations = annotated == "null" ? "{}" : Annotation(annotated);
        var (created, path) = await fixture.Server.CreateAsync(
            "persistentvolumeclaims",
            $$"""
            metadata: {annotations: {{annotations}}}
            spec: {storageClassName: {{named}}, volumeName: v, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
            """
        );
        Assert.Equal(201, created.Code);
        Assert.Equal(200, (await fixture.Server.PatchAsync($"{path}/status", "status: {phase: Bound}")).Code);

        var changed = await fixture.Server.PatchAsync(
            path,
            $$"""
            metadata: {annotations: {{Annotation(newAnnotated)}}}
            spec: {storageClassName: {{newNamed}}}
            """
        );

        Assert.Equal(verdict, changed.Verdict);
    }

    private static string Annotation(string value) => $"{{volume.beta.kubernetes.io/storage-class: {value}}}";
}
