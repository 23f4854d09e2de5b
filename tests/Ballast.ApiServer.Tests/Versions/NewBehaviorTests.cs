using System.IO.Compression;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Groups;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Versions;

/// <summary>What 1.37 does differently when it writes, lists, watches and deletes.</summary>
public sealed class NewBehaviorTests(TwoVersions servers) : IClassFixture<TwoVersions>
{
    private const string Unsafe = "ignoreStoreReadErrorWithClusterBreakingPotential=true";
    private const string Template =
        "{metadata: {labels: {a: b}}, spec: {restartPolicy: POLICY, containers: [{name: c, image: i}], volumes: [{name: v, image: {}}]}}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("deployments", "spec: {selector: {matchLabels: {a: b}}, template: TEMPLATE}", "Always", "spec.template")]
    [InlineData(
        "cronjobs",
        "spec: {schedule: '@daily', jobTemplate: {spec: {template: TEMPLATE}}}",
        "Never",
        "spec.jobTemplate.spec.template"
    )]
    [InlineData("podtemplates", "template: TEMPLATE", "Always", "template")]
    public async Task A_template_needs_its_image_reference_unless_it_is_stored_without(
        string resource,
        string yaml,
        string policy,
        string at
    )
    {
        yaml = yaml.Replace("TEMPLATE", Template.Replace("POLICY", policy));

        var (refused, _) = await servers.New.CreateAsync(resource, yaml);
        var (stored, path) = await servers.Old.CreateAsync(resource, yaml);

        Assert.Equal(($"422 {at}.spec.volumes[0].image.reference", 201), (refused.Verdict, stored.Code));
        Assert.Empty(refused.Warnings);
        Assert.Equal(200, (await servers.New.PatchAsync(path, "metadata: {labels: {c: d}}")).Code);
    }

    [Theory]
    [InlineData("mutatingwebhookconfigurations", "webhooks: []")]
    [InlineData("validatingadmissionpolicybindings", "spec: {policyName: p, validationActions: [Deny]}")]
    public async Task The_names_of_manifests_are_reserved_unless_one_is_stored_already(string resource, string yaml)
    {
        yaml += "\nmetadata: {name: a.static.k8s.io}";

        var (refused, _) = await servers.New.CreateAsync(resource, yaml);
        var (stored, path) = await servers.Old.CreateAsync(resource, yaml);

        Assert.Equal(("422 metadata.name", 201), (refused.Verdict, stored.Code));
        Assert.Equal(200, (await servers.New.PatchAsync(path, "metadata: {labels: {c: d}}")).Code);
        Assert.Equal(201, (await servers.New.CreateAsync("configmaps", "metadata: {name: a.static.k8s.io}")).Answer.Code);
    }

    [Theory]
    [InlineData(
        37,
        "{requests: {cpu: 1}}",
        "{cpu: 2, memory: 1Gi}",
        "{requests: {cpu: '1', memory: 1Gi}, limits: {cpu: '2', memory: 1Gi}}"
    )]
    [InlineData(37, "{requests: {cpu: 3}}", "{cpu: 2}", "{requests: {cpu: '3'}, limits: {cpu: '3'}}")]
    [InlineData(37, "{requests: {cpu: 1}}", "{}", "{requests: {cpu: '1'}}")]
    [InlineData(
        37,
        "{limits: {cpu: 2}}",
        "{cpu: 1, hugepages-2Mi: 4Mi}",
        "{requests: {cpu: '1', hugepages-2Mi: 4Mi}, limits: {cpu: '2', hugepages-2Mi: 4Mi}}"
    )]
    [InlineData(36, "{requests: {cpu: 1}}", "{cpu: 2, memory: 1Gi}", "{requests: {cpu: '1'}}")]
    public async Task A_pods_own_resources_are_completed_from_its_containers(int minor, string own, string limits, string expected)
    {
        var server = minor == 36 ? servers.Old : servers.New;
        var container = $"{{name: c, image: i, resources: {{requests: {{cpu: 1}}, limits: {limits}}}}}";

        var (created, path) = await server.CreateAsync("pods", $"spec: {{resources: {own}, containers: [{container}]}}");
        var omitted = await server.PatchAsync(path, "spec: {resources: null}");

        Assert.True(JsonNode.DeepEquals(BuiltIns.Yaml(expected), created.Body.Node("spec", "resources")), $"{created.Body}");
        Assert.Equal(minor == 36 ? 422 : 200, omitted.Code);
        Assert.True((await server.Admin.ReadAsync(path)).Body.Has("spec", "resources", "requests"));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("{requests: {}, limits: {}}")]
    public async Task Empty_resources_of_a_pod_leave_its_class_to_its_containers(string own)
    {
        const string Container = "{name: c, image: i, resources: {limits: {cpu: 1, memory: 1Gi}}}";

        var (created, _) = await servers.New.CreateAsync("pods", $"spec: {{resources: {own}, containers: [{Container}]}}");

        Assert.Equal("Guaranteed", created.Body.Text("status", "qosClass"));
    }

