using System.Collections.Concurrent;
using System.Globalization;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Storage;
using Prometheus;

namespace Ballast.ApiServer.Server;

/// <summary>Counts and times requests under upstream's metric names and labels.</summary>
internal static class RequestMetrics
{
    private const string Component = "apiserver";

    private static readonly Counter Total = Metrics
        .CreateCounter(
            "apiserver_request_total",
            "Counter of apiserver requests broken out for each verb, dry run value, group, version, resource, scope, component, and HTTP "
                + "response code.",
            "verb",
            "dry_run",
            "group",
            "version",
            "resource",
            "subresource",
            "scope",
            "component",
            "code"
        )
        .PerResource();

    private static readonly Histogram Duration = Metrics
        .CreateHistogram(
            "apiserver_request_duration_seconds",
            "Response latency distribution in seconds for each verb, dry run value, group, version, resource, subresource, scope and "
                + "component.",
            new HistogramConfiguration
            {
                Buckets = StorageMetrics.DurationBuckets,
                SuppressInitialValue = true,
                LabelNames = ["verb", "dry_run", "group", "version", "resource", "subresource", "scope", "component"],
            }
        )
        .PerResource();

    private static readonly Histogram OwnDuration = Metrics
        .CreateHistogram(
            "apiserver_request_sli_duration_seconds",
            "Response latency in seconds, without the time spent in admission webhooks and in the queues of priority and fairness.",
            ["verb", "group", "version", "resource", "subresource", "scope", "component"],
            new() { Buckets = StorageMetrics.DurationBuckets[2..], SuppressInitialValue = true }
        )
        .PerResource();

    private static readonly Counter Terminations = Metrics
        .CreateCounter(
            "apiserver_request_terminations_total",
            "Requests that the server ended to protect itself: they were shed, or they timed out.",
            ["verb", "group", "version", "resource", "subresource", "scope", "component", "code"]
        )
        .PerResource();

    private static readonly Histogram Sizes = Metrics
        .CreateHistogram(
            "apiserver_response_sizes",
            "Response size distribution in bytes for each group, version, verb, resource, subresource, scope and component.",
            new HistogramConfiguration
            {
                Buckets = Histogram.ExponentialBuckets(1000, 10, 7),
                LabelNames = ["verb", "group", "version", "resource", "subresource", "scope", "component"],
            }
        )
        .PerResource();

    private static readonly Gauge LongRunning = Metrics
        .CreateGauge(
            "apiserver_longrunning_requests",
            "Gauge of all active long-running apiserver requests broken out by verb, group, version, resource, scope and component. Not "
                + "all requests are tracked this way.",
            "verb",
            "group",
            "version",
            "resource",
            "subresource",
            "scope",
            "component"
        )
        .PerResource();

    private static readonly Gauge Current = Metrics.CreateGauge(
        "apiserver_current_inflight_requests",
        "Maximal number of currently used inflight request limit of this apiserver per request kind in last second.",
        "request_kind"
    );

    private static readonly Counter DroppedTotal = Metrics.CreateCounter(
        "apiserver_dropped_requests_total",
        "Number of requests dropped with 'Try again later' response",
        "request_kind"
    );

    private static readonly Counter Aborted = Metrics
        .CreateCounter(
            "apiserver_request_aborts_total",
            "Number of requests which apiserver aborted possibly due to a timeout, for each group, version, verb, resource, subresource "
                + "and scope",
            "verb",
            "group",
            "version",
            "resource",
            "subresource",
            "scope"
        )
        .PerResource();

    private static readonly Gauge.Child CurrentReads = Current.WithLabels("readOnly");
    private static readonly Gauge.Child CurrentWrites = Current.WithLabels("mutating");

    private static readonly ConcurrentDictionary<Series, Children> Known = ResourceSeries.NewCache<Series, Children>(s =>
        new(s.Group, s.Resource)
    );

    // kubernetes-mixin adds errors to slow requests. Until there is a series of errors, its SLOs have no value and cannot alert.
    static RequestMetrics()
    {
        foreach (var verb in (string[])["GET", "POST"])
            Total.WithLabels(verb, "", "", "", "", "", "", Component, "500").Publish();
    }

