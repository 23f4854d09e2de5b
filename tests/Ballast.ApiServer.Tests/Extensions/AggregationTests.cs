using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ballast.ApiServer.Tests.Extensions;

public sealed class AggregationTests(ExtensionFixture fixture) : ExtensionTest(fixture)
{
    private const string ApiService = "/apis/apiregistration.k8s.io/v1/apiservices/v1.wardle.example.com";
    private const string Root = "/apis/wardle.example.com/v1";
    private const string Flunders = Root + "/namespaces/default/flunders";

    /// <summary>A condition does not name its spec, so the next test would take this <c>Passed</c> for its own.</summary>
    public override async ValueTask DisposeAsync()
    {
        await SendAsync("DELETE", "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.metrics.k8s.io");
        await SendAsync("DELETE", ApiService);
        await Eventually.TrueAsync(async () => await DiscoveredAsync() is null, "the extension is gone from discovery");
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Authorized_requests_arrive_with_the_users_identity_and_no_other()
    {
        await RegisterAsync();
        var jane = await UserAsync("jane", "wardle.example.com", "dev");
        jane.DefaultRequestHeaders.Add("X-Remote-Group", "system:masters");
        jane.DefaultRequestHeaders.Add("X-Team", "system:masters");

        var seen = (await PostAsync(Flunders + "/%252e%252e?a=b%20c", "{a: 1}", jane)).Succeeded();

        Assert.Equal(
            ("CN=front-proxy-client", $"{Flunders}/%2e%2e?a=b%20c", "{\"a\":1}"),
            (seen.Text("caller"), seen.Text("url"), seen.Text("body"))
        );
        Assert.Equal(["jane"], seen.Strings("X-Remote-User"));
        Assert.Equal(
            ["dev", "system:authenticated"],
            seen.Strings("X-Remote-Group").Where(g => !g.StartsWith("test-", StringComparison.Ordinal))
        );
        Assert.False(seen.Has("X-Team"));
        (await SendAsync("GET", Flunders, null, Fixture.Server.ClientFor("stranger"))).Refused(403, "cannot list");
    }

    [Fact]
    public async Task A_line_break_in_a_name_cannot_add_a_group()
    {
        using var unused = new SocketsHttpHandler();
        using var http = new HttpClient(
            new Aggregation.IdentityHandler(new("jane\r\nX-Remote-Group: system:masters", []), new([], []), unused)
        );
        await Assert.ThrowsAsync<StatusException>(() => http.GetAsync("https://127.0.0.1:1/", Cancel));
    }

    [Fact]
    public async Task A_watch_is_passed_on_as_it_comes()
    {
        await RegisterAsync();
        using var watch = new StreamReader(await Fixture.Server.Admin.GetStreamAsync(Flunders + "?watch=true", Cancel));
        Assert.Contains("watch=true", await watch.ReadLineAsync(Cancel), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upgraded_connection_is_passed_on()
    {
        await RegisterAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, Flunders + "/one/exec");
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", "SPDY/3.1");
        using var answer = await Fixture.Server.Admin.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
        await using var stream = await answer.Content.ReadAsStreamAsync(Cancel);
        using var reader = new StreamReader(stream);

        await stream.WriteAsync("ping\n"u8.ToArray(), Cancel);
        Assert.Equal("ping", await reader.ReadLineAsync(Cancel).AsTask().WaitAsync(Patience.Seconds(60), Cancel));
    }

    [Fact]
    public async Task A_metrics_server_takes_precedence_over_the_built_in_metrics()
    {
        await RegisterAsync();
        await CreateAsync(
            "/apis/apiregistration.k8s.io/v1/apiservices",
            """
            metadata: {name: v1beta1.metrics.k8s.io}
            spec:
              group: metrics.k8s.io
              version: v1beta1
              groupPriorityMinimum: 100
              versionPriority: 100
              insecureSkipTLSVerify: true
              service: {namespace: hooks, name: backend}
            """
        );
        foreach (var path in (string[])["/apis/metrics.k8s.io/v1beta1", "/apis/metrics.k8s.io/v1beta1/nodes"])
            await Eventually.TrueAsync(async () => await SendAsync("GET", path) is { Code: 200 } reply && reply.Body.Text("url") == path);
    }

    [Fact]
    public async Task Discovery_and_OpenAPI_include_the_extension()
    {
        await RegisterAsync();

        AssertJson(
            """
            version: v1
            freshness: Current
            resources:
            - resource: flunders
              responseKind: {group: wardle.example.com, version: v1, kind: Flunder}
              scope: Namespaced
              singularResource: ''
              verbs: [list]
              subresources: [{subresource: scale, responseKind: {group: autoscaling, version: v1, kind: Scale}, verbs: [get]}]
            """,
            await DiscoveredAsync()
        );
        Assert.Equal(
            ["apiregistration.k8s.io", "wardle.example.com"],
            (await GetAsync("/apis")).Objects("groups").Take(2).Select(g => g.Text("name"))
        );
        Assert.True((await GetAsync("/openapi/v3" + Root)).Has("paths", Flunders));
        var v2 = await GetAsync("/openapi/v2");
        Assert.Equal((true, false), (v2.Has("definitions", "Flunder"), v2.Has("paths", "/elsewhere")));
        Assert.Equal("pretty", v2.Objects("paths", Flunders, "parameters").Single().Text("name"));
    }

    [Fact]
    public async Task An_extension_stays_in_discovery_and_OpenAPI_until_its_changed_spec_is_checked()
    {
        await RegisterAsync();
        var duringChecks = new ConcurrentQueue<(string Freshness, int OpenApi)>();
        var answer = Fixture.Handlers["apis"];
        Fixture.Handlers["apis"] = async http =>
        {
            duringChecks.Enqueue(((await DiscoveredAsync()).Text("freshness"), (await SendAsync("GET", "/openapi/v3" + Root)).Code));
            await answer(http);
        };

        await PatchAsync(ApiService, "spec: {groupPriorityMinimum: 1}");

        await Eventually.TrueAsync(async () => (await GetAsync("/apis")).Objects("groups").Last().Text("name") == "wardle.example.com");
        await Eventually.TrueAsync(() => !duringChecks.IsEmpty);
        Assert.All(duringChecks, seen => Assert.Equal(("Current", 200), seen));
    }

    [Fact]
    public async Task The_condition_says_why_a_server_is_unavailable_until_it_is_back()
    {
        await RegisterAsync("spec: {caBundle: null}", "FailedDiscoveryCheck");
        await RegisterAsync("spec: {service: {port: 8443}}", "ServicePortError");
        await RegisterAsync("spec: {service: {namespace: $NS}, caBundle: null, insecureSkipTLSVerify: true}", "ServiceNotFound");
        Assert.Equal(503, (await SendAsync("GET", Flunders)).Code);
        Assert.Equal("Stale", (await DiscoveredAsync()).Text("freshness"));

        // One of its endpoints refuses connections.
        await ServiceAsync(Namespace, "backend", 1, Fixture.Port);
        await ReasonAsync("Passed");
        for (var i = 0; i < 10; i++)
            await GetAsync(Flunders);

        (await SendAsync("DELETE", ApiService)).Succeeded();
        await Eventually.TrueAsync(async () => (await SendAsync("GET", Flunders)).Code == 404);
        Assert.Null(await DiscoveredAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    public async Task An_extension_may_have_only_aggregated_discovery(string plain)
    {
        await RegisterAsync();
        var groups = Yaml(
            "items: [{metadata: {name: wardle.example.com}, versions: [{version: v1, resources: [{resource: a, verbs: 1}]}]}]"
        );
        Fixture.Handlers["apis"] = http =>
            http.Request.Path == Root ? http.Response.WriteAsync(plain, http.RequestAborted) : WriteAsync(http, groups);

        await PatchAsync(
            ApiService + "?fieldManager=test",
            Merged(
                    (await GetAsync(ApiService)).ToJsonString(),
                    "{metadata: {managedFields: null, resourceVersion: null}, spec: {versionPriority: 11}}"
                )
                .ToJsonString()
        );

        await Eventually.TrueAsync(async () =>
            (await DiscoveredAsync()).Objects("resources").Any(r => r.Text("resource") == "a" && r["verbs"] is JsonArray)
        );
    }

    [Fact]
    public async Task A_redirect_does_not_reach_the_client()
    {
        await RegisterAsync();

        (await SendAsync("GET", Flunders + "?moved=1")).Refused(502, "the backend attempted to redirect");
    }

    [Fact]
    public async Task Extension_servers_can_read_whom_to_trust()
    {
        const string Path = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
        await Eventually.TrueAsync(async () => (await SendAsync("GET", Path)).Code == 200);
        var published = await GetAsync(Path);
        Assert.Equal(Fixture.Pki.Authority.ExportCertificatePem() + "\n", published.Text("data", "requestheader-client-ca-file"));
        Assert.Equal("[\"X-Remote-User\"]", published.Text("data", "requestheader-username-headers"));

        published["data"]!["requestheader-client-ca-file"] = "another cluster's";
        (await SendAsync("PUT", Path, published.ToJsonString())).Succeeded();
        await Eventually.TrueAsync(
            async () => (await GetAsync(Path)).Text("data", "requestheader-client-ca-file").Contains("BEGIN", StringComparison.Ordinal),
            "it is repaired",
            TimeSpan.FromSeconds(20)
        );
    }

    private async Task<JsonObject?> DiscoveredAsync()
    {
        var client = Fixture.Server.ClientFor("anyone");
        client.DefaultRequestHeaders.Add("Accept", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
        return (await SendAsync("GET", "/apis", null, client))
            .Body.Objects("items")
            .Where(g => g.Name == "wardle.example.com")
            .SelectMany(g => g.Objects("versions"))
            .SingleOrDefault();
    }

    private async Task RegisterAsync(string changes = "{}", string reason = "Passed")
    {
        Fixture.Handlers["apis"] = http =>
            http.Request.Path != Root
                ? EchoAsync(http)
                : WriteAsync(
                    http,
                    Yaml(
                        """
                        resources:
                        - {name: flunders, namespaced: true, kind: Flunder, verbs: [list]}
                        - {name: flunders/scale, namespaced: true, group: autoscaling, version: v1, kind: Scale, verbs: [get]}
                        """
                    )
                );
        Fixture.Handlers["openapi"] = http =>
            WriteAsync(
                http,
                Yaml(
                    $$"""
                    paths: {/elsewhere: {}, {{Flunders}}: {parameters: [{$ref: '#/parameters/p'}]} }
                    parameters: {p: {name: pretty, in: query, type: string} }
                    definitions: {Flunder: {type: object} }
                    """
                )
            );
        await PatchAsync(
            ApiService + "?fieldManager=test",
            Merged(
                    """
                    metadata: {name: v1.wardle.example.com}
                    spec:
                      group: wardle.example.com
                      version: v1
                      groupPriorityMinimum: 19000
                      versionPriority: 10
                      caBundle: $CA
                      service: {namespace: hooks, name: backend}
                    """,
                    changes
                )
                .ToJsonString()
        );
        await ReasonAsync(reason);
    }

    private Task ReasonAsync(string reason) =>
        Eventually.TrueAsync(async () => (await GetAsync(ApiService)).Condition("Available").Text("reason") == reason, reason);

    private static async Task EchoAsync(HttpContext http)
    {
        if (http.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true } upgrade)
        {
            http.Response.Headers.Upgrade = http.Request.Headers.Upgrade;
            var connection = await upgrade.UpgradeAsync();
            await connection.CopyToAsync(connection, http.RequestAborted);
            return;
        }
        if (http.Request.Query.ContainsKey("moved"))
            http.Response.Redirect("/version");
        using var body = new StreamReader(http.Request.Body);
        var seen = new JsonObject
        {
            ["caller"] = http.Connection.ClientCertificate?.Subject,
            ["url"] = http.Request.Path.Value + http.Request.QueryString.Value,
            ["body"] = await body.ReadToEndAsync(http.RequestAborted),
        };
        foreach (var (name, values) in http.Request.Headers)
            seen[name] = new JsonArray([.. values]);
        await WriteAsync(http, seen);
        if (http.Request.Query.ContainsKey("watch"))
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
    }

    private static Task WriteAsync(HttpContext http, JsonObject document) =>
        http.Response.WriteAsync(document.ToJsonString() + "\n", http.RequestAborted);
}
