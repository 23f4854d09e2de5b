using Microsoft.Extensions.Time.Testing;

namespace Ballast.Client.Tests.Connections;

public sealed class RequestTimeoutTests
{
    /// <summary>Whoever calls a client knows what to do about a server that cannot be reached, and nothing of how the transport says
    /// so.</summary>
    [Fact]
    public async Task A_write_that_gets_no_connection_is_known_as_unsent_before_the_requests_own_limit()
    {
        var time = new FakeTimeProvider();
        using var http = new HttpClient(new RequestTimeoutHandler(time, new AfterConnectTimeout(time)));

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.PostAsync(new Uri("https://api.invalid"), null, TestContext.Current.CancellationToken)
        );

        Assert.Equal(HttpRequestError.ConnectionError, failure.HttpRequestError);
    }

    [Fact]
    public async Task A_connection_that_is_not_made_in_time_is_an_error_like_others()
    {
        using var http = new HttpClient(new RequestTimeoutHandler(new FakeTimeProvider(), new NoConnection()));
        var error = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync("https://127.0.0.1:1/", TestContext.Current.CancellationToken)
        );
        Assert.Equal(HttpRequestError.ConnectionError, error.HttpRequestError);
    }

    /// <summary>What the sockets' handler does when its ConnectTimeout has passed.</summary>
    private sealed class AfterConnectTimeout(FakeTimeProvider time) : DelegatingHandler(new NoConnection())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            time.Advance(ClientFactory.ConnectTimeout);
            return base.SendAsync(request, cancellationToken);
        }
    }

    private sealed class NoConnection : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            throw new TaskCanceledException("", new TimeoutException());
    }
}
