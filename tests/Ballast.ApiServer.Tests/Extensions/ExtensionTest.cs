using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Patches;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Registry;
using Ballast.Testing;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Extensions;

public sealed record Reply(int Code, string Text, string[] Warnings)
{
    public JsonObject Body => JsonNode.Parse(Text)!.AsObject();

    public JsonObject Succeeded()
    {
        Assert.True(Code < 300, Text);
        return Body;
    }

    public void Refused(int code, string message)
    {
        Assert.True(
            Code == code && Body.Text("message").Contains(message, StringComparison.Ordinal),
            $"expected {code} {message}, got {Text}"
        );
    }
}

/// <summary>
/// Documents are YAML. In them and in paths, <c>$NS</c> is the test's namespace, and <c>$PORT</c> and <c>$CA</c> are those of the backend,
/// which is also the Service <c>hooks/backend</c>.
/// </summary>
[Collection<ExtensionCollection>]
public abstract class ExtensionTest(ExtensionFixture fixture) : IAsyncLifetime
{
    protected const string Admission = "/apis/admissionregistration.k8s.io/v1/";
    protected const string ConfigMaps = "/api/v1/namespaces/$NS/configmaps";
    protected const string Pods = "/api/v1/namespaces/$NS/pods";
    protected const string Deployments = "/apis/apps/v1/namespaces/$NS/deployments";
    protected const string Pod = "{metadata: {name: web, labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}";
    protected const string Deployment = "{metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}, template: " + Pod + "}}";
    protected const string Allowed = "{allowed: true}";

    private readonly List<string> _webhookKinds = [];

    protected ExtensionFixture Fixture => fixture;

    protected string Namespace { get; private set; } = "";

