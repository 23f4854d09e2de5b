using System.Net;
using Ballast.LoadBalancer.VirtualAddresses;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.VirtualAddresses;

public sealed class LocalBalancerProbeTests
{
    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable, 3, true)]
    [InlineData(HttpStatusCode.ServiceUnavailable, 5, false)]
    [InlineData(null, 0, false)]
    public async Task It_stays_fit_through_an_etcd_election_but_not_if_it_dies(HttpStatusCode? answer, int seconds, bool fit)
    {
        var (time, status) = (new FakeTimeProvider(), new Readyz());
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), time);
        Assert.True(await balancer.AskAsync());
        status.Answer = answer;
        time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(fit, await balancer.AskAsync());
    }

    private sealed class Readyz : HttpMessageHandler
    {
        public HttpStatusCode? Answer { get; set; } = HttpStatusCode.OK;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            Task.FromResult(new HttpResponseMessage(Answer ?? throw new HttpRequestException("connection refused")));
    }
}
