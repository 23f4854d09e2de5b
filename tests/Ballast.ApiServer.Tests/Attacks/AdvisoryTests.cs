using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Compatibility;
using Ballast.ApiServer.Tests.Server;
using Ballast.ApiServer.Tests.Versions;
using Ballast.ComponentBase;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>Guards of docs/reference/advisories.md that one request shows.</summary>
public sealed class AdvisoryTests(ApiServerFixture fixture)
{
    private TestApiServer Server => fixture.Server;

    [Theory]
    [InlineData("endpoints", "subsets: [{addresses: [{ip: 'IP'}]}]")]
    [InlineData("endpoints", "subsets: [{notReadyAddresses: [{ip: 'IP'}]}]")]
    [InlineData("endpointslices", "{addressType: FAMILY, endpoints: [{addresses: ['IP']}]}")]
    public async Task An_endpoint_is_not_loopback_link_local_or_unspecified_unless_it_was_stored_so(string resource, string fields)
    {
        var (onLoopback, path) = await Server.CreateAsync(resource, With("127.0.0.2"));
        await using var real = await TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                AdvertiseAddress = IPAddress.Parse("192.0.2.1"),
            }
        );

        foreach (var ip in (string[])["127.0.0.2", "::1", "0.0.0.0", "::", "169.254.1.1", "fe80::1", "224.0.0.1", "ff02::1"])
            Assert.Contains("may not be", (await real.CreateAsync(resource, With(ip))).Answer.At("message"), StringComparison.Ordinal);
        Assert.Equal(201, (await real.CreateAsync(resource, With("192.0.2.2"))).Answer.Code);
        Assert.Equal(201, onLoopback.Code);
        Assert.Equal(200, (await real.PatchAsync(path, "metadata: {labels: {a: b}}")).Code);
        Assert.Equal(422, (await real.PatchAsync(path, With("127.0.0.3"))).Code);
        Assert.Equal(HttpStatusCode.OK, (await real.SendAsync(HttpMethod.Delete, path)).Code);

        string With(string ip) => fields.Replace("IP", ip).Replace("FAMILY", ip.Contains(':') ? "IPv6" : "IPv4");
    }

    [Fact]
    public async Task A_binding_brings_no_invalid_label_or_annotation_in_any_version()
    {
        await using var old = await TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                KubernetesVersion = KubernetesVersion.All[0],
                EtcdPrefix = "/bindings",
            }
        );
        var (_, pod) = await old.CreateAsync("pods", "spec: {containers: [{name: a, image: a}]}");

        var answer = await old.Admin.PostYamlAsync(
            pod + "/binding",
            "{metadata: {name: x, labels: {a b: c}, annotations: {a b: c}}, target: {name: a}}"
        );

        Assert.Equal("422 metadata.labels metadata.annotations", answer.Verdict);
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../secrets/a")]
    [InlineData("a%2Fb")]
    public async Task A_name_cannot_leave_its_folder(string name) =>
        Assert.StartsWith(
            "422 metadata.name",
            (await Server.CreateAsync("roles", $"metadata: {{name: '{name}'}}")).Answer.Verdict,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_log_is_of_one_of_the_pods_containers()
    {
        var (_, pod) = await Server.CreateAsync("pods", "spec: {nodeName: a, containers: [{name: a, image: a}]}");

        Assert.Equal(HttpStatusCode.BadRequest, await Server.Admin.CodeOfAsync(pod + "/log?container=../other/a"));
    }

    [Fact]
    public async Task A_Localhost_seccomp_profile_has_a_name()
    {
        var (answer, _) = await Server.CreateAsync(
            "pods",
            "spec: {securityContext: {seccompProfile: {type: Localhost, localhostProfile: ''}}, containers: [{name: a, image: a}]}"
        );

        Assert.Equal("422 spec.securityContext.seccompProfile.localhostProfile", answer.Verdict);
    }

    [Theory]
    [InlineData(10_000, HttpStatusCode.OK)]
    [InlineData(10_001, HttpStatusCode.RequestEntityTooLarge)]
    public async Task A_JSON_patch_has_a_limit(int operations, HttpStatusCode code)
    {
        var (_, path) = await Server.CreateAsync("configmaps", "data: {a: b}");
        var patch = $"[{string.Join(',', Enumerable.Repeat("""{"op":"test","path":"/data/a","value":"b"}""", operations))}]";

        Assert.Equal(code, (await Server.SendAsync(HttpMethod.Patch, path, patch, "application/json-patch+json")).Code);
    }

    [Fact]
    public async Task The_roles_edit_and_admin_cannot_write_endpoints()
    {
        var verbs = new List<string?>();
        foreach (var role in (string[])["view", "edit", "admin"])
        {
            var rules = (await Server.Admin.ReadAsync($"/apis/rbac.authorization.k8s.io/v1/clusterroles/system:aggregate-to-{role}")).Body[
                "rules"
            ]!.AsArray();
            verbs.AddRange(
                rules
                    .Where(rule => $"{rule!["resources"]}".Contains("endpoints", StringComparison.Ordinal))
                    .SelectMany(rule => rule!["verbs"]!.AsArray().GetValues<string>())
            );
        }

        Assert.Equal(["get", "list", "watch"], verbs.Distinct().Order());
    }

    [Fact]
    public async Task A_path_reaches_no_custom_resource_of_another_scope_or_kind()
    {
        const string Api = "/apis/scopes.example.com/v1";
        foreach (var (kind, scope) in new[] { ("wide", "Cluster"), ("narrow", "Namespaced") })
        {
            await Server.CreateAsync(
                "customresourcedefinitions",
                $$"""
                metadata: {name: {{kind}}s.scopes.example.com}
                spec:
                  {group: scopes.example.com, scope: {{scope}}, names: {plural: {{kind}}s, kind: X{{kind}} },
                   versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object} } }]}
                """
            );
            await Eventually.TrueAsync(async () => await Server.Admin.CodeOfAsync($"{Api}/{kind}s") == HttpStatusCode.OK);
        }
        Assert.Equal(
            201,
            (
                await Server.Admin.PostYamlAsync(
                    $"{Api}/wides",
                    "{apiVersion: scopes.example.com/v1, kind: Xwide, metadata: {name: hidden}}"
                )
            ).Code
        );

        Assert.Equal(HttpStatusCode.NotFound, await Server.Admin.CodeOfAsync($"{Api}/namespaces/default/wides/hidden"));
        foreach (var climbing in (string[])["narrows?fieldSelector=metadata.namespace=..", "namespaces/..%2Fwides/narrows"])
            Assert.Empty((await Server.SendAsync(HttpMethod.Get, $"{Api}/{climbing}")).Body["items"] as JsonArray ?? []);
    }
}
