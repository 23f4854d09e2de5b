using System.Globalization;
using Prometheus;
using static Prometheus.Metrics;

namespace Ballast.ComponentBase.Metrics;

/// <summary>Counts and times each attempt up to its response headers, under client-go's names.</summary>
public sealed class RequestMetricsHandler(TimeProvider time, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>For hosts that come and go with objects.</summary>
    public static ObjectSeries Hosts { get; } = new();

    private static readonly Counter Total = Hosts.Of(
        CreateCounter("rest_client_requests_total", "Requests that were sent.", ["code", "method", "host"]),
        "host"
    );
    private static readonly Histogram Duration = Hosts.Of(
        CreateHistogram(
            "rest_client_request_duration_seconds",
            "Latency of requests that were sent.",
            ["verb", "host"],
            new() { Buckets = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60] }
        ),
        "host"
    );

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var method = request.Method.Method;
        var host = request.RequestUri!.Authority;
        var started = time.GetTimestamp();
        var code = "<error>";
        try
        {
            var response = await base.SendAsync(request, cancellationToken);
            code = ((int)response.StatusCode).ToString(CultureInfo.InvariantCulture);
            return response;
        }
        finally
        {
            Total.WithLabels(code, method, host).Inc();
            Duration.WithLabels(method, host).Observe(time.GetElapsedTime(started).TotalSeconds);
        }
    }
}
