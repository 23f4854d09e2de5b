namespace Ballast.Client;

/// <summary>Limits the wait for response headers. The connection's pings cover the body.</summary>
internal sealed class RequestTimeoutHandler(TimeProvider time, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            return await base.SendAsync(request, both.Token);
        }
        catch (OperationCanceledException e) when (e.InnerException is TimeoutException && !both.IsCancellationRequested)
        {
            // The transport's own limit for a connection: nothing was sent.
            throw new HttpRequestException(
                HttpRequestError.ConnectionError,
                $"no connection to {request.RequestUri!.Authority} in time",
                e
            );
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new HttpRequestException(
                HttpRequestError.Unknown,
                $"no answer from {request.RequestUri!.Authority} within {Limit.TotalSeconds} s"
            );
        }
    }
}
