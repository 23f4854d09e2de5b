using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Flags;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Extensions;

public sealed class WebhookTests(ExtensionFixture fixture) : ExtensionTest(fixture)
{
    private const string Map = "{metadata: {name: map}, data: {a: one}}";
    private const string Denied = "{allowed: false, status: {code: 403, message: not today}, warnings: [careful]}";
    private const string Denial = "admission webhook \"deny.example.com\" denied the request: not today";

    [Fact]
    public async Task A_denial_stops_every_verb_and_the_webhook_is_asked_once()
    {
        await CreateAsync(ConfigMaps, Map);
        Serve("deny", Denied);
        await WebhooksAsync("validating", Hook("deny"));

        var creation = await PostAsync(ConfigMaps + "?dryRun=All", "metadata: {name: other}");
        creation.Refused(403, Denial);
        (await SendAsync("PATCH", ConfigMaps + "/map", "data: {a: two}")).Refused(403, Denial);
        (await SendAsync("DELETE", ConfigMaps + "/map?gracePeriodSeconds=3")).Refused(403, Denial);
        (await SendAsync("DELETE", ConfigMaps)).Refused(403, Denial);

        Assert.Equal(["careful"], creation.Warnings);
        Assert.Equal(
            ["CREATE  ", "UPDATE one two", "DELETE one ", "DELETE one "],
            Reviews.Select(r => $"{r["operation"]} {r.Text("oldObject", "data", "a")} {r.Text("object", "data", "a")}")
        );
        var first = Reviews.First();
        Assert.Equal(
            (true, Namespace, "kubernetes-admin"),
            (first.Bool("dryRun"), first.Text("namespace"), first.Text("userInfo", "username"))
        );
        AssertJson("{kind: DeleteOptions, apiVersion: meta.k8s.io/v1, gracePeriodSeconds: 3}", Reviews.ElementAt(2)["options"]);

        await WebhooksAsync("validating", Hook("deny", "secrets"));
        (await SendAsync("DELETE", ConfigMaps + "/map")).Succeeded();
    }

