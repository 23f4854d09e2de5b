using System.Net;
using System.Text;
using Ballast.ApiServer.Tests.Server;
using Ballast.Testing;

namespace Ballast.ApiServer.Tests.Authentication;

[Collection(nameof(ConfiguredServer))]
public sealed class ConfiguredAccessTests(ConfiguredServer fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Tokens_of_an_issuer_and_of_a_webhook_say_who_you_are()
    {
        Assert.Contains("\"username\":\"sso:jane\"", await WhoAmIAsync(fixture.Issuer.Token()));
        Assert.Contains("\"username\":\"otto\"", await WhoAmIAsync("opaque"));
        Assert.Contains("\"code\":401", await WhoAmIAsync("guessed"));
    }

    [Fact]
    public async Task A_webhook_says_what_you_can_do_and_its_failure_is_the_servers()
    {
        Assert.Equal("yes", (await fixture.Server.KubectlAsync("auth can-i list pods --as=jane --as-group=friends")).Output.Trim());
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(fixture.Server.ClientFor("jane"), "/api/v1/nodes"));
        Assert.Equal(HttpStatusCode.InternalServerError, await GetAsync(fixture.Server.ClientFor("unlucky", "friends"), "/api/v1/nodes"));
    }

    [Fact]
    public async Task Both_files_are_reloaded()
    {
        var (nobody, newcomer) = (fixture.Server.ClientFor(null), fixture.Server.ClientFor("newcomer"));
        Assert.Equal(
            (HttpStatusCode.OK, HttpStatusCode.Forbidden),
            (await GetAsync(nobody, "/version"), await GetAsync(newcomer, "/api/v1/nodes"))
        );

        await File.AppendAllTextAsync(fixture.Authentication.Path, "anonymous: {enabled: true, conditions: [{path: /livez}]}", Cancel);
        fixture.Authorization.Write(
            (await File.ReadAllTextAsync(fixture.Authorization.Path, Cancel)).Replace(
                "request.groups",
                "request.groups || request.user == 'newcomer'"
            )
        );

        await Eventually.TrueAsync(
            async () => await GetAsync(nobody, "/version") == HttpStatusCode.Unauthorized,
            timeout: TimeSpan.FromMinutes(1)
        );
        await Eventually.TrueAsync(async () => await GetAsync(newcomer, "/api/v1/nodes") == HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.OK, await GetAsync(nobody, "/livez"));
    }

    private static async Task<HttpStatusCode> GetAsync(HttpClient client, string path) => (await client.GetAsync(path, Cancel)).StatusCode;

    private async Task<string> WhoAmIAsync(string token)
    {
        var client = fixture.Server.ClientFor(null);
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var answer = await client.PostAsync(
            "/apis/authentication.k8s.io/v1/selfsubjectreviews",
            new StringContent("{}", Encoding.UTF8, "application/json"),
            Cancel
        );
        return await answer.Content.ReadAsStringAsync(Cancel);
    }
}
