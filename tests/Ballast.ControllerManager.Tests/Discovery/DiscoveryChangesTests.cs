using System.Net;
using Ballast.Client;
using Ballast.ControllerManager.Discovery;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Discovery;

public sealed class DiscoveryChangesTests : IDisposable
{
    private readonly Api _api = new();
    private readonly FakeTimeProvider _time = new();
    private readonly ApiClient _client;
    private readonly DiscoveryChanges _changes;

    public DiscoveryChangesTests()
    {
        _client = ClientFactory.Create(new Uri("http://cluster"), _api, "test");
        _changes = new(_client, _time);
    }

    [Fact]
    public async Task While_nothing_changes_a_look_is_one_request_without_a_body()
    {
        Assert.True(await DiscoversAsync());
        _api.Answers.Clear();
        Assert.False(await DiscoversAsync());
        Assert.Equal([HttpStatusCode.NotModified], _api.Answers);
    }

    [Fact]
    public async Task A_change_is_found_at_the_next_look_and_one_that_the_tag_hides_within_30_seconds()
    {
        Assert.True(await DiscoversAsync());
        _api.Tag = "\"2\"";
        Assert.True(await DiscoversAsync());
        _time.Advance(TimeSpan.FromSeconds(29));
        Assert.False(await DiscoversAsync());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await DiscoversAsync());
    }

    [Fact]
    public async Task A_group_that_did_not_answer_is_asked_again()
    {
        _api.Resources = HttpStatusCode.Forbidden;
        Assert.True(await DiscoversAsync());
        _api.Resources = HttpStatusCode.OK;
        Assert.True(await DiscoversAsync());
        Assert.False(await DiscoversAsync());
    }

    [Fact]
    public async Task A_server_without_tags_is_always_asked()
    {
        _api.Tag = null;
        Assert.True(await DiscoversAsync());
        Assert.True(await DiscoversAsync());
    }

    public void Dispose()
    {
        _client.Dispose();
        _api.Dispose();
    }

    private async Task<bool> DiscoversAsync() => await _changes.DiscoverAsync(TestContext.Current.CancellationToken) is not null;

    private sealed class Api : HttpMessageHandler
    {
        public string? Tag { get; set; } = "\"1\"";

        public HttpStatusCode Resources { get; set; } = HttpStatusCode.OK;

        public List<HttpStatusCode> Answers { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            var code =
                request.RequestUri!.AbsolutePath != "/apis" ? Resources
                : request.Headers.IfNoneMatch.Any(known => known.Tag == Tag) ? HttpStatusCode.NotModified
                : HttpStatusCode.OK;
            Answers.Add(code);
            return Task.FromResult(
                new HttpResponseMessage(code)
                {
                    Content = new StringContent("""{"groups": [], "resources": []}"""),
                    Headers = { ETag = Tag is null ? null : new(Tag) },
                }
            );
        }
    }
}
