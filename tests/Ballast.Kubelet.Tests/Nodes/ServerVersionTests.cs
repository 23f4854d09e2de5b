using System.Net;
using Ballast.Client;
using Ballast.Kubelet.Nodes;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class ServerVersionTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_server_that_refuses_while_it_starts_is_asked_again_at_once()
    {
        using var server = new VersionServer { Code = HttpStatusCode.Forbidden };
        using var api = ClientFactory.Create(new Uri("http://cluster"), server, "test");
        var version = new ServerVersion(api, new FakeTimeProvider());

        Assert.Equal((36, true), ((await version.GetAsync(Cancel)).Minor, version.IsPending));
        server.Code = HttpStatusCode.OK;
        Assert.Equal((37, false), ((await version.GetAsync(Cancel)).Minor, version.IsPending));
    }

    [Fact]
    public async Task A_server_that_keeps_refusing_is_not_waited_for()
    {
        using var server = new VersionServer { Code = HttpStatusCode.Forbidden };
        using var api = ClientFactory.Create(new Uri("http://cluster"), server, "test");
        var time = new FakeTimeProvider();
        var version = new ServerVersion(api, time);

        await version.GetAsync(Cancel);
        time.Advance(TimeSpan.FromMinutes(1));
        await version.GetAsync(Cancel);

        Assert.False(version.IsPending);
    }

    private sealed class VersionServer : HttpMessageHandler
    {
        public HttpStatusCode Code { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            Task.FromResult(new HttpResponseMessage(Code) { Content = new StringContent("""{"gitVersion": "v1.37.0"}""") });
    }
}
