using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Versions;

public sealed class StoredObjectsReportTests(TwoVersions servers) : IClassFixture<TwoVersions>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_role_that_allows_every_path_does_not_show_the_secrets()
    {
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1";
        var admin = servers.New.Admin;
        await admin.PostYamlAsync(Rbac + "/clusterroles", "{metadata: {name: paths}, rules: [{nonResourceURLs: ['*'], verbs: [get]}]}");
        await admin.PostYamlAsync(
            Rbac + "/clusterrolebindings",
            "{metadata: {name: paths}, roleRef: {kind: ClusterRole, name: paths}, subjects: [{kind: User, name: scraper}]}"
        );
        await servers.New.Server.TryCatchUpAsync();
        var scraper = servers.New.ClientFor("scraper");

        Assert.Equal(HttpStatusCode.OK, await scraper.CodeOfAsync("/debug/downgrade?to=1.36"));
        Assert.Equal(HttpStatusCode.Forbidden, await scraper.CodeOfAsync("/debug/stored"));
        Assert.Equal(HttpStatusCode.BadRequest, await admin.CodeOfAsync("/debug/stored?since=x"));
    }

    [Fact]
    public async Task It_goes_on_past_what_cannot_be_read_and_has_what_is_not_served()
    {
        using var etcd = servers.Etcd.CreateClient();
        await etcd.KeyValues.CreateAsync("/registry/example.com/things/a/torn", "garbage"u8.ToArray(), 0, Cancel);
        await etcd.KeyValues.CreateAsync(
            "/registry/limitranges/a/odd",
            """{"apiVersion":"v1","kind":"LimitRange","metadata":{"name":"odd","namespace":"a","labels":{"-":""}}}"""u8.ToArray(),
            0,
            Cancel
        );
        await servers.New.Admin.PostYamlAsync(
            "/apis/resource.k8s.io/v1/devicetaintrules",
            "{metadata: {name: new}, spec: {taint: {key: k, effect: NoSchedule}}}"
        );

        var (old, now) = (await ItemsAsync(servers.Old), await ItemsAsync(servers.New));

        Assert.NotEmpty(now["example.com/things/a/torn"].Text("unreadable"));
        Assert.Equal((false, true), (old["devicetaintrules/new"].Bool("isServed"), now["devicetaintrules/new"].Bool("isServed")));
        Assert.Equal(["limitranges/a/odd"], now.Where(item => item.Value.Has("updateErrors")).Select(item => item.Key));
        Assert.Equal("default/kubernetes", now["services/specs/default/kubernetes"].Text("name"));
    }

    private static async Task<Dictionary<string, JsonObject>> ItemsAsync(TestApiServer server)
    {
        var (items, from) = (new Dictionary<string, JsonObject>(), "");
        do
        {
            var page = (await server.Admin.ReadAsync($"/debug/stored?validate=true&from={Uri.EscapeDataString(from)}")).Body;
            foreach (var item in page.Objects("items"))
                items.Add(item.Text("key"), item);
            from = page.Text("next");
        } while (from.Length > 0);
        return items;
    }
}
