using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Handlers;
using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase.Serving;
using Ballast.Testing;

namespace Ballast.ApiServer.Tests.Compatibility;

/// <summary>Demands of the conformance tests, and of tools, that span several requests. They add API groups to the server.</summary>
public sealed class ConformanceTests(ApiServerFixture fixture) : IClassFixture<ApiServerFixture>
{
    private const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    private const string Apply = "application/apply-patch+yaml";
    private const string Open = "type: object, x-kubernetes-preserve-unknown-fields: true";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Discovery_openapi_and_api_services_follow_the_served_versions_of_a_definition()
    {
        await DefineAsync("versions", Open, ", {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}");
        await PublishedAsync("v1", "v2");
        await ChangeAsync("name", "\"v3\"");
        await PublishedAsync("v1", "v3");
        await ChangeAsync("served", "false");
        await PublishedAsync("v1");

        Task ChangeAsync(string field, string value) =>
            fixture.Server.SendAsync(
                HttpMethod.Patch,
                Definitions + "/things.versions.example.com",
                $$"""[{"op":"replace","path":"/spec/versions/1/{{field}}","value":{{value}}}]""",
                "application/json-patch+json"
            );

        async Task PublishedAsync(params string[] versions)
        {
            await Eventually.TrueAsync(async () =>
            {
                var groups = await GetAsync("/apis", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
                var group = groups.Objects("items").SingleOrDefault(g => g.Name == "versions.example.com");
                return group is not null && group.Objects("versions").Select(v => v.Text("version")).Order().SequenceEqual(versions);
            });
            await Eventually.TrueAsync(async () =>
                (await GetAsync("/apis/apiregistration.k8s.io/v1/apiservices"))
                    .Objects("items")
                    .Where(s => s.Text("spec", "group") == "versions.example.com" && s.Condition("Available").Text("reason") == "Local")
                    .Select(s => s.Text("spec", "version"))
                    .SequenceEqual(versions)
            );
            var schemas = (await GetAsync("/openapi/v2")).Object("definitions")!.Select(d => d.Key.Split('.'));
            Assert.Equal(versions, schemas.Where(s => s is ["com", "example", "versions", _, "Thing"]).Select(s => s[3]).Order());
        }
    }

    [Fact]
    public async Task Every_group_prefers_a_version_that_it_serves()
    {
        foreach (var group in (await GetAsync("/apis")).Objects("groups"))
        {
            var preferred = (await GetAsync($"/apis/{group.Text("name")}/")).Text("preferredVersion", "groupVersion");
            Assert.Contains(preferred, group.Objects("versions").Select(v => v.Text("groupVersion")));
            Assert.NotEmpty((await GetAsync($"/apis/{preferred}/")).Objects("resources"));
        }
    }

    [Theory]
    [InlineData("metadata: {name: a}, spec: {unknown: 1}", "^$")]
    [InlineData("metadata: {name: f}, bare: {unknown: 1}", "^$")]
    [InlineData("metadata: {name: b}, unknown: 1", ".unknown: field not declared in schema")]
    [InlineData("metadata: {name: c}, spec: {twice: 1, twice: 2}", "key \"twice\" already set in map")]
    [InlineData("metadata: {name: d, unknown: 1}", ".metadata.unknown: field not declared in schema")]
    [InlineData("metadata: {name: e}, inner: {apiVersion: a/v1, kind: A, metadata: {odd: 1}}", ".inner.metadata.odd: field not declared")]
    public async Task Strict_field_validation_holds_for_applied_custom_resources(string fields, string message)
    {
        var path = await DefineAsync(
            "strict",
            $"type: object, properties: {{bare: {{type: object}}, spec: {{{Open}}}, "
                + $"inner: {{{Open}, x-kubernetes-embedded-resource: true}}}}"
        );
        var yaml = $"# YAML\n{{apiVersion: strict.example.com/v1, kind: Thing, {fields}}}";
        var (_, answer) = await fixture.Server.SendAsync(
            HttpMethod.Patch,
            $"{path}/{BuiltIns.Yaml(yaml).Name}?fieldManager=a&fieldValidation=Strict",
            yaml,
            Apply
        );
        Assert.Matches(message, answer.Text("message"));
    }

    [Fact]
    public async Task A_deprecated_version_of_a_custom_resource_warns_and_is_never_protobuf()
    {
        var path = await DefineAsync(
            "old",
            Open,
            ", {name: v1beta1, served: true, deprecated: true, schema: {openAPIV3Schema: {type: object}}}"
        );
        using var request = new HttpRequestMessage(HttpMethod.Get, path.Replace("/v1/", "/v1beta1/", StringComparison.Ordinal));
        request.Headers.Add("Accept", "application/vnd.kubernetes.protobuf, */*");
        using var answer = await fixture.Server.Admin.SendAsync(request, Cancel);
        Assert.Equal("application/json", answer.Content.Headers.ContentType!.MediaType);
        Assert.Equal("\"old.example.com/v1beta1 Thing is deprecated; use old.example.com/v1 Thing\"", answer.Headers.Warning.Single().Text);
        Assert.Contains(
            """apiserver_requested_deprecated_apis{group="old.example.com",version="v1beta1",resource="things",subresource="",removed_release=""} 1""",
            await ExportedMetrics.ReadAsync()
        );
    }

    [Fact]
    public async Task A_review_cannot_be_a_table()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews");
        request.Content = JsonContent.Create(BuiltIns.Yaml("spec: {nonResourceAttributes: {path: /, verb: get}}"));
        request.Headers.Add("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io");
        using var answer = await fixture.Server.Admin.SendAsync(request, Cancel);
        Assert.Equal(HttpStatusCode.NotAcceptable, answer.StatusCode);
    }

