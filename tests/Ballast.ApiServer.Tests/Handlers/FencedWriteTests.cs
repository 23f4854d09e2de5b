using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Handlers;

/// <summary>Writes of clients that say under which Lease they act.</summary>
public sealed class FencedWriteTests(ApiServerFixture fixture) : IAsyncLifetime
{
    private string _ns = "";

    private TestApiServer Server => fixture.Server;

    public async ValueTask InitializeAsync()
    {
        _ns = await Server.NamespaceAsync();
        await HoldAsync("first");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Every_kind_of_write_needs_the_lease()
    {
        foreach (var (holder, code) in new[] { ("first", HttpStatusCode.Created), ("second", HttpStatusCode.PreconditionFailed) })
        {
            var answer = await SendAsync(HttpMethod.Post, "configmaps", $$$"""{"metadata":{"name":"{{{holder}}}"}}""", holder);
            Assert.Equal(code, answer.Code);
        }
        await CheckAsync(HttpMethod.Put, "configmaps/first", """{"metadata":{"name":"first"},"data":{"a":"1"}}""");
        await CheckAsync(HttpMethod.Patch, "configmaps/first", """{"data":{"a":"2"}}""");
        await CheckAsync(HttpMethod.Delete, "configmaps/first", null);

        await SendAsync(HttpMethod.Post, "serviceaccounts", """{"metadata":{"name":"default"}}""", "first");
        await SendAsync(HttpMethod.Post, "pods", """{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}}""", "first");
        await CheckAsync(HttpMethod.Post, "pods/p/binding", """{"target":{"kind":"Node","name":"n"}}""", HttpStatusCode.Created);
    }

    [Fact]
    public async Task Renewals_disturb_no_write_and_a_successor_ends_them_all()
    {
        using var stop = new CancellationTokenSource();
        var renewing = Task.Run(
            async () =>
            {
                while (!stop.IsCancellationRequested)
                    await HoldAsync("first");
            },
            TestContext.Current.CancellationToken
        );
        for (var i = 0; i < 40; i++)
            Assert.Equal(
                HttpStatusCode.Created,
                (await SendAsync(HttpMethod.Post, "configmaps", $$$"""{"metadata":{"name":"n{{{i}}}"}}""", "first")).Code
            );
        await stop.CancelAsync();
        await renewing;

        var writing = Enumerable
            .Range(0, 40)
            .Select(i => SendAsync(HttpMethod.Post, "configmaps", $$$"""{"metadata":{"name":"m{{{i}}}"}}""", "first"))
            .ToList();
        var taken = await HoldAsync("second");
        foreach (var (code, body) in await Task.WhenAll(writing))
        {
            Assert.True(
                code is HttpStatusCode.Created ? long.Parse(body.ResourceVersion) < taken : body.StringAt("reason") == "LeaseLost",
                $"{code} {body.ToJsonString()} after {taken}"
            );
        }
    }

    [Fact]
    public async Task A_lease_is_stored_with_its_holder_first_and_served_as_ever()
    {
        var path = $"/apis/coordination.k8s.io/v1/namespaces/{_ns}/leases/leader";
        var (_, lease) = await Server.SendAsync(HttpMethod.Get, path);
        using var etcd = fixture.Etcd.CreateClient();
        var stored = await etcd.KeyValues.GetAsync($"/registry/leases/{_ns}/leader", TestContext.Current.CancellationToken);

        Assert.StartsWith("""{"spec":{"holderIdentity":"first",""", Encoding.UTF8.GetString(stored!.Value.Span), StringComparison.Ordinal);
        Assert.Equal("spec", lease.Last().Key);
        Assert.Equal(lease.ResourceVersion, (await Server.SendAsync(HttpMethod.Put, path, lease.ToJsonString())).Body.ResourceVersion);
    }

    [Theory]
    [InlineData("no-slash", "me")]
    [InlineData("a/b/c", "me")]
    [InlineData("a/b", "")]
    [InlineData("", "me")]
    public async Task Headers_that_name_no_lease_are_refused(string lease, string holder)
    {
        var (code, _) = await SendAsync(HttpMethod.Post, "configmaps", """{"metadata":{"name":"x"}}""", holder, lease);
        Assert.Equal(HttpStatusCode.BadRequest, code);
    }

    private async Task CheckAsync(HttpMethod method, string path, string? body, HttpStatusCode success = HttpStatusCode.OK)
    {
        var (code, refusal) = await SendAsync(method, path, body, "second");
        Assert.Equal((HttpStatusCode.PreconditionFailed, "LeaseLost"), (code, refusal.StringAt("reason")));
        Assert.Equal(success, (await SendAsync(method, path, body, "first")).Code);
    }

    /// <summary>Gives the lease to <paramref name="holder"/>. Returns the version of that.</summary>
    private async Task<long> HoldAsync(string holder)
    {
        var path = $"/apis/coordination.k8s.io/v1/namespaces/{_ns}/leases/leader?fieldManager=test";
        var (code, lease) = await Server.SendAsync(
            HttpMethod.Patch,
            path + "&force=true",
            $$$"""{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"leader"},"spec":{"holderIdentity":"{{{holder}}}","renewTime":"{{{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ss.ffffffZ}}}"}}""",
            "application/apply-patch+yaml"
        );
        Assert.True(code is HttpStatusCode.OK or HttpStatusCode.Created, lease.ToJsonString());
        return long.Parse(lease.ResourceVersion);
    }

    private async Task<(HttpStatusCode Code, JsonObject Body)> SendAsync(
        HttpMethod method,
        string path,
        string? body,
        string holder,
        string? lease = null
    )
    {
        using var request = new HttpRequestMessage(method, $"/api/v1/namespaces/{_ns}/{path}") { Version = HttpVersion.Version20 };
        if (body is not null)
            request.Content = new StringContent(
                body,
                new MediaTypeHeaderValue(method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json")
            );
        request.Headers.Add("Ballast-Lease", lease ?? $"{_ns}/leader");
        request.Headers.Add("Ballast-Lease-Holder", holder);
        using var answer = await Server.Admin.SendAsync(request);
        return (answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!.AsObject());
    }
}
