using System.Net;
using System.Text.Json.Nodes;
using Ballast.Client.Access;
using Ballast.ComponentBase.Serving;
using Ballast.Testing.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>Made-up tokens push a scraper's token out of the cache, and then take every turn to have one reviewed.</summary>
public sealed class TokenFloodTests
{
    [Fact]
    public async Task A_known_scraper_is_still_served()
    {
        var (time, over) = (new FakeTimeProvider(), new TaskCompletionSource());
        using var server = new InMemoryApiServer();
        server.Intercept = async (request, cancel) =>
        {
            var token = (string?)JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancel))!["spec"]!["token"];
            if (token == "slow")
                await over.Task;
            var status = new
            {
                allowed = true,
                authenticated = token == "good",
                user = new { username = "prometheus" },
            };
            return new(HttpStatusCode.Created) { Content = JsonContent.Create(new { status }) };
        };
        using var api = server.CreateClient();
        var access = new DelegatedAccess(null, api, api, new(NullLoggerFactory.Instance, time));

        await ScrapeAsync("good");
        time.Advance(TimeSpan.FromMinutes(3));
        for (var i = 0; i < 1100; i++)
            await RefusedAsync($"made-up-{i}");
        var flood = Task.WhenAll(Enumerable.Repeat("slow", 20).Select(RefusedAsync));
        await ScrapeAsync("good");
        over.SetResult();
        Assert.Contains(await flood, refusal => refusal.Status == 429);

        Task ScrapeAsync(string token) =>
            access.AuthorizeMetricsAsync(new DefaultHttpContext { Request = { Headers = { Authorization = "Bearer " + token } } });

        Task<RequestRefusedException> RefusedAsync(string token) => Assert.ThrowsAsync<RequestRefusedException>(() => ScrapeAsync(token));
    }
}
