using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.Client.Discovery;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Client.Tests.Discovery;

public sealed class ResourceDiscoveryTests : IDisposable
{
    private const string Widgets = """
        {"resources": [{"name": "widgets/status", "kind": "Widget"}, {"name": "widgets", "kind": "Widget", "verbs": ["list"]}]}
        """;

    private static readonly GroupVersionKind Widget = new("example.com", "v1", "Widget");

    private readonly Dictionary<string, string?> _documents = new()
    {
        ["/apis"] = """
            {"groups": [{"name": "example.com", "preferredVersion": {"groupVersion": "example.com/v2"},
                         "versions": [{"groupVersion": "example.com/v1"}, {"groupVersion": "example.com/v2"}]}]}
            """,
    };

    private readonly ApiClient _client;

    public ResourceDiscoveryTests() => _client = ClientFactory.Create(new Uri("http://cluster"), new Documents(_documents), "test");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_group_without_a_version_has_no_kinds()
    {
        _documents["/apis/example.com/"] = Widgets;
        Assert.Null(await new ResourceDiscovery(_client).FindAsync(Widget with { Version = "" }, Cancel));
    }

    [Fact]
    public async Task A_reference_gets_its_own_version_and_otherwise_the_preferred_one()
    {
        _documents["/apis/example.com/v1"] = _documents["/apis/example.com/v2"] = Widgets;
        var discovery = new ResourceDiscovery(_client);

        Assert.Equal("v1", (await discovery.FindReferencedAsync("example.com/v1", "Widget", Cancel))?.Resource.Version);
        Assert.Equal("v2", (await discovery.FindReferencedAsync("example.com/v0", "Widget", Cancel))?.Resource.Version);
        Assert.Equal("v2", (await discovery.FindAsync("Widget.example.com", Cancel))?.Resource.Version);
        Assert.Null(await discovery.FindAsync("Widget", Cancel));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_kind_is_found_unless_its_miss_is_remembered(bool remembers)
    {
        var discovery = new ResourceDiscovery(_client) { RemembersMisses = remembers };
        Assert.Null(await discovery.FindAsync(Widget, Cancel));
        _documents["/apis/example.com/v1"] = Widgets;

        Assert.Equal(remembers, await discovery.FindAsync(Widget, Cancel) is null);
        discovery.Forget();
        Assert.NotNull(await discovery.FindAsync(Widget, Cancel));
    }

    [Fact]
    public async Task A_reference_follows_its_kind_when_its_version_is_no_longer_served()
    {
        _documents["/apis/example.com/v1"] = _documents["/apis/example.com/v2"] = Widgets;
        var time = new FakeTimeProvider();
        var discovery = new ResourceDiscovery(_client, time);
        Assert.NotNull(await discovery.FindAsync(Widget, Cancel));

        _documents.Remove("/apis/example.com/v1");
        time.Advance(ResourceDiscovery.RemembersFor);

        Assert.Equal("v2", (await discovery.FindReferencedAsync("example.com/v1", "Widget", Cancel))?.Resource.Version);
    }

    [Fact]
    public async Task A_version_that_fails_is_named_and_hides_no_other()
    {
        (_documents["/apis/example.com/v1"], _documents["/apis/example.com/v2"]) = (Widgets, null);

        var found = await new ResourceDiscovery(_client).DiscoverAsync(Cancel);

        Assert.Equal(["example.com/v2"], found.Failures.Keys);
        var widgets = Assert.Single(found.Resources);
        Assert.Equal(new("example.com", "v1", "widgets"), widgets.Resource);
        Assert.Equal(["status"], widgets.Subresources);
        Assert.True(widgets.Can("list") && !widgets.Can("list", "delete"));
    }

    public void Dispose() => _client.Dispose();

    /// <summary>Refuses a path whose document is null.</summary>
    private sealed class Documents(Dictionary<string, string?> documents) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            var failure = documents.TryGetValue(request.RequestUri!.AbsolutePath, out var json)
                ? HttpStatusCode.Forbidden
                : HttpStatusCode.NotFound;
            return Task.FromResult(
                new HttpResponseMessage(json is null ? failure : HttpStatusCode.OK) { Content = new StringContent(json ?? "") }
            );
        }
    }
}
