using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Handlers;

/// <summary>A write skips the stored parts that it does not touch, and nothing that a client has sent.</summary>
public sealed class UntouchedPartsTests(ApiServerFixture fixture)
{
    private const string JsonPatch = "application/json-patch+json";
    private const string Strategic = "application/strategic-merge-patch+json";

    private TestApiServer Server => fixture.Server;

    [Theory]
    [InlineData(JsonPatch, """[{"op":"replace","path":"/spec","value":{"hostNetwork":"yes"}}]""")]
    [InlineData(JsonPatch, """[{"op":"replace","path":"/metadata/managedFields","value":[{"time":"soon"}]}]""")]
    [InlineData(JsonPatch, """[{"op":"move","from":"/status","path":"/spec"}]""")]
    [InlineData(Strategic, """{"metadata":{"managedFields":[{"time":"soon"}]}}""")]
    [InlineData(Strategic, """{"spec":{"unheardOf":1}}""")]
    public async Task A_part_that_a_patch_replaces_is_checked(string type, string patch)
    {
        var (path, _) = await PodAsync();
        var (code, status) = await Server.SendAsync(HttpMethod.Patch, $"{path}/status?fieldValidation=Strict", patch, type);
        Assert.True(code == HttpStatusCode.UnprocessableEntity, status.ToJsonString());
    }

    [Fact]
    public async Task Writes_of_a_pods_status_leave_its_spec_and_generation_and_only_a_change_is_stored()
    {
        var (path, created) = await PodAsync();
        const string Running = """{"status":{"phase":"Running"}}""";
        var (_, patched) = await Server.SendAsync(HttpMethod.Patch, $"{path}/status?fieldManager=kubelet", Running, Strategic);
        var (_, repeated) = await Server.SendAsync(HttpMethod.Patch, $"{path}/status?fieldManager=kubelet", Running, Strategic);
        var sent = patched.DeepClone();
        (sent["spec"]!["hostname"], sent["status"]!["message"]) = ("ignored", "put");
        var (_, put) = await Server.SendAsync(HttpMethod.Put, $"{path}/status?fieldManager=other", sent.ToJsonString());

        Assert.Equal(patched.ToJsonString(), repeated.ToJsonString());
        Assert.Equal(created.Select(field => field.Key), put.Select(field => field.Key));
        Assert.Equal((created["spec"]!.ToJsonString(), 1), (put["spec"]!.ToJsonString(), put.Generation));
        Assert.Equal("""{"f:status":{"f:phase":{}}}""", FieldsOf(put, "kubelet"));
        Assert.Equal("""{"f:status":{"f:message":{}}}""", FieldsOf(put, "other"));
    }

    [Fact]
    public async Task An_update_that_starts_over_has_the_whole_body_again()
    {
        var maps = $"/api/v1/namespaces/{await Server.NamespaceAsync()}/configmaps";
        await Server.SendAsync(HttpMethod.Post, maps, """{"metadata":{"name":"x"}}""");
        var answers = await Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(i =>
                    Server.SendAsync(HttpMethod.Put, $"{maps}/x", $$"""{"metadata":{"name":"x"},"data":{"n":"{{i}}"},"unheardOf":1}""")
                )
        );
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"{i}"), answers.Select(answer => (string?)answer.Body["data"]?["n"]));
        Assert.All(answers, answer => Assert.False(answer.Body.ContainsKey("unheardOf")));
    }

    private static string FieldsOf(JsonObject pod, string manager) =>
        pod.Metadata["managedFields"]!.AsArray().Single(entry => (string?)entry!["manager"] == manager)!["fieldsV1"]!.ToJsonString();

    private async Task<(string Path, JsonObject Pod)> PodAsync()
    {
        var ns = $"/api/v1/namespaces/{await Server.NamespaceAsync()}";
        await Server.SendAsync(HttpMethod.Post, $"{ns}/serviceaccounts", """{"metadata":{"name":"default"}}""");
        var (code, pod) = await Server.SendAsync(
            HttpMethod.Post,
            $"{ns}/pods",
            """{"metadata":{"name":"web"},"spec":{"containers":[{"name":"c","image":"i"}]}}"""
        );
        Assert.True(code == HttpStatusCode.Created, pod.ToJsonString());
        return ($"{ns}/pods/web", pod);
    }
}