    [Theory]
    [InlineData("NotRequired", "200")]
    [InlineData("RestartContainer", "422 spec.initContainers[0]")]
    public async Task An_init_container_is_resized_unless_that_would_restart_it(string policy, string verdict)
    {
        var spec = $$"""
            spec:
              containers: [{name: c, image: i}]
              initContainers:
              - {name: i, image: i, resources: {requests: {cpu: SIZE} }, resizePolicy: [{resourceName: cpu, restartPolicy: {{policy}} }]}
            """;
        var (_, path) = await servers.New.CreateAsync("pods", spec.Replace("SIZE", "1").Replace(policy, "NotRequired"));

        Assert.Equal(verdict, (await servers.New.PatchAsync($"{path}/resize", spec.Replace("SIZE", "2"))).Verdict);
    }

    [Theory]
    [InlineData("{}", 200)]
    [InlineData("{startTime: '2026-01-01T00:00:00Z', conditions: [{type: Suspended, status: 'True'}]}", 200)]
    [InlineData("{startTime: '2026-01-01T00:00:00Z'}", 422)]
    public async Task A_suspended_job_can_be_placed_anew_if_it_never_started_or_has_been_stopped(string status, int code)
    {
        var (_, path) = await servers.New.CreateAsync(
            "jobs",
            "spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}"
        );
        Assert.Equal(200, (await servers.New.PatchAsync($"{path}/status", $"status: {status}")).Code);

        Assert.Equal(code, (await servers.New.PatchAsync(path, "spec: {template: {spec: {nodeSelector: {a: b}}}}")).Code);
    }

