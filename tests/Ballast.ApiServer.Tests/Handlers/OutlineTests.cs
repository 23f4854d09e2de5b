using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Handlers;

public sealed class OutlineTests(ApiServerFixture fixture)
{
    private const string MergePatch = "application/merge-patch+json";

    private readonly string _name = "node-" + Guid.NewGuid().ToString("N");

    private TestApiServer Server => fixture.Server;

    private string Outlines => $"/api/v1/nodes?outline=true&fieldSelector=metadata.name%3D{_name}";

    [Fact]
    public async Task A_Node_has_only_what_routes_need()
    {
        await CreateAsync();

        var node = (await Server.SendAsync(HttpMethod.Get, Outlines)).Body["items"]![0]!.AsObject();

        Assert.Equal(["creationTimestamp", "labels", "name", "resourceVersion", "uid"], node.Metadata.Select(field => field.Key).Order());
        Assert.Equal(["podCIDR", "podCIDRs"], node["spec"]!.AsObject().Select(field => field.Key).Order());
        Assert.Equal("addresses", Assert.Single(node["status"]!.AsObject()).Key);
    }

    [Fact]
    public async Task A_watch_gets_only_changes_of_the_outline_or_of_what_it_selects()
    {
        var from = $"&watch=1&resourceVersion={(await CreateAsync()).ResourceVersion}";
        using var outlines = await WatchStream.OpenAsync(Server, Outlines + from);
        using var schedulable = await WatchStream.OpenAsync(Server, $"{Outlines},spec.unschedulable%3Dfalse{from}");
        using var whole = await WatchStream.OpenAsync(Server, $"/api/v1/nodes?fieldSelector=metadata.name%3D{_name}{from}");

        var heartbeat = await PatchAsync("/status", """{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}""");
        var cordoned = await PatchAsync("", """{"spec": {"unschedulable": true}}""");
        var labelled = await PatchAsync("", """{"metadata": {"labels": {"zone": "b"}}}""");
        var moved = await PatchAsync("/status", """{"status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.2"}]}}""");
        await Server.SendAsync(HttpMethod.Delete, $"/api/v1/nodes/{_name}");

        Assert.Equal([("MODIFIED", labelled), ("MODIFIED", moved)], [await NextAsync(outlines), await NextAsync(outlines)]);
        Assert.Equal("DELETED", (await NextAsync(outlines)).Type);
        Assert.Equal(("DELETED", cordoned), await NextAsync(schedulable));
        Assert.Equal(("MODIFIED", heartbeat), await NextAsync(whole));
    }

    [Theory]
    [InlineData("nameless", "")]
    [InlineData("nameless", "?fieldSelector=spec.nodeName%3D")]
    [InlineData("system:node:", "?fieldSelector=spec.nodeName%3D")]
    public async Task A_member_of_the_nodes_without_a_nodes_name_gets_no_whole_pod(string user, string query)
    {
        const string Pod =
            """{"metadata": {"name": "web"}, "spec": {"containers": [{"name": "app", "image": "i", "args": ["hunter2"]}]}}""";
        var ns = $"/api/v1/namespaces/{await Server.NamespaceAsync()}";
        await Server.SendAsync(HttpMethod.Post, $"{ns}/serviceaccounts", """{"metadata": {"name": "default"}}""");
        await Server.SendAsync(HttpMethod.Post, $"{ns}/pods", Pod);
        using var member = Server.ClientFor(user, "system:nodes", "system:masters");

        var pods = await member.GetStringAsync($"{ns}/pods{query}", TestContext.Current.CancellationToken);

        Assert.Contains("\"web\"", pods);
        Assert.DoesNotContain("hunter2", pods);
    }

    private static async Task<(string? Type, string Version)> NextAsync(WatchStream watch)
    {
        var change = await watch.NextEventAsync();
        return (change.StringAt("type"), change["object"]!.AsObject().ResourceVersion);
    }

    private async Task<JsonObject> CreateAsync()
    {
        var node = $$"""
            {"metadata": {"name": "{{_name}}", "labels": {"zone": "a"}, "annotations": {"note": "x"} },
             "spec": {"podCIDR": "10.1.0.0/24", "providerID": "x"},
             "status": {"capacity": {"cpu": "1"}, "addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]} }
            """;
        var (code, made) = await Server.SendAsync(HttpMethod.Post, "/api/v1/nodes", node);
        Assert.Equal(HttpStatusCode.Created, code);
        return made;
    }

    private async Task<string> PatchAsync(string subresource, string patch)
    {
        var (code, node) = await Server.SendAsync(HttpMethod.Patch, $"/api/v1/nodes/{_name}{subresource}", patch, MergePatch);
        Assert.Equal(HttpStatusCode.OK, code);
        return node.ResourceVersion;
    }
}
