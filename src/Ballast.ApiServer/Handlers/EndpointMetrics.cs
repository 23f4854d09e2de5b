using Ballast.ApiServer.Storage;
using Prometheus;

namespace Ballast.ApiServer.Handlers;

/// <summary>Metrics of the verbs, under upstream's names.</summary>
internal static class EndpointMetrics
{
    public static Counter WatchEvents { get; } =
        Metrics
            .CreateCounter("apiserver_watch_events_total", "Number of events sent in watch clients", "group", "version", "resource")
            .PerResource();

    public static Histogram WatchEventSizes { get; } =
        Metrics
            .CreateHistogram(
                "apiserver_watch_events_sizes",
                "Sizes of watch events in bytes.",
                ["group", "version", "resource"],
                new() { Buckets = Histogram.ExponentialBuckets(1024, 2, 8) }
            )
            .PerResource();

    public static Gauge RequestedDeprecatedApis { get; } =
        Metrics
            .CreateGauge(
                "apiserver_requested_deprecated_apis",
                "1 for each deprecated API that has been requested.",
                ["group", "version", "resource", "subresource", "removed_release"]
            )
            .PerResource();
}
