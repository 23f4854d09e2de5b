using System.Net;
using Ballast.Admin.Rotations.Keys;
using Ballast.Etcd;
using Ballast.Testing.Api;

namespace Ballast.Admin.Tests.Rotations.Keys;

public sealed class SecretRewriteTests
{
    [Fact]
    public async Task Every_page_is_rewritten_and_a_refusal_is_named_until_it_ends()
    {
        var (cancel, isGuarded) = (TestContext.Current.CancellationToken, true);
        using var etcd = new EmbeddedStore(TimeProvider.System);
        for (var i = 0; i < 120; i++)
            await etcd.CreateAsync(
                $"/registry/secrets/shop/s{i}",
                (i % 2 == 0 ? "{}"u8 : "k8s:enc:secretbox:v1:old:x"u8).ToArray(),
                0,
                cancel
            );
        using var server = new InMemoryApiServer();
        server.Intercept = async (request, token) =>
        {
            var name = request.RequestUri!.Segments[^1];
            if (name == "s7" && isGuarded)
                return new(HttpStatusCode.Forbidden)
                {
                    Content = JsonContent.Create(new { kind = "Status", message = "a webhook says no" }),
                };
            await etcd.PutIfVersionAsync($"/registry/secrets/shop/{name}", 1, "k8s:enc:secretbox:v1:new:x"u8.ToArray(), token);
            return new() { Content = JsonContent.Create(new { metadata = new { name } }) };
        };
        using var api = server.CreateClient();
        var rewrite = new SecretRewrite(api, etcd, "/registry");

        var refused = await Assert.ThrowsAsync<ClusterException>(() => rewrite.RunAsync("new", cancel));
        Assert.Matches(@"yet: shop/s7\. shop/s7: .*a webhook says no", refused.Message);

        isGuarded = false;
        Assert.Equal(1, await rewrite.RunAsync("new", cancel));
    }
}