    [Theory]
    [InlineData("{}", "kubernetes-admin")]
    [InlineData("matchConditions: null", "kubernetes-admin system:apiserver")]
    public async Task A_test_sees_the_servers_own_writes_only_if_it_asks(string changes, string users)
    {
        Serve("see", Allowed);
        await WebhooksAsync("validating", Hook("see", "services, ipaddresses", changes));

        await ServiceAsync(Namespace, "web");

        Assert.Equal(users.Split(' '), Reviews.Select(r => r.Text("userInfo", "username")).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_webhook_sees_what_those_before_it_did_and_is_called_again_only_if_it_asks()
    {
        foreach (var name in (string[])["a", "b", "c"])
            Serve(name, r => Task.FromResult(Patch($"[{{op: add, path: /data/a, value: {r.Text("object", "data", "a")}-{name}}}]")));
        await WebhooksAsync("mutating", Hook("a"), Hook("b", changes: "reinvocationPolicy: IfNeeded"), Hook("c"));

        Assert.Equal("one-a-b-c-b", (await CreateAsync(ConfigMaps, Map)).Text("data", "a"));
    }

    [Fact]
    public async Task An_injected_container_is_pruned_defaulted_and_seen_by_built_in_plugins()
    {
        Serve("inject", Patch("[{op: add, path: /spec/initContainers, value: [{name: init, image: init, unknown: 1}]}]"));
        await WebhooksAsync("mutating", Hook("inject", "pods"));

        var container = (await CreateAsync(Pods, Pod)).Objects("spec", "initContainers").Single();

        Assert.Equal(
            ("File", 1, false),
            (container.Text("terminationMessagePolicy"), container.Count("volumeMounts"), container.Has("unknown"))
        );
    }

    [Theory]
    [InlineData("[{op: add, path: /metadata/namespace, value: kube-system}]", 400, "does not match the namespace")]
    [InlineData("[{op: add, path: /data/a, value: 1}]", 500, "cannot unmarshal number")]
    [InlineData("[{op: add, path: /kind, value: Secret}]", 500, "may not change")]
    [InlineData("[{op: remove, path: /nothing}]", 500, "\"bad.example.com\" returned a patch that does not apply")]
    public async Task A_patch_cannot_break_the_object(string patch, int code, string message)
    {
        Serve("bad", Patch(patch));
        await WebhooksAsync("mutating", Hook("bad"));
        (await PostAsync(ConfigMaps, Map)).Refused(code, message);
    }

    [Theory]
    [InlineData("{allowed: true, uid: other}", "{}", "expected response.uid=")]
    [InlineData("{allowed: true, patch: W10=}", "{}", "validating webhook may not return response.patch")]
    [InlineData(Allowed, "clientConfig: {caBundle: null}", "x509: certificate signed by unknown authority")]
    [InlineData(Allowed, "clientConfig: {caBundle: Cg==}", "unable to load root certificates")]
    [InlineData(Allowed, "clientConfig: {service: null, url: 'https://localhost:$PORT/broken'}", "is not valid for the name")]
    [InlineData(Allowed, "clientConfig: {service: {name: none}}", "service \"none\" not found")]
    [InlineData(Allowed, "clientConfig: {service: {path: /crash}}", "status code 500")]
    [InlineData(null, "timeoutSeconds: 1", "Post \"https://backend.hooks.svc:443/broken?timeout=1s\": context deadline exceeded")]
    public async Task The_failure_policy_decides_when_a_call_fails(string? response, string changes, string message)
    {
        Serve("broken", _ => response is null ? new TaskCompletionSource<string>().Task : Task.FromResult(response));
        var hook = Hook("broken", changes: changes);
        var ignored = Merged(hook.ToJsonString(), "failurePolicy: Ignore");

        await WebhooksAsync("validating", hook);
        (await PostAsync(ConfigMaps, Map)).Refused(500, message);
        await WebhooksAsync("validating", ignored);
        await CreateAsync(ConfigMaps, Map);
    }

    [Fact]
    public async Task Validating_webhooks_run_in_parallel_and_keep_their_connections()
    {
        var (both, connections) = (new TaskCompletionSource<string>(), new System.Collections.Concurrent.ConcurrentBag<string>());
        Serve("wait", _ =>
        {
            if (Reviews.Count > 1)
                both.TrySetResult(Allowed);
            return both.Task;
        });
        Fixture.Handlers["count"] = http =>
        {
            connections.Add(http.Connection.Id);
            return Fixture.Handlers["wait"](http);
        };
        await WebhooksAsync(
            "validating",
            Hook("wait"),
            Hook("count", changes: "clientConfig: {service: null, url: 'https://127.0.0.1:$PORT/count'}")
        );

        for (var i = 0; i < 3; i++)
            await CreateAsync(ConfigMaps + "?dryRun=All", Map);
        Assert.Single(connections.Distinct());
    }

    [Theory]
    [InlineData("namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}}", true)]
    [InlineData("namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: other}}", false)]
    [InlineData("objectSelector: {matchLabels: {state: old}}", true)]
    [InlineData("objectSelector: {matchLabels: {state: new}}", true)]
    [InlineData("objectSelector: {matchLabels: {state: other}}", false)]
    [InlineData("rules: [{apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: ['*'], scope: Cluster}]", false)]
    [InlineData("rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]", false)]
    [InlineData("matchConditions: [{name: a, expression: \"request.name == 'map' && oldObject != null\"}]", true)]
    [InlineData("matchConditions: [{name: a, expression: 'object.missing > 1'}, {name: b, expression: 'false'}]", false)]
    [InlineData("matchConditions: [{name: a, expression: 'object.missing > 1'}]", true)]
    [InlineData("matchConditions: [{name: a, expression: \"!authorizer.requestResource.check('breakglass').allowed()\"}]", false)]
    public async Task Rules_selectors_and_conditions_choose_the_requests(string changes, bool isRefused)
    {
        await CreateAsync(ConfigMaps, "metadata: {name: map, labels: {state: old}}");
        Serve("deny", Denied);
        await WebhooksAsync("validating", Hook("deny", changes: changes));

        Assert.Equal(isRefused ? 403 : 200, (await SendAsync("PATCH", ConfigMaps + "/map", "metadata: {labels: {state: new}}")).Code);
    }

    [Theory]
    [InlineData("Equivalent", 7)]
    [InlineData("Exact", 3)]
    public async Task Another_version_of_a_resource_is_converted_there_and_back(string policy, int replicas)
    {
        Serve(
            "old",
            Patch("[{op: test, path: /spec/targetCPUUtilizationPercentage, value: 80}, {op: add, path: /spec/maxReplicas, value: 7}]")
        );
        await WebhooksAsync(
            "mutating",
            Hook("old", changes: $"{{matchPolicy: {policy}, rules: {Rules("horizontalpodautoscalers", "v1")}}}")
        );

        var created = await CreateAsync(
            "/apis/autoscaling/v2/namespaces/$NS/horizontalpodautoscalers",
            "{metadata: {name: web}, spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}}"
        );

        Assert.Equal((replicas, 1), (created.Long("spec", "maxReplicas"), created.Count("spec", "metrics")));
        Assert.All(Reviews, r => Assert.Equal(("v1", "v2"), (r.Text("kind", "version"), r.Text("requestKind", "version"))));
    }

    [Fact]
    public async Task A_webhook_is_told_how_much_time_the_request_has_left()
    {
        var seconds = 0;
        Serve("see", Allowed);
        Fixture.Handlers["timed"] = http =>
        {
            seconds = int.Parse($"{http.Request.Query["timeout"]}".TrimEnd('s'), CultureInfo.InvariantCulture);
            return Fixture.Handlers["see"](http);
        };
        await WebhooksAsync("validating", Hook("timed"));

        await CreateAsync(ConfigMaps + "?timeout=25s", Map);

        Assert.InRange(seconds, 1, 25);
    }

    [Theory]
    [InlineData("/0/apiVersion", 1)]
    [InlineData("/0/fieldsType", 1)]
    [InlineData("/0/operation", 1)]
    [InlineData("", 0)]
    public async Task A_webhook_may_remove_managed_fields_but_not_damage_them(string path, int restored)
    {
        Serve("old", Patch($"[{{op: remove, path: /metadata/managedFields{path}}}]"));
        await WebhooksAsync("mutating", Hook("old"));

        var reply = await PostAsync(ConfigMaps + "?fieldManager=test", Map);

        var entries = reply.Succeeded().Objects("metadata", "managedFields");
        Assert.Equal(restored, entries.Count(entry => entry.Has("apiVersion") && entry.Has("fieldsType") && entry.Has("operation")));
        Assert.Equal(restored, reply.Warnings.Length);
    }

    [Fact]
    public async Task The_status_of_a_failed_call_is_in_the_metrics()
    {
        Fixture.Handlers["busy"] = http =>
        {
            http.Response.StatusCode = 429;
            return Task.CompletedTask;
        };
        await WebhooksAsync("validating", Hook("busy"));

        (await PostAsync(ConfigMaps, Map)).Refused(500, "429");

        var metrics = await ExportedMetrics.ReadAsync();
        Assert.Matches("request_total.name=\"busy.example.com\".*,code=\"429\"", metrics);
        Assert.Matches("rejection_count.name=\"busy.example.com\".*calling_webhook_error\",rejection_code=\"429\"", metrics);
    }

    [Fact]
    public async Task A_slow_request_has_its_latency_in_the_audit_log()
    {
        Serve("slow", async _ =>
        {
            await Task.Delay(600, Cancel);
            return Allowed;
        });
        await WebhooksAsync("validating", Hook("slow"));

        var audit = await AuditOfAsync(ConfigMaps, Map, withLatency: true);

        Assert.True(GoDuration.TryParse(audit.Text("apiserver.latency.k8s.io/total"), out var total) && total.TotalSeconds > 0.5);
    }

    [Fact]
    public async Task Subresources_are_shown_as_their_own_kinds()
    {
        await CreateAsync(Deployments, Deployment);
        await CreateAsync(Pods, Pod);
        Serve("cap", Patch("[{op: add, path: /spec/replicas, value: 5}]"));
        Serve("see", Allowed);
        await WebhooksAsync("mutating", Hook("cap", "deployments/scale"), Hook("see", "'pods/*', bindings"));

        await PatchAsync(Deployments + "/web/scale", "spec: {replicas: 100}");
        await CreateAsync("/api/v1/namespaces/$NS/bindings", "{metadata: {name: web}, target: {name: node}}");
        await CreateAsync(Pods + "/web/eviction", "metadata: {name: web}");

        Assert.Equal(5, (await GetAsync(Deployments + "/web")).Long("spec", "replicas"));
        Assert.Equal(["Scale", "Binding", "Eviction"], Reviews.Select(r => r.Text("object", "kind")));
    }

    [Fact]
    public async Task Webhooks_see_definitions_but_never_their_own_configuration()
    {
        Serve("deny", Denied);
        await WebhooksAsync("mutating", Hook("deny", "mutatingwebhookconfigurations, customresourcedefinitions"));
        var crd = CustomResources.Widgets.InNewGroup().Crd().ToJsonString();

        (await PostAsync(CustomResources.Widgets.Crds, crd)).Refused(403, Denial);
        (await SendAsync("DELETE", Admission + "mutatingwebhookconfigurations")).Succeeded();
        await Testing.Eventually.TrueAsync(async () => (await PostAsync(CustomResources.Widgets.Crds + "?dryRun=All", crd)).Code == 201);
    }

    [Fact]
    public async Task Attaching_to_a_pod_can_be_denied()
    {
        await CreateAsync(Pods, Pod);
        Serve("deny", Denied);
        await WebhooksAsync("validating", Hook("deny", "pods/attach"));

        (await SendAsync("POST", Pods + "/web/attach?container=web&stdin=true")).Refused(403, Denial);

        var review = Reviews.Single();
        Assert.Equal(
            ("CONNECT", "PodAttachOptions", "web"),
            (review.Text("operation"), review.Text("kind", "kind"), review.Text("object", "container"))
        );
    }

    [Fact]
    public async Task Annotations_and_patches_are_audited()
    {
        Serve("note", Merged(Patch("[{op: remove, path: /data}]"), "auditAnnotations: {why: tidy}").ToJsonString());
        await WebhooksAsync("mutating", Hook("note"));

        var audit = await AuditOfAsync(ConfigMaps, Map);

        Assert.Equal("tidy", audit.Text("note.example.com/why"));
        AssertJson("[{op: remove, path: /data}]", Yaml(audit.Text("patch.webhook.admission.k8s.io/round_0_index_1"))["patch"]);
    }

    [Fact]
    public async Task A_new_object_cannot_claim_that_it_is_being_deleted()
    {
        Serve("see", Allowed);
        await WebhooksAsync("mutating", Hook("see"));
        await CreateAsync(ConfigMaps, "metadata: {name: map, deletionTimestamp: '2026-01-01T00:00:00Z'}");
        Assert.False(Reviews.Single().Object("object")!.IsBeingDeleted);
    }

    [Theory]
    [InlineData("validating", "{}", "Bearer sesame, CN=front-proxy-client")]
    [InlineData("validating", "clientConfig: {service: null, url: 'https://127.0.0.1:$PORT/who'}", ", ")]
    [InlineData("mutating", "{}", ", ")]
    public async Task A_webhook_gets_the_credentials_for_its_plugin_and_host(string kind, string changes, string expected)
    {
        string? shown = null;
        Serve("see", Allowed);
        Fixture.Handlers["who"] = http =>
        {
            shown = $"{http.Request.Headers.Authorization}, {http.Connection.ClientCertificate?.Subject}";
            return Fixture.Handlers["see"](http);
        };
        await WebhooksAsync(kind, Hook("who", changes: changes));
        await CreateAsync(ConfigMaps, Map);
        Assert.Equal(expected, shown);
    }

    [Fact]
    public async Task A_redirect_is_not_followed()
    {
        Serve("see", Allowed);
        Fixture.Handlers["moved"] = http =>
        {
            http.Response.Redirect("/see", permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        };
        await WebhooksAsync("validating", Hook("moved"));

        (await PostAsync(ConfigMaps, Map)).Refused(500, "307");

        Assert.Empty(Reviews);
    }

    [Fact]
    public async Task The_old_Node_is_shown_as_it_was()
    {
        await CreateAsync("/api/v1/nodes", $"metadata: {{name: {Namespace}, labels: {{a: old}}}}");
        Serve("see", Allowed);
        await WebhooksAsync("validating", Hook("see", "nodes"));

        (await SendAsync("PATCH", $"/api/v1/nodes/{Namespace}", "{metadata: {labels: {a: new}}, spec: {unschedulable: true}}")).Succeeded();

        var old = Reviews.Single().Object("oldObject");
        Assert.Equal(("old", null), (old.Text("metadata", "labels", "a"), old.Bool("spec", "unschedulable")));
    }

    [Theory]
    [InlineData("mutating")]
    [InlineData("validating")]
    public async Task A_condition_that_does_not_compile_is_refused(string kind)
    {
        var hooks = new JsonArray(Hook("a", changes: "matchConditions: [{name: a, expression: request.nmae}]")).ToJsonString();
        var reply = await PostAsync($"{Admission}{kind}webhookconfigurations", $"{{metadata: {{name: wrong}}, webhooks: {hooks}}}");
        reply.Refused(
            422,
            "webhooks[0].matchConditions[0].expression: Invalid value: \"request.nmae\": compilation failed: ERROR: <input>:1:8"
        );
    }
}
