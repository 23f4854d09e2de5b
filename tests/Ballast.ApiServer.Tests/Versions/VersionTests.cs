using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Groups;
using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Versions;

public sealed class VersionTests(TwoVersions servers) : IClassFixture<TwoVersions>
{
    private const string Containers = "containers: [{name: c, image: i}]";
    private const string Set = "spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {" + Containers + "}}";
    private const string Scaler = "spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, maxReplicas: 3";
    private const string ToZero =
        Scaler + ", minReplicas: 0, metrics: [{type: External, external: {metric: {name: m}, target: {type: Value, value: '1'}}}]}";
    private const string Rules = "/apis/resource.k8s.io/v1/devicetaintrules";
    private const string Rule = "spec: {deviceSelector: {driver: d.example.com}, taint: {key: k, effect: NoSchedule}}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--v=2", "1.36")]
    [InlineData("--emulated-version=1.36", "1.36")]
    [InlineData("--emulated-version=1.37", "1.37")]
    [InlineData("--emulated-version=kube=1.37", "1.37")]
    public async Task A_manifest_of_an_older_build_has_no_flag_and_stays_at_its_version(string flag, string version) =>
        Assert.Equal(
            version,
            (await ConfiguredServer.ParseAsync(flag == "--v=2" ? "--feature-gates=" : flag)).KubernetesVersion.ToString()
        );

    [Theory]
    [InlineData("1.35")]
    [InlineData("1.38")]
    [InlineData("1.37.1")]
    [InlineData("wardle=1.37")]
    [InlineData("1.36,1.37")]
    [InlineData("latest")]
    public async Task Another_version_is_refused(string version) =>
        Assert.Equal(
            $"--emulated-version: \"{version}\" is not 1.36 or 1.37",
            (await Assert.ThrowsAsync<UsageException>(() => ConfiguredServer.ParseAsync("--emulated-version=" + version))).Message
        );

    [Theory]
    [InlineData("/apis/certificates.k8s.io/v1/clustertrustbundles")]
    [InlineData("/apis/certificates.k8s.io/v1/podcertificaterequests")]
    [InlineData("/apis/storagemigration.k8s.io/v1/storageversionmigrations")]
    [InlineData("/apis/metrics.k8s.io/v1/nodes")]
    [InlineData("/openapi/v3/apis/storagemigration.k8s.io/v1")]
    [InlineData("/debug/downgrade?to=1.36")]
    [InlineData(Rules)]
    public async Task Only_the_new_version_serves(string path) =>
        Assert.Equal(
            (HttpStatusCode.NotFound, HttpStatusCode.OK),
            (await servers.Old.Admin.CodeOfAsync(path), await servers.New.Admin.CodeOfAsync(path))
        );

    [Theory]
    [InlineData("/version", "v1.37.0")]
    [InlineData("/openapi/v3/api/v1", "runningInUserNamespace")]
    [InlineData("/openapi/v3/api/v1", "EvictionResponder")]
    [InlineData("/openapi/v2", "io.k8s.api.certificates.v1.ClusterTrustBundle")]
    [InlineData("/apis", "storagemigration.k8s.io/v1")]
    public async Task Only_the_new_version_publishes(string path, string text)
    {
        Assert.DoesNotContain(text, await servers.Old.Admin.GetStringAsync(path, Cancel), StringComparison.Ordinal);
        Assert.Contains(text, await servers.New.Admin.GetStringAsync(path, Cancel), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("statefulsets", Set + "}", "spec.updateStrategy.rollingUpdate.maxUnavailable", "1")]
    [InlineData("csidrivers", "spec: {}", "spec.preventPodSchedulingIfMissing", "false")]
    [InlineData("horizontalpodautoscalers", Scaler + "}", "metadata.generation", "1")]
    public async Task Only_the_new_version_defaults(string resource, string yaml, string field, string value) =>
        Assert.Equal(
            ("", value),
            (
                (await servers.Old.CreateAsync(resource, yaml)).Answer.At(field),
                (await servers.New.CreateAsync(resource, yaml)).Answer.At(field)
            )
        );

    [Fact]
    public async Task A_new_default_is_no_change_of_an_old_object()
    {
        var (_, path) = await servers.Old.CreateAsync("statefulsets", Set + "}");
        Assert.Equal("1", (await servers.New.PatchAsync(path, "metadata: {labels: {c: d}}")).At("metadata.generation"));
    }

    [Fact]
    public async Task An_alpha_field_is_unknown_to_the_old_version_and_dropped_by_the_new()
    {
        const string Pod = "spec: {volumes: [{name: v, emptyDir: {mode: 448}}], " + Containers + "}";
        Assert.Equal(400, (await servers.Old.CreateAsync("pods", Pod)).Answer.Code);
        var (created, _) = await servers.New.CreateAsync("pods", Pod);
        Assert.Equal("{}", created.At("spec.volumes.0.emptyDir"));
        Assert.Contains("EmptyDirVolumeMode is off", Assert.Single(created.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nodes", "status: {nodeInfo: {runningInUserNamespace: true}}", "status.nodeInfo.runningInUserNamespace", "true")]
    [InlineData("horizontalpodautoscalers", ToZero, "spec.minReplicas", "0")]
    [InlineData(
        "statefulsets",
        Set + ", updateStrategy: {rollingUpdate: {maxUnavailable: 2}}}",
        "spec.updateStrategy.rollingUpdate.maxUnavailable",
        "2"
    )]
    [InlineData(
        "pods",
        "spec: {volumes: [{name: v, projected: {sources: [{clusterTrustBundle: {name: b, path: p}}]}}], " + Containers + "}",
        "spec.volumes.0.projected.sources.0.clusterTrustBundle.name",
        "\"b\""
    )]
    public async Task No_field_is_lost_by_a_write_through_the_old_version(string resource, string yaml, string field, string value)
    {
        var (_, path) = await servers.New.CreateAsync(resource, yaml);
        var old = servers.Old.Admin;
        foreach (var target in (string[])[path, path + "/status"])
        {
            var strict = target + "?fieldValidation=Strict";
            var patched = await old.WriteAsync(HttpMethod.Patch, strict, BuiltIns.Yaml($"metadata: {{annotations: {{a: '{target}'}}}}"));
            Assert.Equal((200, value), (patched.Code, patched.At(field)));
            var put = await old.WriteAsync(HttpMethod.Put, strict, patched.Body);
            Assert.Equal((200, value), (put.Code, put.At(field)));
        }
        var stored = (await old.ReadAsync(path)).Body;
        var applied = await old.ApplyAsync(
            path,
            "m",
            $"{{apiVersion: {stored.ApiVersion}, kind: {stored.Kind}, metadata: {{name: {stored.Name}, labels: {{l: v}}}}}}"
        );
        Assert.Equal((200, value), (applied.Code, applied.At(field)));
    }

    [Fact]
    public async Task The_old_version_stores_no_new_field()
    {
        var (node, _) = await servers.Old.CreateAsync("nodes", "status: {nodeInfo: {runningInUserNamespace: true}}");
        Assert.Equal((201, ""), (node.Code, node.At("status.nodeInfo.runningInUserNamespace")));
    }

    [Fact]
    public async Task A_graduated_kind_is_stored_so_that_the_old_version_serves_it_as_its_beta()
    {
        await using var beta = await TestApiServer.StartAsync(servers.Etcd, o =>
            o with
            {
                KubernetesVersion = KubernetesVersion.Find(36)!,
                RuntimeConfig = ["resource.k8s.io/v1beta2=true"],
            }
        );
        const string Head = "{apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, ";
        var (stable, older) = (Rules + "/shared", "/apis/resource.k8s.io/v1beta2/devicetaintrules/shared");
        Assert.Equal(
            201,
            (await servers.New.Admin.ApplyAsync(stable, "a", Head + "metadata: {name: shared, labels: {a: b}}, " + Rule + "}")).Code
        );

        var patched = await beta.PatchAsync(older, "spec: {taint: {value: v}}");
        Assert.Equal(("resource.k8s.io/v1beta2", "\"k\""), (patched.Body.ApiVersion, patched.At("spec.taint.key")));

        var again = await servers.New.Admin.ApplyAsync(stable, "a", Head + "metadata: {name: shared}, " + Rule + "}");
        Assert.Equal(
            ("resource.k8s.io/v1", "\"v\"", ""),
            (again.Body.ApiVersion, again.At("spec.taint.value"), again.At("metadata.labels"))
        );
        var conflict = await servers.New.Admin.ApplyAsync(stable, "b", Head + "metadata: {name: shared}, spec: {taint: {value: w}}}");
        Assert.Equal(409, conflict.Code);
        Assert.Equal(
            again.Body.ResourceVersion,
            (await servers.New.Admin.WriteAsync(HttpMethod.Put, stable, again.Body)).Body.ResourceVersion
        );
    }

    [Fact]
    public async Task A_graduated_kind_speaks_protobuf_and_is_read_from_upstreams_etcd()
    {
        var sent = ProtobufObject
            .Encode(
                Documents.Encode(
                    BuiltIns.Yaml("{apiVersion: resource.k8s.io/v1, kind: DeviceTaintRule, metadata: {name: wire}, " + Rule + "}")
                )
            )!
            .Value;
        using var request = new HttpRequestMessage(HttpMethod.Post, Rules) { Content = new ReadOnlyMemoryContent(sent) };
        request.Content.Headers.ContentType = new(ProtobufObject.MediaType);
        request.Headers.Accept.ParseAdd(ProtobufObject.MediaType);
        using var answer = await servers.New.Admin.SendAsync(request, Cancel);
        var created = ProtobufObject.Decode(await answer.Content.ReadAsByteArrayAsync(Cancel));
        Assert.Equal(("resource.k8s.io/v1", "d.example.com"), (created.ApiVersion, created.Text("spec", "deviceSelector", "driver")));

        Assert.Contains("\"resource.k8s.io/v1beta2\"", Encoding.UTF8.GetString(StoredJson.Of(sent).Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_way_back_names_what_uses_something_new_and_nothing_else()
    {
        var (scaler, _) = await servers.New.CreateAsync("horizontalpodautoscalers", ToZero);
        var (usual, _) = await servers.New.CreateAsync("statefulsets", Set + "}");
        await servers.New.Admin.PostYamlAsync(Rules, "{metadata: {name: named}, " + Rule + "}");

        var items = (await servers.New.Admin.ReadAsync("/debug/downgrade?to=1.36")).Body.Objects("items").ToList();

        Assert.Equal("spec.minReplicas", Assert.Single(items, i => i.Text("namespace") == scaler.Body.Namespace).Text("uses"));
        Assert.Equal("the kind DeviceTaintRule", Assert.Single(items, i => i.Text("name") == "named").Text("uses"));
        Assert.DoesNotContain(items, i => i.Text("namespace") == usual.Body.Namespace);
        Assert.Equal(HttpStatusCode.BadRequest, await servers.New.Admin.CodeOfAsync("/debug/downgrade?to=1.2"));
        Assert.Equal(HttpStatusCode.Forbidden, await servers.New.ClientFor("someone").CodeOfAsync("/debug/downgrade?to=1.36"));
    }

    [Theory]
    [InlineData(36, 201, 400, 403, 0, 2)]
    [InlineData(37, 422, 200, 201, 1, 5)]
    public async Task Behaviour_follows_the_version(int minor, int binding, int byPool, int sysctl, int warnings, int crdColumns)
    {
        var server = minor == 36 ? servers.Old : servers.New;
        var (pod, path) = await server.CreateAsync("pods", "spec: {" + Containers + "}");
        Assert.Equal(binding, (await server.Admin.PostYamlAsync(path + "/binding", "{metadata: {name: x}, target: {name: No_Node}}")).Code);

        Assert.Equal(byPool, (int)await server.Admin.CodeOfAsync("/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.pool.name=p"));

        var ns = "/api/v1/namespaces/" + pod.Body.Namespace;
        await server.PatchAsync(ns, "metadata: {labels: {pod-security.kubernetes.io/enforce: baseline}}");
        const string Tuned = "securityContext: {sysctls: [{name: net.ipv4.tcp_notsent_lowat, value: '1'}]}, " + Containers;
        await Eventually.TrueAsync(
            async () =>
                (
                    await server.Admin.PostYamlAsync(
                        ns + "/pods?dryRun=All",
                        "{metadata: {name: z}, spec: {hostPID: true, " + Containers + "}}"
                    )
                ).Code == 403,
            "the label"
        );
        Assert.Equal(sysctl, (await server.Admin.PostYamlAsync(ns + "/pods", "{metadata: {name: z}, spec: {" + Tuned + "}}")).Code);

        var webhook = await server.Admin.PostYamlAsync(
            "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations?dryRun=All",
            """
            metadata: {name: w}
            webhooks:
            - {name: w.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: 'https://w.example.com'},
               rules: [{operations: [CREATE], apiGroups: [authentication.k8s.io], apiVersions: [v1], resources: [tokenreviews]}]}
            """
        );
        Assert.Equal((201, warnings), (webhook.Code, webhook.Warnings.Length));

        using var table = new HttpRequestMessage(HttpMethod.Get, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions");
        table.Headers.Accept.ParseAdd("application/json;as=Table;g=meta.k8s.io;v=v1");
        using var answer = await server.Admin.SendAsync(table, Cancel);
        Assert.Equal(crdColumns, JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!["columnDefinitions"]!.AsArray().Count);
    }

    [Theory]
    [InlineData(36, "")]
    [InlineData(37, "\"made\"")]
    public async Task A_status_that_omits_the_claims_keeps_them_in_the_new_version(int minor, string kept)
    {
        var server = minor == 36 ? servers.Old : servers.New;
        var (_, path) = await server.CreateAsync(
            "pods",
            "spec: {resourceClaims: [{name: c, resourceClaimTemplateName: t}], " + Containers + "}"
        );
        await server.PatchAsync(path + "/status", "status: {resourceClaimStatuses: [{name: c, resourceClaimName: made}]}");
        var omitted = await server.PatchAsync(path + "/status", "status: {resourceClaimStatuses: null}");
        Assert.Equal((200, kept), (omitted.Code, omitted.At("status.resourceClaimStatuses.0.resourceClaimName")));
    }
}
