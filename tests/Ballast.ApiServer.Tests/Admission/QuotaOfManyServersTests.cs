using System.Net;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Admission;

public sealed class QuotaOfManyServersTests(ApiServerFixture fixture)
{
    [Fact]
    public async Task Three_servers_together_keep_to_a_quota()
    {
        await using var other = await TestApiServer.StartAsync(fixture.Etcd);
        await using var third = await TestApiServer.StartAsync(fixture.Etcd);
        var server = fixture.Server;
        TestApiServer[] servers = [server, other, third];
        var ns = $"/api/v1/namespaces/{await server.NamespaceAsync()}";
        _ = await server.SendAsync(HttpMethod.Post, $"{ns}/serviceaccounts", """{"metadata":{"name":"default"}}""");
        _ = await server.SendAsync(HttpMethod.Post, $"{ns}/resourcequotas", """{"metadata":{"name":"q"},"spec":{"hard":{"pods":"10"}}}""");
        _ = await server.SendAsync(
            HttpMethod.Patch,
            $"{ns}/resourcequotas/q/status",
            """{"status":{"hard":{"pods":"10"},"used":{"pods":"0"}}}""",
            "application/merge-patch+json"
        );
        foreach (var each in servers)
            await Eventually.TrueAsync(
                async () => (await each.SendAsync(HttpMethod.Get, $"{ns}/resourcequotas/q?resourceVersion=0")).Code == HttpStatusCode.OK,
                "the quota in the cache"
            );

        var dry = await CreateAsync(server, "dry", "?dryRun=All");
        var answers = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => CreateAsync(servers[i % 3], $"p{i}")));

        Assert.Equal(HttpStatusCode.Created, dry);
        Assert.Equal(10, answers.Count(a => a == HttpStatusCode.Created));
        Assert.Equal(30, answers.Count(a => a == HttpStatusCode.Forbidden));
        var quota = (await server.SendAsync(HttpMethod.Get, $"{ns}/resourcequotas/q")).Body;
        Assert.Equal("10", quota["status"]!["used"]!["pods"]!.GetValue<string>());

        async Task<HttpStatusCode> CreateAsync(TestApiServer at, string name, string query = "") =>
            (
                await at.SendAsync(
                    HttpMethod.Post,
                    $"{ns}/pods{query}",
                    $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"containers":[{"name":"c","image":"c"}]}}"""
                )
            ).Code;
    }
}
