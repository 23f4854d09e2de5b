using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Tests.Server;

namespace Ballast.ApiServer.Tests.Handlers;

/// <summary>Of two controllers that apply the same change to one version, only the first may hear that it has succeeded.</summary>
public sealed class ApplyPreconditionTests(ApiServerFixture fixture)
{
    private const string Deployment = """
        apiVersion: apps/v1
        kind: Deployment
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: web, image: web}]}
        """;

    /// <summary>Each has a number in place of N.</summary>
    public static TheoryData<string, string> Changes =>
        new()
        {
            { "", "apiVersion: apps/v1, kind: Deployment, spec: {minReadySeconds: N}" },
            { "/status", "apiVersion: apps/v1, kind: Deployment, status: {collisionCount: N}" },
            { "/scale", "apiVersion: autoscaling/v1, kind: Scale, spec: {replicas: N}" },
        };

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task An_old_version_or_another_UID_is_a_conflict_whether_or_not_anything_would_change(string subresource, string change)
    {
        var (path, created) = await CreateAsync();
        var old = $"resourceVersion: '{created.ResourceVersion}'";
        var (code, applied) = await ApplyAsync(path + subresource, change, 2, old);
        Assert.Equal(HttpStatusCode.OK, code);

        foreach (var precondition in (string[])[old, "uid: another"])
        {
            Assert.Equal(HttpStatusCode.Conflict, (await ApplyAsync(path + subresource, change, 2, precondition)).Code);
            Assert.Equal(HttpStatusCode.Conflict, (await ApplyAsync(path + subresource, change, 3, precondition)).Code);
        }
        Assert.Equal(applied.ResourceVersion, (await fixture.Server.SendAsync(HttpMethod.Get, path)).Body.ResourceVersion);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Preconditions_that_hold_or_are_empty_do_not_turn_a_repeated_apply_into_a_write(string subresource, string change)
    {
        var (path, created) = await CreateAsync();
        var (_, applied) = await ApplyAsync(path + subresource, change, 2, "");
        string[] preconditions =
        [
            $"resourceVersion: '{applied.ResourceVersion}', uid: '{created.Uid}'",
            "resourceVersion: '', uid: ''",
            "resourceVersion: '0'",
            "",
        ];

        foreach (var precondition in preconditions)
        {
            var (code, repeated) = await ApplyAsync(path + subresource, change, 2, precondition);
            Assert.Equal((precondition, HttpStatusCode.OK, applied.ResourceVersion), (precondition, code, repeated.ResourceVersion));
        }
    }

    private async Task<(string Path, JsonObject Created)> CreateAsync()
    {
        var path = $"/apis/apps/v1/namespaces/{await fixture.Server.NamespaceAsync()}/deployments/web";
        var (code, created) = await PatchAsync($"{path}?fieldManager=owner", $"{Deployment}\nmetadata: {{name: web}}");
        Assert.Equal(HttpStatusCode.Created, code);
        return (path, created);
    }

    private Task<(HttpStatusCode Code, JsonObject Body)> ApplyAsync(string path, string change, int number, string preconditions) =>
        PatchAsync(
            $"{path}?fieldManager=controller&force=true",
            $"{{{change.Replace("N}", $"{number}}}", StringComparison.Ordinal)}, metadata: {{name: web, {preconditions}}}}}"
        );

    private Task<(HttpStatusCode Code, JsonObject Body)> PatchAsync(string url, string yaml) =>
        fixture.Server.SendAsync(HttpMethod.Patch, url, yaml, "application/apply-patch+yaml");
}