    [Fact]
    public async Task Only_the_class_that_claims_get_is_marked_as_the_default()
    {
        const string Classes = "/apis/storage.k8s.io/v1/storageclasses";
        foreach (var name in (string[])["b", "a"])
            await servers.New.Admin.PostYamlAsync(
                Classes,
                $"{{provisioner: p, metadata: {{name: {name}, annotations: {{storageclass.kubernetes.io/is-default-class: 'true'}}}}}}"
            );

        Assert.Equal(["a (default)", "b (default)"], await NamesAsync(servers.Old, Classes));
        Assert.Equal(["a (default)", "b"], await NamesAsync(servers.New, Classes));
        Assert.Equal(["b (default)"], await NamesAsync(servers.New, Classes + "/b"));

        static async Task<IEnumerable<string>> NamesAsync(TestApiServer server, string path)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);
            request.Headers.Accept.ParseAdd("application/json;as=Table;g=meta.k8s.io;v=v1");
            using var answer = await server.Admin.SendAsync(request, Cancel);
            return JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!["rows"]!.AsArray().Select(row => $"{row!["cells"]![0]}");
        }
    }

    [Theory]
    [InlineData(37, "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan", true)]
    [InlineData(37, "", false)]
    [InlineData(36, "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan", false)]
    public async Task A_streaming_list_is_compressed_and_no_event_is_held_back(int minor, string streaming, bool isCompressed)
    {
        var server = minor == 36 ? servers.Old : servers.New;
        var (_, path) = await server.CreateAsync("configmaps", "data: {a: first}");
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{path[..^2]}?watch=true&allowWatchBookmarks=true{streaming}");
        request.Headers.AcceptEncoding.ParseAdd("gzip");

        using var answer = await server.Admin.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);

        Assert.Equal(isCompressed, answer.Content.Headers.ContentEncoding.Contains("gzip"));
        var body = await answer.Content.ReadAsStreamAsync(Cancel);
        using var events = new StreamReader(isCompressed ? new GZipStream(body, CompressionMode.Decompress) : body);
        await UntilAsync("first");
        await server.PatchAsync(path, "data: {a: second}");
        await UntilAsync("second");

        async Task UntilAsync(string value)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
            limit.CancelAfter(Patience.Seconds(30));
            while (JsonNode.Parse((await events.ReadLineAsync(limit.Token))!)!.AsObject().Text("object", "data", "a") != value) { }
        }
    }

    [Fact]
    public async Task An_unreadable_object_can_be_deleted_by_who_may_and_the_server_is_ready_again()
    {
        var (_, sound) = await servers.New.CreateAsync("limitranges", "spec: {limits: []}");
        var (list, ns) = (sound[..^2], sound.Split('/')[4]);
        var torn = $"{list}/torn";
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/";
        await servers.New.Admin.PostYamlAsync(
            $"{Rbac}{ns}/roles",
            "{metadata: {name: r}, rules: [{apiGroups: [''], resources: [limitranges], verbs: [delete]}]}"
        );
        await servers.New.Admin.PostYamlAsync(
            $"{Rbac}{ns}/rolebindings",
            "{metadata: {name: r}, roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: deleter}]}"
        );
        using var etcd = servers.Etcd.CreateClient();
        await etcd.KeyValues.CreateAsync($"/registry/limitranges/{ns}/torn", "garbage"u8.ToArray(), 0, Cancel);
        foreach (var server in (TestApiServer[])[servers.Old, servers.New])
            await Eventually.TrueAsync(async () => await server.Admin.CodeOfAsync("/readyz") != HttpStatusCode.OK, "it is not ready");

        Assert.Equal(500, await DeleteAsync(servers.New.Admin, torn));
        Assert.Equal(500, await DeleteAsync(servers.Old.Admin, $"{torn}?{Unsafe}"));
        Assert.Equal(403, await DeleteAsync(servers.New.ClientFor("deleter"), $"{torn}?{Unsafe}"));
        Assert.Equal(422, await DeleteAsync(servers.New.Admin, $"{torn}?{Unsafe}&gracePeriodSeconds=0"));
        Assert.Equal(422, await DeleteAsync(servers.New.Admin, $"{list}?{Unsafe}"));
        Assert.Equal(409, await DeleteAsync(servers.New.Admin, $"{sound}?{Unsafe}"));
        Assert.Equal(200, await DeleteAsync(servers.New.Admin, $"{torn}?{Unsafe}&dryRun=All"));
        Assert.Equal(200, await DeleteAsync(servers.New.Admin, $"{torn}?{Unsafe}"));
        Assert.Equal(404, await DeleteAsync(servers.New.Admin, $"{torn}?{Unsafe}"));

        foreach (var server in (TestApiServer[])[servers.Old, servers.New])
            await Eventually.TrueAsync(async () => await server.Admin.CodeOfAsync("/readyz") == HttpStatusCode.OK, "it is ready");
        Assert.Equal(HttpStatusCode.OK, await servers.New.Admin.CodeOfAsync(sound));

        static async Task<int> DeleteAsync(HttpClient client, string path)
        {
            using var answer = await client.DeleteAsync(path, Cancel);
            return (int)answer.StatusCode;
        }
    }

    [Fact]
    public async Task Lists_are_counted_by_where_they_are_served_from()
    {
        var (created, path) = await servers.New.CreateAsync("resourcequotas", "spec: {}");
        await servers.New.PatchAsync(path, "metadata: {labels: {a: b}}");

        await servers.New.Admin.ReadAsync(path[..^2]);
        await servers.New.Admin.ReadAsync(
            $"{path[..^2]}?resourceVersionMatch=Exact&resourceVersion={created.Body.Text("metadata", "resourceVersion")}"
        );

        var metrics = await servers.New.Admin.GetStringAsync("/metrics", Cancel);
        foreach (var storage in (string[])["etcd", "watchcache"])
            Assert.Matches(
                $"apiserver_storage_list_returned_objects_total{{group=\"\",resource=\"resourcequotas\",storage=\"{storage}\"}} [1-9]",
                metrics
            );
    }
}
