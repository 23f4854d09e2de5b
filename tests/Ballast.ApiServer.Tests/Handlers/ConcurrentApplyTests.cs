using System.Net;
using Ballast.ApiServer.Tests.Server;

namespace Ballast.ApiServer.Tests.Handlers;

public sealed class ConcurrentApplyTests(ApiServerFixture fixture)
{
    [Fact]
    public async Task Of_applies_that_race_to_create_an_object_one_creates_it_and_the_others_add_their_fields()
    {
        var path = $"/api/v1/namespaces/{await fixture.Server.NamespaceAsync()}/configmaps/shared";
        var answers = await Task.WhenAll(
            "abcdefgh".Select(key =>
                fixture.Server.SendAsync(
                    HttpMethod.Patch,
                    $"{path}?fieldManager={key}",
                    $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: shared}}, data: {{{key}: x}}}}",
                    "application/apply-patch+yaml"
                )
            )
        );

        Assert.Equal([.. Enumerable.Repeat(HttpStatusCode.OK, 7), HttpStatusCode.Created], answers.Select(answer => answer.Code).Order());
        Assert.Equal(8, (await fixture.Server.SendAsync(HttpMethod.Get, path)).Body["data"]!.AsObject().Count);
    }
}
