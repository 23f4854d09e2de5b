using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;

namespace Ballast.Client.Tests.Connections;

public sealed class RetryHandlerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_read_is_tried_again_whatever_happened_to_it()
    {
        var server = new Scripted(Fail(HttpRequestError.ResponseEnded), Fail(HttpRequestError.Unknown), Ok());
        Assert.Equal(HttpStatusCode.OK, await SendAsync(server, HttpMethod.Get));
        Assert.Equal(3, server.Requests);
    }

    [Fact]
    public async Task A_write_that_never_left_is_tried_again()
    {
        var server = new Scripted(Fail(HttpRequestError.ConnectionError), Fail(HttpRequestError.SecureConnectionError), Ok());
        Assert.Equal(HttpStatusCode.OK, await SendAsync(server, HttpMethod.Post));
        Assert.Equal(3, server.Requests);
    }

    [Fact]
    public async Task A_write_that_may_have_been_carried_out_is_not()
    {
        var server = new Scripted(Fail(HttpRequestError.ResponseEnded), Ok());
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(server, HttpMethod.Post));
        Assert.Equal(1, server.Requests);
    }

    [Fact]
    public async Task A_server_that_says_when_to_come_back_is_asked_again()
    {
        var server = new Scripted(Busy(HttpStatusCode.TooManyRequests), Busy(HttpStatusCode.ServiceUnavailable), Ok());
        Assert.Equal(HttpStatusCode.OK, await SendAsync(server, HttpMethod.Post));
        Assert.Equal(3, server.Requests);
    }

    [Fact]
    public async Task A_refusal_without_a_time_to_come_back_is_the_answer()
    {
        var server = new Scripted(() => new HttpResponseMessage(HttpStatusCode.TooManyRequests), Ok());
        Assert.Equal(HttpStatusCode.TooManyRequests, await SendAsync(server, HttpMethod.Post)); // an eviction that a budget stands against
    }

    [Fact]
    public async Task It_gives_up_in_the_end()
    {
        var server = new Scripted([.. Enumerable.Repeat(Fail(HttpRequestError.ConnectionError), 20)]);
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(server, HttpMethod.Get));
        Assert.Equal(6, server.Requests);
    }

    [Fact]
    public async Task A_client_with_time_left_outlasts_a_stall()
    {
        var server = new Scripted([.. Enumerable.Repeat(Fail(HttpRequestError.SecureConnectionError), 20), Ok()]);
        Assert.Equal(HttpStatusCode.OK, await SendAsync(server, HttpMethod.Post, retryFor: TimeSpan.FromHours(1)));
    }

    [Fact]
    public async Task A_client_with_time_left_does_not_repeat_a_write_that_may_have_been_carried_out()
    {
        var server = new Scripted(Fail(HttpRequestError.ResponseEnded), Ok());
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(server, HttpMethod.Post, retryFor: TimeSpan.FromHours(1)));
        Assert.Equal(1, server.Requests);
    }

    [Fact]
    public async Task A_rejected_certificate_is_named_and_not_waited_out()
    {
        var cause = new AuthenticationException("untrusted root");
        var server = new Scripted([.. Enumerable.Repeat(Fail(HttpRequestError.SecureConnectionError, cause), 20)]);
        var failed = await Assert.ThrowsAsync<HttpRequestException>(() =>
            SendAsync(server, HttpMethod.Get, retryFor: TimeSpan.FromHours(1))
        );
        Assert.Equal(6, server.Requests);
        Assert.Equal("the TLS handshake failed: untrusted root", failed.ApiMessage);
    }

    [Fact]
    public async Task A_watch_is_left_to_the_informer()
    {
        var server = new Scripted(Fail(HttpRequestError.ConnectionError), Ok());
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(server, HttpMethod.Get, "?watch=true"));
    }

    private static async Task<HttpStatusCode> SendAsync(Scripted server, HttpMethod method, string query = "", TimeSpan retryFor = default)
    {
        // The delays are milliseconds; a clock that skips them keeps the test quick.
        using var client = new HttpClient(new RetryHandler(new Impatient(), new Random(1), server) { RetryFor = retryFor });
        using var request = new HttpRequestMessage(method, "http://x/api/v1/pods" + query);
        using var response = await client.SendAsync(request, Cancel);
        return response.StatusCode;
    }

    private static Func<HttpResponseMessage> Ok() => () => new(HttpStatusCode.OK);

    private static Func<HttpResponseMessage> Fail(HttpRequestError error, Exception? cause = null) =>
        () => throw new HttpRequestException(error, null, cause);

    private static Func<HttpResponseMessage> Busy(HttpStatusCode code) =>
        () => new(code) { Headers = { RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1)) } };

    private sealed class Scripted(params Func<HttpResponseMessage>[] answers) : HttpMessageHandler
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            Task.FromResult(answers[Requests++]());
    }

    /// <summary>Every delay is over at once.</summary>
    private sealed class Impatient : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime == Timeout.InfiniteTimeSpan ? dueTime : TimeSpan.Zero, period);
    }
}
