using Ballast.Client;
using Ballast.ControllerManager.Discovery;

namespace Ballast.ControllerManager.Tests.Discovery;

public class KindLookupTests
{
    [Fact]
    public async Task A_group_without_a_version_has_no_kinds()
    {
        using var client = ClientFactory.Create(new Uri("http://cluster"), new GroupDocument(), "test");
        Assert.Null(await new KindLookup(client).FindAsync("apps/", "Deployment", TestContext.Current.CancellationToken));
    }

    /// <summary>What an API server answers at <c>/apis/apps/</c>.</summary>
    private sealed class GroupDocument : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent("""{"kind": "APIGroup", "name": "apps"}""") });
    }
}