    [Fact]
    public async Task Watches_from_every_version_see_the_same_order()
    {
        var path = await PathAsync("configmaps");
        var made = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => CreateAsync(path, $"metadata: {{name: m{i}}}")));
        made = [.. made.OrderBy(m => m.ResourceVersion.PadLeft(20, '0'))];
        for (var i = 1; i < made.Length; i++)
        {
            using var watch = await WatchStream.OpenAsync(fixture.Server, $"{path}?watch=1&resourceVersion={made[i - 1].ResourceVersion}");
            Assert.Equal(made[i..].Select(m => "ADDED " + m.Name), await watch.NextAsync(made.Length - i));
        }
    }

    [Theory]
    [InlineData("configmaps")]
    [InlineData("secrets")]
    public async Task An_empty_key_is_refused(string resource)
    {
        var (code, _) = await fixture.Server.SendAsync(
            HttpMethod.Post,
            await PathAsync(resource),
            """{"metadata":{"name":"a"},"data":{"":"YQ=="}}"""
        );
        Assert.Equal(HttpStatusCode.UnprocessableEntity, code);
    }

    [Fact]
    public async Task A_pods_generation_counts_changes_of_its_spec_and_its_deletion()
    {
        await CreateAsync("/api/v1/namespaces/default/serviceaccounts", "metadata: {name: default}");
        const string Pods = "/api/v1/namespaces/default/pods";
        Assert.Equal(
            1,
            (
                await CreateAsync(Pods, "{metadata: {name: a, generation: 100}, spec: {nodeName: a, containers: [{name: a, image: a}]}}")
            ).Generation
        );
        Assert.Equal(1, (await PatchAsync(Pods + "/a", "metadata: {generation: 7, annotations: {a: b}}")).Generation);
        Assert.Equal(1, (await PatchAsync(Pods + "/a/status", "status: {message: patched}")).Generation);
        Assert.Equal(2, (await PatchAsync(Pods + "/a", "spec: {activeDeadlineSeconds: 5000}")).Generation);
        Assert.Equal(3, (await fixture.Server.SendAsync(HttpMethod.Delete, Pods + "/a")).Body.Generation);
    }

    [Fact]
    public async Task A_service_takes_and_gives_back_what_its_type_needs()
    {
        var path = await PathAsync("services");
        await CreateAsync(path, "{metadata: {name: a}, spec: {type: ExternalName, externalName: a.example, ports: [{port: 80}]}}");
        foreach (var type in (string[])["ClusterIP", "ExternalName", "NodePort", "ExternalName"])
        {
            var spec = (await PatchAsync(path + "/a", $"spec: {{type: {type}}}")).Object("spec");
            Assert.Equal(
                (type != "ExternalName", type == "NodePort"),
                (spec.Has("clusterIP"), spec.Objects("ports").Single().Has("nodePort"))
            );
        }
    }

    [Fact]
    public async Task Applying_empty_values_again_writes_nothing_and_a_new_template_is_counted()
    {
        const string Path = "/apis/apps/v1/namespaces/default/daemonsets/a?fieldManager=a";
        const string Counter = "deprecated.daemonset.template.generation";
        const string Set = """
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: a}
            spec:
              selector: {matchLabels: {a: b}}
              template: {metadata: {labels: {a: b}}, spec: {hostPID: false, containers: [{name: a, image: a, args: []}]}}
            """;
        var (_, first) = await fixture.Server.SendAsync(HttpMethod.Patch, Path, Set, Apply);
        first.Objects("metadata", "managedFields").Single()["time"] = "2001-01-01T00:00:00Z";
        (_, first) = await fixture.Server.SendAsync(HttpMethod.Put, Path, first.ToJsonString());

        var (_, again) = await fixture.Server.SendAsync(HttpMethod.Patch, Path, Set, Apply);
        Assert.Equal((first.ResourceVersion, "1"), (again.ResourceVersion, again.Annotations.Text(Counter)));
        Assert.Equal("1", (await PatchAsync(Path, "spec: {minReadySeconds: 1}")).Annotations.Text(Counter));
        Assert.Equal("2", (await PatchAsync(Path, "spec: {template: {spec: {hostPID: true}}}")).Annotations.Text(Counter));
    }

    [Fact]
    public async Task Openapi_has_each_kind_of_each_group_until_its_definition_is_deleted()
    {
        await DefineAsync("many-a", Open);
        await DefineAsync("many-a", Open, kind: "Other");
        await DefineAsync("many-b", Open);
        Assert.Equal(["a.v1.Other", "a.v1.Thing", "b.v1.Thing"], await PublishedAsync());

        await fixture.Server.SendAsync(HttpMethod.Delete, Definitions + "?fieldSelector=metadata.name=things.many-a.example.com");
        await Eventually.TrueAsync(async () => await PublishedAsync() is ["a.v1.Other", "b.v1.Thing"]);

        async Task<string[]> PublishedAsync() =>
            [
                .. (await GetAsync("/openapi/v2"))
                    .Object("definitions")!
                    .SelectMany(d => d.Key.Split("com.example.many-").Skip(1))
                    .Where(name => !name.EndsWith("List", StringComparison.Ordinal))
                    .Order(),
            ];
    }

    [Theory]
    [InlineData("root", Open, "", "(?s)KIND: +Thing.*DESCRIPTION:")]
    [InlineData("nested", "type: object, properties: {spec: {description: Anything., " + Open + "}}", ".spec", @"DESCRIPTION:\s+Anything")]
    public async Task Kubectl_accepts_and_explains_preserved_fields(string group, string schema, string field, string explanation)
    {
        var path = await DefineAsync(group, schema);
        await KubectlAsync("create -f -", Thing(group, "{unknown: 1}"));
        await KubectlAsync("apply -f -", Thing(group, "{unknown: 2}"));
        Assert.Equal(2, (await GetAsync(path + "/a")).Long("spec", "unknown"));
        Assert.Matches(explanation, await KubectlAsync($"explain things{field} --api-version={group}.example.com/v1"));
    }

    [Theory]
    [InlineData("create", "{size: big, unknown: 1}", "unknown field \"spec.unknown\"")]
    [InlineData("apply", "{}", "spec.size: Required value")]
    [InlineData("create", "{size: huge}", "Unsupported value: \"huge\"")]
    public async Task Kubectl_refuses_what_a_schema_forbids(string verb, string spec, string message)
    {
        await DefineAsync(
            "closed",
            "type: object, properties: {spec: {type: object, required: [size], properties: {size: {type: string, enum: [big]}}}}"
        );
        Assert.Contains(message, (await fixture.Server.KubectlAsync($"{verb} -f -", Thing("closed", spec))).Error);
    }

    [Fact]
    public async Task Kubectl_shows_the_versions_and_the_control_plane()
    {
        Assert.Contains("v1", (await KubectlAsync("api-versions")).Split('\n'));
        Assert.Matches($"Kubernetes control plane.* is running at .*:{fixture.Server.Address.Port}", await KubectlAsync("cluster-info"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Kubectl_proxies_the_api(bool onSocket)
    {
        var socket = fixture.Server.KubeconfigPath + ".sock";
        string[] arguments = ["proxy", "--kubeconfig", fixture.Server.KubeconfigPath, onSocket ? $"--unix-socket={socket}" : "--port=0"];
        using var proxy = Process.Start(new ProcessStartInfo("kubectl", arguments) { RedirectStandardOutput = true })!;
        try
        {
            var started = await proxy.StandardOutput.ReadLineAsync(Cancel).AsTask().WaitAsync(Patience.Seconds(60), Cancel);
            using var http = new HttpClient(
                onSocket ? UnixSocket.HandlerFor(new UnixDomainSocketEndPoint(socket)) : new SocketsHttpHandler { UseProxy = false }
            );
            var api = await http.GetFromJsonAsync<JsonObject>($"http://{(onSocket ? "localhost" : started!.Split(' ')[^1])}/api", Cancel);
            Assert.Equal(["v1"], api.Strings("versions"));
        }
        finally
        {
            proxy.Kill(entireProcessTree: true);
        }
    }

    [Fact]
    public async Task A_namespace_takes_a_finalizer_and_gives_it_up()
    {
        var name = await fixture.Server.NamespaceAsync();
        foreach (var finalizers in (string[])["kubernetes, example.com/mine", "kubernetes"])
        {
            var body = $"{{metadata: {{name: {name}}}, spec: {{finalizers: [{finalizers}]}}}}";
            var written = await WriteAsync(HttpMethod.Put, $"/api/v1/namespaces/{name}/finalize", body, "application/json");
            Assert.Equal(finalizers, string.Join(", ", written.Strings("spec", "finalizers")));
        }
    }

    [Fact]
    public async Task An_event_is_selected_by_its_source_and_becomes_a_series()
    {
        var ns = await fixture.Server.NamespaceAsync();
        var (core, newer) = ($"/api/v1/namespaces/{ns}/events", $"/apis/events.k8s.io/v1/namespaces/{ns}/events");
        await CreateAsync(
            newer,
            $"{{metadata: {{name: a}}, regarding: {{namespace: {ns}}}, eventTime: '2020-01-01T00:00:00.000000Z', "
                + "type: Normal, action: Do, reason: Test, reportingController: test, reportingInstance: one}"
        );
        await PatchAsync(newer + "/a", "series: {count: 2, lastObservedTime: '2020-01-01T00:00:01.000000Z'}");
        Assert.Equal(2, (await GetAsync(core + "?fieldSelector=source=test")).Objects("items").Single().Long("series", "count"));
        await PatchAsync(core + "/a", "message: patched");
        Assert.Equal("patched", (await GetAsync(newer + "?fieldSelector=reportingController=test")).Objects("items").Single().Text("note"));
    }

    [Theory]
    [InlineData("true", HttpStatusCode.Created)]
    [InlineData("false", HttpStatusCode.UnprocessableEntity)]
    public async Task Admin_access_to_devices_needs_a_label_on_the_namespace(string label, HttpStatusCode expected)
    {
        await CreateAsync(
            "/api/v1/namespaces",
            $"metadata: {{name: admin-{label}, labels: {{resource.kubernetes.io/admin-access: '{label}'}}}}"
        );
        var (code, _) = await fixture.Server.SendAsync(
            HttpMethod.Post,
            $"/apis/resource.k8s.io/v1/namespaces/admin-{label}/resourceclaimtemplates",
            "metadata: {name: a}\nspec: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a, adminAccess: true}}]}}}",
            "application/yaml"
        );
        Assert.Equal(expected, code);
    }

    [Fact]
    public async Task Kubectl_explains_the_values_of_an_enum() =>
        Assert.Matches(@"ENUM:\s+Always\s+Never\s+OnFailure", await KubectlAsync("explain job.spec.template.spec.restartPolicy"));

    [Fact]
    public async Task A_volume_records_when_its_phase_changed()
    {
        const string Volumes = "/api/v1/persistentvolumes";
        const string LongAgo = "2001-01-01T00:00:00Z";
        await CreateAsync(
            Volumes,
            "{metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1}, hostPath: {path: /a}}}"
        );
        Assert.Equal(LongAgo, await TimeAfterAsync($"phase: Available, lastPhaseTransitionTime: '{LongAgo}'"));
        Assert.Equal(LongAgo, await TimeAfterAsync("lastPhaseTransitionTime: null"));
        Assert.True(string.CompareOrdinal(await TimeAfterAsync("phase: Bound"), LongAgo) > 0);

        async Task<string> TimeAfterAsync(string status) =>
            (await PatchAsync(Volumes + "/a/status", $"status: {{{status}}}")).Text("status", "lastPhaseTransitionTime");
    }

    private async Task<string> DefineAsync(string group, string schema, string moreVersions = "", string kind = "Thing")
    {
        var plural = kind.ToLowerInvariant() + "s";
        var definition = $$$"""
            metadata: {name: {{{plural}}}.{{{group}}}.example.com}
            spec:
              group: {{{group}}}.example.com
              scope: Cluster
              names: {plural: {{{plural}}}, kind: {{{kind}}} }
              versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: { {{{schema}}} } } } {{{moreVersions}}}]
            """;
        var (code, answer) = await fixture.Server.SendAsync(HttpMethod.Post, Definitions, definition, "application/yaml");
        Assert.True(code is HttpStatusCode.Created or HttpStatusCode.Conflict, answer.Text("message"));
        var path = $"/apis/{group}.example.com/v1/{plural}";
        // kubectl goes by discovery, which lists it only once it is established.
        await Eventually.TrueAsync(async () =>
        {
            using var listed = await fixture.Server.Admin.GetAsync($"/apis/{group}.example.com/v1", Cancel);
            return (await listed.Content.ReadAsStringAsync(Cancel)).Contains($"\"{plural}\"", StringComparison.Ordinal);
        });
        return path;
    }

    private static string Thing(string group, string spec) =>
        $"apiVersion: {group}.example.com/v1\nkind: Thing\nmetadata: {{name: a}}\nspec: {spec}";

    private async Task<string> KubectlAsync(string arguments, string? input = null)
    {
        var result = await fixture.Server.KubectlAsync(arguments, input);
        Assert.True(result.ExitCode == 0, $"kubectl {arguments}: {result.Error}");
        return result.Output;
    }

    private async Task<string> PathAsync(string resource) => $"/api/v1/namespaces/{await fixture.Server.NamespaceAsync()}/{resource}";

    private async Task<JsonObject> GetAsync(string path, string accept = "application/json")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "Accept", accept } } };
        using var answer = await fixture.Server.Admin.SendAsync(request, Cancel);
        return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonObject>(Cancel))!;
    }

    private Task<JsonObject> CreateAsync(string path, string yaml) => WriteAsync(HttpMethod.Post, path, yaml, "application/json");

    private Task<JsonObject> PatchAsync(string path, string yaml) =>
        WriteAsync(HttpMethod.Patch, path, yaml, "application/merge-patch+json");

    private async Task<JsonObject> WriteAsync(HttpMethod method, string path, string yaml, string type)
    {
        var (code, answer) = await fixture.Server.SendAsync(method, path, BuiltIns.Yaml(yaml).ToJsonString(), type);
        Assert.True(code is HttpStatusCode.OK or HttpStatusCode.Created, answer.Text("message"));
        return answer;
    }
}
