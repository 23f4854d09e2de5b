using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ballast.TestClusters.Tests;

/// <summary>The manifests name a Service, as those of an operator do.</summary>
public sealed class WebhookTests : ClusterTest
{
    [Fact]
    public async Task Admission_webhooks_are_called_at_the_tests_server()
    {
        string[] configurations = [Configuration("Mutating", "/mutate"), Configuration("Validating", "/validate")];
        await StartAsync(ApiOnly with { ManifestPaths = [Write("webhooks.yaml", string.Join("\n---\n", configurations))] });
        await using var server = await ServeAsync(
            (path, request) =>
                path == "/mutate"
                    ? new()
                    {
                        ["allowed"] = true,
                        ["patchType"] = "JSONPatch",
                        ["patch"] = Convert.ToBase64String("""[{"op":"add","path":"/metadata/labels","value":{"seen":"yes"}}]"""u8),
                    }
                    : new() { ["allowed"] = (string?)request["name"] != "bad" }
        );

        Assert.Equal("yes", (await CreateAsync("good")).GetLabel("seen"));
        var refusal = await RefusedAsync(HttpStatusCode.BadRequest, () => CreateAsync("bad"));
        Assert.Contains("denied the request", refusal.Content, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_url_with_two_slashes_as_envtest_writes_it_is_called_with_one()
    {
        await StartAsync(ApiOnly);
        var authority = Convert.ToBase64String(Encoding.ASCII.GetBytes(Cluster.Webhooks.CaBundle));
        await Cluster.ApplyAsync(ConfigurationOf("Validating", $"url: '{Cluster.Webhooks.Address}/a//b', caBundle: {authority}"), Cancel);
        var called = "";
        await using var server = await ServeAsync(
            (path, _) =>
            {
                called = path;
                return new() { ["allowed"] = true };
            }
        );

        await CreateAsync("good");
        Assert.Equal("/a/b", called);
    }

    [Fact]
    public async Task A_conversion_webhook_is_called_at_the_tests_server()
    {
        const string Second = """

                - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
              conversion:
                strategy: Webhook
                webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: system, name: operator, path: /convert}}}
            """;
        await StartAsync(ApiOnly with { CrdPaths = [Write("crd.yaml", WidgetCrd + Second)] });
        await using var server = await ServeAsync(
            (path, request) =>
            {
                var widget = request["objects"]![0]!.DeepClone();
                (widget["apiVersion"], widget["convertedAt"]) = ((string?)request["desiredAPIVersion"], path);
                return new()
                {
                    ["result"] = new JsonObject { ["status"] = "Success" },
                    ["convertedObjects"] = new JsonArray(widget),
                };
            }
        );
        await Cluster.ApplyAsync("{apiVersion: example.com/v1, kind: Widget, metadata: {name: one}}", Cancel);

        var read = (JsonElement)
            await Client.CustomObjects.GetNamespacedCustomObjectAsync("example.com", "v2", Default, "widgets", "one", Cancel);
        Assert.Equal("/convert", read.GetProperty("convertedAt").GetString());
    }

    private static string Configuration(string kind, string path) =>
        ConfigurationOf(kind, $"service: {{namespace: system, name: operator, path: '{path}'}}");

    private static string ConfigurationOf(string kind, string clientConfig) =>
        $$$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: {{{kind}}}WebhookConfiguration
            metadata: {name: operator}
            webhooks:
              - name: operator.example.com
                admissionReviewVersions: [v1]
                sideEffects: None
                clientConfig: { {{{clientConfig}}} }
                rules: [{apiGroups: [""], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]
            """;

    private async Task<WebApplication> ServeAsync(Func<string, JsonNode, JsonObject> answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, Cluster.Webhooks.Port, listen => listen.UseHttps(Cluster.Webhooks.Certificate))
            );
        var app = builder.Build();
        app.Run(async http =>
        {
            var review = (await http.Request.ReadFromJsonAsync<JsonObject>())!;
            review["response"] = answer(http.Request.Path, review["request"]!);
            review["response"]!["uid"] = (string?)review["request"]!["uid"];
            await http.Response.WriteAsJsonAsync(review);
        });
        await app.StartAsync(Cancel);
        return app;
    }
}
