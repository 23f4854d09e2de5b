using System.Text;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;

namespace Ballast.ApiServer.Tests.Audit;

[Collection(nameof(ConfiguredServer))]
public sealed class AuditTests(ConfiguredServer fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metadata_says_who_did_what_and_shows_no_secret()
    {
        using var answer = await PostAsync(
            $"/api/v1/namespaces/{await fixture.Server.NamespaceAsync()}/secrets",
            "metadata: {name: s}\ndata: {k: c2VjcmV0}"
        );
        var events = await fixture.AuditedAsync(answer, 2);

        Assert.Equal(["RequestReceived", "ResponseComplete"], events.Select(e => e.Text("stage")));
        var last = events[1];
        Assert.Equal(
            ("kubernetes-admin", "create", "s", 201),
            (last.Text("user", "username"), last.Text("verb"), last.Text("objectRef", "name"), last.Long("responseStatus", "code"))
        );
        Assert.Equal(["127.0.0.1"], last.Strings("sourceIPs"));
        Assert.DoesNotContain("c2VjcmV0", last.ToJsonString());
    }

    [Fact]
    public async Task Bodies_and_annotations_are_logged_and_the_webhook_gets_them_truncated()
    {
        var ns = $"/api/v1/namespaces/{await fixture.Server.NamespaceAsync()}";
        await fixture.Server.SendAsync(
            HttpMethod.Patch,
            ns,
            """{"metadata":{"labels":{"pod-security.kubernetes.io/audit":"baseline"}}}""",
            "application/merge-patch+json"
        );
        await Eventually.TrueAsync(async () =>
            (await fixture.Server.Admin.GetStringAsync(ns + "?resourceVersion=0", Cancel)).Contains("baseline")
        );
        using var created = await PostAsync(
            ns + "/podtemplates",
            "metadata: {name: t}\ntemplate: {spec: {hostPID: true, containers: [{name: c, image: i, args: ["
                + new string('x', 4000)
                + "]}]}}"
        );
        using var listed = await fixture.Server.Admin.GetAsync(ns + "/podtemplates", Cancel);

        var create = (await fixture.AuditedAsync(created, 1))[0];
        Assert.Equal(
            ("t", false, true),
            (
                create.Text("requestObject", "metadata", "name"),
                create.Has("requestObject", "metadata", "uid"),
                create.Has("responseObject", "metadata", "uid")
            )
        );
        Assert.Contains("hostPID=true", create.Text("annotations", "pod-security.kubernetes.io/audit-violations"));
        Assert.Contains("managedFields", await listed.Content.ReadAsStringAsync(Cancel));
        Assert.False(
            Assert.Single((await fixture.AuditedAsync(listed, 1))[0].Objects("responseObject", "items")).Has("metadata", "managedFields")
        );

        await Eventually.TrueAsync(() => fixture.AuditWebhookEvents.Any(e => e.Text("auditID") == create.Text("auditID")));
        var sent = fixture.AuditWebhookEvents.Single(e => e.Text("auditID") == create.Text("auditID"));
        Assert.Equal(("true", false), (sent.Text("annotations", "audit.k8s.io/truncated"), sent.Has("requestObject")));
    }

    [Fact]
    public async Task A_restore_by_a_user_who_may_only_create_is_logged_as_forbidden()
    {
        var ns = await fixture.Server.NamespaceAsync();
        using var bound = await PostAsync(
            $"/apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/rolebindings",
            "metadata: {name: all}\nsubjects: [{kind: User, name: tenant}]\nroleRef: {kind: ClusterRole, name: cluster-admin}"
        );
        using var tenant = fixture.Server.ClientFor("tenant");
        await Eventually.TrueAsync(async () => (await CreateAsync("dryRun=All")).IsSuccessStatusCode, "the binding counts");

        var refused = (await fixture.AuditedAsync(await CreateAsync("restore=true"), 2))[1];

        Assert.Equal("forbid", refused.Text("annotations", "authorization.k8s.io/decision"));
        Assert.DoesNotContain("allowed by", refused.Text("annotations", "authorization.k8s.io/reason"));

        async Task<HttpResponseMessage> CreateAsync(string query)
        {
            using var secret = new StringContent("""{"metadata": {"name": "a"}}""", null, "application/json");
            return await tenant.PostAsync($"/api/v1/namespaces/{ns}/secrets?{query}", secret, Cancel);
        }
    }

    [Fact]
    public async Task Refusals_are_logged_with_who_pretended_to_be_whom()
    {
        var client = fixture.Server.ClientFor("root", "system:masters");
        client.DefaultRequestHeaders.Add("Impersonate-User", "jane");
        var forbidden = (await fixture.AuditedAsync(await client.GetAsync("/api/v1/secrets", Cancel), 2))[1];
        var unknown = (await fixture.AuditedAsync(await fixture.Server.ClientFor(null).GetAsync("/api/v1/secrets", Cancel), 1))[0];

        Assert.Equal(
            ("root", "jane", "forbid"),
            (
                forbidden.Text("user", "username"),
                forbidden.Text("impersonatedUser", "username"),
                forbidden.Text("annotations", "authorization.k8s.io/decision")
            )
        );
        Assert.Equal(("ResponseStarted", "Unauthorized"), (unknown.Text("stage"), unknown.Text("responseStatus", "reason")));
    }

    [Fact]
    public async Task A_watch_is_logged_when_it_starts_and_when_the_client_leaves()
    {
        var watch = await fixture.Server.Admin.GetAsync(
            "/api/v1/namespaces/none/secrets?watch=1",
            HttpCompletionOption.ResponseHeadersRead,
            Cancel
        );
        Assert.Equal("ResponseStarted", (await fixture.AuditedAsync(watch, 2))[1].Text("stage"));
        watch.Dispose();
        Assert.Equal("ResponseComplete", (await fixture.AuditedAsync(watch, 3))[2].Text("stage"));
    }

    private Task<HttpResponseMessage> PostAsync(string path, string yaml) =>
        fixture.Server.Admin.PostAsync(path + "?fieldManager=test", new StringContent(yaml, Encoding.UTF8, "application/yaml"), Cancel);
}
