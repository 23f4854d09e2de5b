namespace Ballast.ApiServer.Backends;

/// <summary>Sends each request to a ready endpoint of a Service. If that accepts no connection, the next one is tried.</summary>
internal sealed class ServiceHandler(ServiceResolver resolver, ServiceReference service, HttpMessageHandler inner)
    : DelegatingHandler(inner)
{
    private const int MaxEndpointsTried = 3;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var untried = new Queue<System.Net.DnsEndPoint>((await resolver.ResolveAsync(service, cancellationToken)).Take(MaxEndpointsTried));
        // TLS verifies the name in this header. Connections are pooled by endpoint, so one that is no longer ready gets no more requests.
        request.Headers.Host = $"{service.Host}:{service.Port}";
        while (true)
        {
            var endpoint = untried.Dequeue();
            request.RequestUri = new UriBuilder(request.RequestUri!) { Host = endpoint.Host, Port = endpoint.Port }.Uri;
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.ConnectionError && untried.Count > 0)
            {
                // Nothing was sent yet.
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                if (untried.Count == 0)
                    throw new HttpRequestException($"dial tcp {endpoint.Host}:{endpoint.Port}: i/o timeout");
            }
        }
    }
}