    public static Gauge.Child InFlight(bool isRead) => isRead ? CurrentReads : CurrentWrites;

    public static Counter.Child Dropped(bool isRead) => DroppedTotal.WithLabels(isRead ? "readOnly" : "mutating");

    public static void Abort(ApiRequest request)
    {
        var info = Counted(request);
        Aborted.WithLabels(VerbOf(request), info.Group, info.Version, info.Resource, info.Subresource, ScopeOf(info)).Inc();
    }

    public static IDisposable TrackLongRunning(ApiRequest request)
    {
        var info = Counted(request);
        return LongRunning
            .WithLabels(VerbOf(request), info.Group, info.Version, info.Resource, info.Subresource, ScopeOf(info), Component)
            .TrackInProgress();
    }

    public static void Record(ApiRequest request, TimeSpan elapsed)
    {
        var info = Counted(request);
        var response = request.Http.Response;
        var dryRun = request.Http.Request.QueryString.HasValue ? request.Http.Request.Query["dryRun"].ToString() : "";
        var series = new Series(
            VerbOf(request),
            dryRun.Length > 0 ? "All" : "",
            info.Group,
            info.Version,
            info.Resource,
            info.Subresource,
            ScopeOf(info),
            response.StatusCode
        );
        var children = Known.GetOrAdd(series, Make);
        children.Total.Inc();
        // A watch lasts as long as its client wants: its duration says nothing about the server.
        if (!request.Info.IsLongRunning)
        {
            children.Duration.Observe(elapsed.TotalSeconds);
            children.OwnDuration.Observe((elapsed - request.Waits.Total).TotalSeconds);
        }
        // A 429 from a handler, such as a refused eviction, is an ordinary answer.
        if (series.Code == 504 || (series.Code == 429 && !request.IsServed))
            Terminations
                .WithLabels(
                    series.Verb,
                    info.Group,
                    info.Version,
                    info.Resource,
                    info.Subresource,
                    series.Scope,
                    Component,
                    $"{series.Code}"
                )
                .Inc();
        if (response.ContentLength is { } length)
            children.Sizes.Observe(length);
    }

    private static Children Make(Series s) =>
        new(
            Total.WithLabels(
                s.Verb,
                s.DryRun,
                s.Group,
                s.Version,
                s.Resource,
                s.Subresource,
                s.Scope,
                Component,
                s.Code.ToString(CultureInfo.InvariantCulture)
            ),
            Duration.WithLabels(s.Verb, s.DryRun, s.Group, s.Version, s.Resource, s.Subresource, s.Scope, Component),
            OwnDuration.WithLabels(s.Verb, s.Group, s.Version, s.Resource, s.Subresource, s.Scope, Component),
            Sizes.WithLabels(s.Verb, s.Group, s.Version, s.Resource, s.Subresource, s.Scope, Component)
        );

    private static string VerbOf(ApiRequest request) =>
        request.Info.Verb switch
        {
            not "watch" when request.Info is { IsResourceRequest: true, IsLongRunning: true } => "CONNECT",
            "get" => "GET",
            "list" => "LIST",
            "watch" => "WATCH",
            "create" or "post" => "POST",
            "update" or "put" => "PUT",
            "patch" when request.Http.Request.ContentType == MediaTypes.ApplyPatch => "APPLY",
            "patch" => "PATCH",
            "delete" or "deletecollection" => "DELETE",
            _ => "other",
        };

    /// <summary>Bounds cardinality: requests that are not served or not allowed get no resource labels.</summary>
    private static RequestInfo Counted(ApiRequest request) =>
        request.IsServed ? request.Info : new() { Verb = request.Info.Verb, Path = "" };

    private static string ScopeOf(RequestInfo info) =>
        !info.IsResourceRequest ? ""
        : info.Name.Length > 0 || info.Verb == "create" ? "resource"
        : info.Namespace.Length > 0 ? "namespace"
        : "cluster";

    private readonly record struct Series(
        string Verb,
        string DryRun,
        string Group,
        string Version,
        string Resource,
        string Subresource,
        string Scope,
        int Code
    );

    private sealed record Children(Counter.Child Total, Histogram.Child Duration, Histogram.Child OwnDuration, Histogram.Child Sizes);
}