    /// <summary>The <c>request</c> of every review that the backend got.</summary>
    protected ConcurrentQueue<JsonObject> Reviews { get; } = new();

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Namespace = await fixture.Server.NamespaceAsync();
        await CreateAsync("/api/v1/namespaces/$NS/serviceaccounts", "metadata: {name: default}");
        if ((await PostAsync("/api/v1/namespaces", "metadata: {name: hooks}")).Code == 201)
            await ServiceAsync("hooks", "backend", fixture.Port);
    }

    public virtual async ValueTask DisposeAsync()
    {
        await RemoveWebhooksAsync();
        GC.SuppressFinalize(this);
    }

    protected JsonObject Yaml(string text) => YamlBody.Parse(Expand(text)).Value!.AsObject();

    protected JsonObject Merged(string text, string changes) => MergePatch.Apply(Yaml(text), Yaml(changes));

    protected void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(YamlBody.Parse(Expand(expected)).Value, actual), actual?.ToJsonString());

    protected string Expand(string text) =>
        new StringBuilder(text)
            .Replace("$NS", Namespace)
            .Replace("$PORT", $"{fixture.Port}")
            .Replace("$CA", Base64(fixture.Pki.Authority.ExportCertificatePem()))
            .ToString();

    protected static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    protected async Task<Reply> SendAsync(string method, string path, string? body = null, HttpClient? client = null)
    {
        using var request = new HttpRequestMessage(new(method), Expand(path));
        var type =
            method != "PATCH" ? "json"
            : path.Contains("fieldManager", StringComparison.Ordinal) ? "apply-patch+yaml"
            : "merge-patch+json";
        if (body is not null)
            request.Content = new StringContent(Yaml(body).ToJsonString(), Encoding.UTF8, $"application/{type}");
        using var answer = await (client ?? fixture.Server.Admin).SendAsync(request, Cancel);
        return new(
            (int)answer.StatusCode,
            await answer.Content.ReadAsStringAsync(Cancel),
            [.. answer.Headers.Warning.Select(w => w.Text[1..^1])]
        );
    }

    protected Task<Reply> PostAsync(string path, string body, HttpClient? client = null) => SendAsync("POST", path, body, client);

    protected async Task<JsonObject> CreateAsync(string path, string body) => (await PostAsync(path, body)).Succeeded();

    protected async Task<JsonObject> GetAsync(string path) => (await SendAsync("GET", path)).Succeeded();

    protected async Task<JsonObject> PatchAsync(string path, string patch) => (await SendAsync("PATCH", path, patch)).Succeeded();

    /// <summary>A Service that selects <c>app: web</c>, with a ready endpoint for each loopback port.</summary>
    protected async Task ServiceAsync(string ns, string name, params int[] ports)
    {
        var slices = $"/apis/discovery.k8s.io/v1/namespaces/{ns}/endpointslices";
        await CreateAsync(
            $"/api/v1/namespaces/{ns}/services",
            $$"""{metadata: {name: {{name}} }, spec: {selector: {app: web}, ports: [{port: 443}]} }"""
        );
        foreach (var port in ports)
            await CreateAsync(
                slices,
                $$"""
                metadata: {generateName: slice-, labels: {kubernetes.io/service-name: {{name}} } }
                addressType: IPv4
                ports: [{port: {{port}} }]
                endpoints: [{addresses: [127.0.0.1]}]
                """
            );
        await GetAsync(slices); // a consistent read waits for the cache
    }

    /// <summary>Makes the backend answer the reviews at <c>/NAME</c> with a <c>response</c>.</summary>
    protected void Serve(string name, Func<JsonObject, Task<string>> respond) =>
        fixture.Handlers[name] = async http =>
        {
            var review = (await JsonNode.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted))!.AsObject();
            Reviews.Enqueue(review.Object("request")!);
            var response = Yaml(await respond(review.Object("request")!).WaitAsync(http.RequestAborted));
            response.SetDefault("uid", review.Text("request", "uid"));
            review["response"] = response;
            await http.Response.WriteAsync(review.ToJsonString(), http.RequestAborted);
        };

    protected void Serve(string name, string response) => Serve(name, _ => Task.FromResult(response));

    protected static string Patch(string operations) =>
        $"{{allowed: true, patchType: JSONPatch, patch: '{Base64(YamlBody.Parse(operations).Value!.ToJsonString())}'}}";

    protected static string Rules(string resources, string version = "*") =>
        $"[{{apiGroups: ['*'], apiVersions: ['{version}'], operations: ['*'], resources: [{resources}]}}]";

    /// <summary>
    /// The webhook <c>NAME.example.com</c> at <c>/NAME</c> of the backend. The server's own writes come at any time, so it gets them only
    /// with <c>matchConditions: null</c>.
    /// </summary>
    protected JsonObject Hook(string name, string resources = "configmaps", string changes = "{}") =>
        Merged(
            $$"""
            name: {{name}}.example.com
            clientConfig: {caBundle: $CA, service: {namespace: hooks, name: backend, path: /{{name}} } }
            rules: {{Rules(resources)}}
            matchConditions: [{name: not-the-server, expression: "request.userInfo.username != 'system:apiserver'"}]
            sideEffects: None
            timeoutSeconds: 30
            admissionReviewVersions: [v1]
            """,
            changes
        );

    /// <summary>Creates or replaces the <c>mutating</c> or <c>validating</c> configuration, and waits until it is in force.</summary>
    protected async Task WebhooksAsync(string kind, params JsonObject[] webhooks)
    {
        var marker = $"m{Guid.NewGuid():N}";
        JsonArray all = [Hook(marker, "podtemplates", $"{{{SelectorOf(marker)}, clientConfig: {{service: {{name: none}}}}}}"), .. webhooks];
        await PatchAsync(
            $"{Admission}{kind}webhookconfigurations/test?fieldManager=test",
            $"{{metadata: {{name: test}}, webhooks: {all.ToJsonString()}}}"
        );
        _webhookKinds.Add(kind);
        await InForceAsync(marker);
    }

    protected async Task RemoveWebhooksAsync()
    {
        foreach (var kind in _webhookKinds.Distinct().Order(StringComparer.Ordinal).ToList())
            await WebhooksAsync(kind);
    }

    protected static string SelectorOf(string marker) => $"objectSelector: {{matchLabels: {{marker: {marker}}}}}";

    /// <summary>Waits until a PodTemplate with the marker as its label is refused by something of that name.</summary>
    protected Task InForceAsync(string marker) =>
        Eventually.TrueAsync(
            async () =>
                await PostAsync(
                    "/api/v1/namespaces/default/podtemplates?dryRun=All",
                    $"{{metadata: {{name: m, labels: {{marker: {marker}}}}}, template: {Pod}}}"
                )
                    is { Code: >= 400 } refusal
                && refusal.Text.Contains(marker, StringComparison.Ordinal),
            "the configuration is in force"
        );

    /// <summary>Creates an object, and returns the annotations of that request's audit event.</summary>
    protected async Task<JsonObject?> AuditOfAsync(string path, string body, bool withLatency = false)
    {
        var (id, line) = ($"{Guid.NewGuid():N}", (string?)null);
        await CreateAsync($"{path}?fieldManager={id}", body);
        await Eventually.TrueAsync(() =>
            (line = File.ReadAllText(fixture.Pki.PathOf("audit.log")).Split('\n').SkipLast(1).FirstOrDefault(IsOfRequest)) is not null
        );
        var annotations = JsonNode.Parse(line!)!.AsObject().Object("annotations");
        if (!withLatency)
            annotations?.Remove("apiserver.latency.k8s.io/total"); // on a slow machine
        return annotations;

        bool IsOfRequest(string text) =>
            text.Contains(id, StringComparison.Ordinal) && text.Contains("ResponseComplete", StringComparison.Ordinal);
    }

    /// <summary>A client that may do everything in these API groups.</summary>
    protected async Task<HttpClient> UserAsync(string name, string apiGroups, params string[] groups)
    {
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1/";
        var role = await CreateAsync(
            Rbac + "clusterroles",
            $"{{metadata: {{generateName: test-}}, rules: [{{apiGroups: [{apiGroups}, node.k8s.io], resources: ['*'], verbs: ['*']}}]}}"
        );
        await CreateAsync(
            Rbac + "clusterrolebindings",
            $"{{metadata: {{name: {role.Name}}}, roleRef: {{kind: ClusterRole, name: {role.Name}}}, subjects: [{{kind: Group, name: {role.Name}}}]}}"
        );
        var client = fixture.Server.ClientFor(name, [role.Name, .. groups]);
        await Eventually.TrueAsync(async () =>
            (await SendAsync("DELETE", "/apis/node.k8s.io/v1/runtimeclasses/none", null, client)).Code == 404
        );
        return client;
    }
}
