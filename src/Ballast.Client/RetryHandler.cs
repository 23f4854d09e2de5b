using System.Net;
using System.Security.Authentication;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Client;

/// <summary>
/// Retries requests that are safe to resend: reads, writes that were never sent, and requests that the server asks to be retried.
/// </summary>
internal sealed class RetryHandler(TimeProvider time, Random random, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int MaxAttempts = 6;
    private static readonly TimeSpan LongestRetryAfter = TimeSpan.FromSeconds(10);

    /// <summary>How long an unanswered request is resent beyond the usual attempts. A rejected certificate is not waited out.</summary>
    public TimeSpan RetryFor { get; init; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        // An informer restarts its watch itself, from the version it has reached.
        if (request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal))
            return await base.SendAsync(request, cancel);
        var backoff = new Backoff(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));
        var started = time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            TimeSpan delay;
            try
            {
                var response = await base.SendAsync(request, cancel);
                if (attempt >= MaxAttempts || AskedDelay(response) is not { } asked)
                    return response;
                response.Dispose();
                delay = asked;
            }
            catch (HttpRequestException e) when ((attempt < MaxAttempts || HasTimeLeft(started, e)) && IsSafe(request, e))
            {
                delay = backoff.After(attempt, random);
            }
            await Task.Delay(delay, time, cancel);
        }
    }

    private bool HasTimeLeft(long started, HttpRequestException error) =>
        time.GetElapsedTime(started) < RetryFor && error.InnerException is not AuthenticationException;

    /// <summary>A busy server that says when to retry has not processed the request.</summary>
    private static TimeSpan? AskedDelay(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable
        && response.Headers.RetryAfter?.Delta is { } delay
        && delay <= LongestRetryAfter
            ? delay
            : null;

    private static bool IsSafe(HttpRequestMessage request, HttpRequestException error) =>
        request.Method == HttpMethod.Get
        || error.HttpRequestError
            is HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError;
}
